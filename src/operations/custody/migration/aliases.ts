// Clients go on using the former Services until their own manifests change. A migration therefore points those Services
// at the new server, and keeps Helm and Argo CD from deleting them.

import type { ServicePort } from '../../../api/generated/types/core.ts';
import { SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import type { Context } from '../../base/context.ts';
import { selects } from '../../base/facts/selects.ts';
import type { Service, StatefulSet } from '../../base/observed.ts';
import { containerFor } from '../../members/select.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import type { Migration, MigrationSet, Part, VolumeSet, WholeSet } from '../volume-sets/set.ts';
import { setName } from '../volume-sets/set.ts';
import { firstLabels, firstMemberLabel, isService, keyOfObject } from './belongings.ts';
import { KEEP_POLICY, keepThroughUninstall } from './helm-release.ts';

/** Marks such a Service if it came with the former workload's chart. Its value is the name of the kept volumes. */
const ALIAS_ANNOTATION = 'perdure.dev/kept-with';
export const KEPT = {
  ...KEEP_POLICY,
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'kustomize.toolkit.fluxcd.io/prune': 'disabled',
};

/** Where a Service sends its clients. */
export interface Backend {
  readonly selector: Labels;
  /** Undefined if the server declares no port. */
  readonly port: number | string | undefined;
  /** There is one server, so clients gain nothing by waiting for its probes. */
  readonly isAlone: boolean;
}

const portOf = (workload: StatefulSet) => containerFor(workload, undefined)?.ports?.[0];

function backendOf({ workload }: Part, isPrimary: boolean): Backend {
  const labels = workload.spec.selector?.matchLabels ?? workload.spec.template.metadata?.labels;
  return {
    selector: { ...labels, ...(isPrimary && firstMemberLabel(typed(workload))) },
    port: portOf(workload)?.containerPort,
    isAlone: isPrimary,
  };
}

/**
 * The spec with which a former Service reaches the new database. Undefined if it needs no change, or if it does not lead
 * to the database, like that of a metrics exporter.
 */
export function aliasSpec({ spec }: Service, { own, replaces }: Migration, external?: Backend): object | undefined {
  const reaches = ({ workload }: Part): boolean =>
    selects({ matchLabels: spec.selector! }, firstLabels(typed(workload)));
  const from = replaces.find(reaches) ?? replaces[0];
  if (from === undefined || Object.keys(spec.selector ?? {}).length === 0) return undefined;
  const readers = from === replaces[0] ? undefined : own[1];
  const to = external ?? backendOf(readers ?? own[0]!, readers === undefined);
  const old = portOf(from.workload);
  const isOfServer = ({ port, targetPort = port }: ServicePort): boolean =>
    old === undefined || targetPort === old.name || targetPort === old.containerPort;
  const ports: readonly ServicePort[] = spec.ports ?? [];
  if (ports.length > 0 && !ports.some(isOfServer)) return undefined;
  const targetPort = to.port ?? old?.containerPort;
  return {
    ...spec,
    selector: to.selector,
    ports: ports.map((each) => (isOfServer(each) && targetPort !== undefined ? { ...each, targetPort } : each)),
    publishNotReadyAddresses: to.isAlone,
  };
}

const chartOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.['helm.sh/chart'];

/** Points the Services that only the outgoing side has at the incoming side. */
export async function redirectServices(
  context: Context,
  incoming: MigrationSet,
  outgoing: WholeSet,
  external?: Backend,
): Promise<void> {
  const services = { ...SERVICES, namespace: incoming.namespace };
  const former = outgoing.objects
    .filter(isService)
    .filter((each) => !incoming.objects.map(keyOfObject).includes(keyOfObject(each)));
  for (const recorded of former) {
    const spec = aliasSpec(recorded, incoming.migration, external);
    const live = await liveVersionOf(context, incoming.namespace, recorded);
    // After an undo, the new side's Services may never have existed.
    if (spec === undefined || (live === null && outgoing.phase === 'staged')) continue;
    const isOfChart = chartOf(recorded) !== undefined && chartOf(recorded) === chartOf(outgoing.workload);
    const { metadata } = live ?? recorded;
    const annotations = {
      ...metadata.annotations,
      ...KEPT,
      ...(isOfChart && { [ALIAS_ANNOTATION]: setName(outgoing) }),
    };
    const alias = { ...recorded, metadata: { ...metadata, annotations }, spec };
    await (live === null ? context.client.create(services, alias) : context.client.update(services, alias));
    // Clients are waiting, so a failure does not stop the swap.
    await keepThroughUninstall(context, incoming.namespace, alias).catch(({ message }: Error) => {
      const loss = `helm uninstall will delete Service ${nameOf(alias)}, because Helm's record could not be changed: ${message}`;
      if (context.accepted?.includes('broken-connections')) context.warn('accepted', loss);
      else context.harm('locked-out', loss);
    });
  }
}

/** Names the former Services that these volumes leave. They stay, because no search finds every client of a name. */
export async function reportAliases(context: Context, set: VolumeSet): Promise<void> {
  const { items } = await context.client.list<KubeObject>({ ...SERVICES, namespace: set.namespace });
  for (const service of items.filter(({ metadata }) => metadata.annotations?.[ALIAS_ANNOTATION] === setName(set)))
    context.note(
      `Service ${nameOf(service)}, the database's former name, stays. You can delete it once no client uses it`,
    );
}
