// Clients go on using the former Services until their own manifests change. A migration therefore points those Services
// at the new server, and keeps Helm and Argo CD from deleting them.

import type { Container } from '../../../api/generated/types/core.ts';
import { SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import type { Context } from '../../base/context.ts';
import { isDone } from '../../base/facts/pod-facts.ts';
import { selects } from '../../base/facts/selects.ts';
import { commandLine } from '../../base/facts/settings.ts';
import { containerFor } from '../../members/select.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { deleteObject } from '../effects.ts';
import { underLock } from '../permits.ts';
import { type Migration, type Part, type Swap, setName, type VolumeSet } from '../swap/volume-set.ts';
import { firstLabels, firstMemberLabel, keyOfObject } from './belongings.ts';

/** Marks such a Service if it came with the former workload's chart. Its value is the name of the kept volumes. */
const ALIAS_ANNOTATION = 'perdure.dev/kept-with';
export const KEPT = { 'helm.sh/resource-policy': 'keep', 'argocd.argoproj.io/sync-options': 'Prune=false' };

/** Where a Service sends its clients. */
export interface Backend {
  readonly selector: Labels;
  /** Undefined if the server declares no port. */
  readonly port: number | string | undefined;
  /** There is one server, so clients gain nothing by waiting for its probes. */
  readonly isAlone: boolean;
}

interface ServicePort {
  readonly port: number;
  readonly targetPort?: number | string;
}

const portOf = (workload: KubeObject) => containerFor(typed(workload), undefined)?.ports?.[0];

function backendOf({ workload }: Part, isPrimary: boolean): Backend {
  const labels = workload.spec.selector.matchLabels ?? workload.spec.template.metadata.labels;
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
export function aliasSpec({ spec }: KubeObject, { own, replaces }: Migration, external?: Backend): object | undefined {
  const reaches = ({ workload }: Part): boolean =>
    selects({ matchLabels: spec.selector }, firstLabels(typed(workload)));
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
  { incoming, outgoing }: Swap,
  external?: Backend,
): Promise<void> {
  const services = { ...SERVICES, namespace: incoming.namespace };
  const former = outgoing.objects.filter(
    (each) => each.kind === 'Service' && !incoming.objects.map(keyOfObject).includes(keyOfObject(each)),
  );
  for (const recorded of former) {
    const spec = aliasSpec(recorded, incoming.migration!, external);
    const live = await liveVersionOf(context, incoming.namespace, recorded);
    // After an undo, the new side's Services may never have existed.
    if (spec === undefined || (live === null && outgoing.isUnused)) continue;
    const isOfChart = chartOf(recorded) !== undefined && chartOf(recorded) === chartOf(outgoing.workload);
    const { metadata } = live ?? recorded;
    const annotations = {
      ...metadata.annotations,
      ...KEPT,
      ...(isOfChart && { [ALIAS_ANNOTATION]: setName(outgoing) }),
    };
    const alias = { ...recorded, metadata: { ...metadata, annotations }, spec };
    await (live === null ? context.client.create(services, alias) : context.client.update(services, alias));
  }
}

/** Deletes the former chart's Services, which were kept together with these volumes. */
export async function deleteAliases(context: Context, set: VolumeSet): Promise<void> {
  const services = { ...SERVICES, namespace: set.namespace };
  for (const service of (await context.client.list<KubeObject>(services)).items) {
    const recorded = set.objects.find((each) => keyOfObject(each) === keyOfObject(service));
    // A later chart may have taken the name over.
    const isStillAlias = recorded !== undefined && chartOf(recorded) === chartOf(service);
    if (!isStillAlias || service.metadata.annotations?.[ALIAS_ANNOTATION] !== setName(set)) continue;
    const user = await podNaming(context, set.namespace, nameOf(service));
    if (user === undefined) {
      await deleteObject(context, services, service, underLock(context));
      context.note(`Service ${nameOf(service)}, the database's former name, is deleted`);
    } else
      context.warn(
        'left-behind',
        `Service ${nameOf(service)} stays, because pod ${user} still names it. Delete it once no client does`,
      );
  }
}

/** A pod that has this host in its variables or arguments. */
async function podNaming(context: Context, namespace: string, host: string): Promise<string | undefined> {
  const pattern = new RegExp(String.raw`(?<![\w-])${host}(?![\w-])`);
  const names = (container: Container): boolean =>
    pattern.test([commandLine(container), ...(container.env ?? []).map(({ value }) => value)].join(' '));
  return (await podsIn(context, namespace)).find((pod) => !isDone(pod) && pod.spec.containers.some(names))?.metadata
    .name;
}
