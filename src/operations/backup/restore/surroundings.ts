// Reads the facts about a running workload that are needed to start a helper pod beside it.

import { matchesNodeTerms, type NodeTerm } from '../../../api/shared/node-selector.ts';
import { NODES, SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { isNodeReady } from '../../base/facts/node-facts.ts';
import type { Node, PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { namesOf } from '../../base/text.ts';
import { classOf } from '../../custody/swap/preflight.ts';
import { claimsIn, volumeOf } from '../../custody/swap/rebind.ts';
import { claimsOfWorkload } from '../../custody/swap/stop.ts';
import { nameOf } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { isServiceOf } from '../../workload/references.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { podsOf } from '../../workload/workload.ts';
import type { Site, Surroundings } from './beside.ts';

/**
 * Chooses the nodes on which a member's new volumes may be placed. Prefers the nodes that can reach all of the member's
 * current volumes. If none of those nodes is Ready and schedulable, a node only has to reach the volumes that the
 * member keeps.
 * @param nodes all nodes of the cluster, or null if the user has no permission to list them
 */
async function siteOf(
  context: Context,
  claims: readonly PersistentVolumeClaim[],
  replaced: readonly string[],
  nodes: readonly KubeObject[] | null,
): Promise<Site> {
  type Terms = readonly NodeTerm[];
  const [all, staying]: [Terms[], Terms[]] = [[], []];
  let hasVolume = false;
  for (const claim of claims) {
    const isReplaced = replaced.includes(nameOf(claim));
    // With immediate binding, the provisioner chooses the new volume's location regardless of where the helper pod
    // runs, so do not restrict that pod's nodes.
    if (isReplaced && (await classOf(context, claim))?.volumeBindingMode !== 'WaitForFirstConsumer')
      return { required: [], isMembersOwn: true };
    const volume = await volumeOf(context, claim);
    hasVolume ||= volume !== null;
    const terms = volume?.spec.nodeAffinity?.required?.nodeSelectorTerms;
    if (terms !== undefined) for (const list of isReplaced ? [all] : [all, staying]) list.push(terms);
  }
  const fits = (node: KubeObject): boolean =>
    isNodeReady(node as unknown as Node) &&
    !node.spec?.unschedulable &&
    all.every((terms) => matchesNodeTerms(terms, { name: nameOf(node), labels: node.metadata.labels ?? {} }));
  const isMembersOwn = hasVolume && (nodes?.some(fits) ?? true);
  return { required: isMembersOwn ? all : staying, isMembersOwn };
}

async function hostnamesOf(context: Context, running: StatefulSet): Promise<readonly string[]> {
  const { namespace = '' } = running.metadata;
  const { serviceName, template } = running.spec;
  const pods = podsOf(running, await podsIn(context, namespace));
  const services = await context.client.list<KubeObject>({ ...SERVICES, namespace }).catch(unlessForbidden);
  const names = [
    ...namesOf(services?.items.filter((each) => isServiceOf(running, pods, each)) ?? []),
    ...(serviceName ? namesOf(pods).map((pod) => `${pod}.${serviceName}`) : []),
  ];
  const domains = new Set([
    '.svc.cluster.local',
    ...(JSON.stringify(template).match(/\.svc(\.[a-z\d]+(-+[a-z\d]+)*)+/g) ?? []),
  ]);
  return names.flatMap((name) => [name, ...['', '.svc', ...domains].map((suffix) => `${name}.${namespace}${suffix}`)]);
}

/**
 * Reads where a helper pod may run beside a running workload. `set` is the workload that will use the new volumes, and
 * `replaced` names the claims that get new volumes.
 */
export async function surroundingsOf(
  context: Context,
  set: StatefulSet,
  running: StatefulSet | null,
  replaced: readonly string[],
): Promise<Omit<Surroundings, 'standIns'>> {
  const claims = claimsOfWorkload(set, await claimsIn(context, set.metadata.namespace ?? ''));
  const nodes = (await context.client.list<KubeObject>(NODES).catch(unlessForbidden))?.items ?? null;
  const sites = new Map<string, Site>();
  for (const name of replaced) {
    const member = `${set.metadata.name}-${/\d+$/.exec(name)?.[0] ?? set.spec.ordinals?.start ?? 0}`;
    const mounted = volumesOf(set, member).map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName);
    sites.set(
      name,
      await siteOf(
        context,
        claims.filter((each) => mounted.includes(nameOf(each))),
        replaced,
        nodes,
      ),
    );
  }
  const unavailable = claims
    .filter(({ spec }) => !spec.accessModes?.some((mode) => mode.endsWith('Many')))
    .map(nameOf)
    .filter((name) => !replaced.includes(name));
  return { set, sites, unavailable, hostnames: running === null ? [] : await hostnamesOf(context, running) };
}
