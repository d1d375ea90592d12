import { NODES, PERSISTENT_VOLUME_CLAIMS, PODS } from '../../client/resources.ts';
import type { PodView } from '../../node/runtimes/runtime.ts';
import { claimNamesOf } from '../../node/volumes/pod-claims.ts';
import type { KubeObject } from '../../schema/object.ts';
import { badRequest } from '../../schema/status.ts';
import type { FaultTarget } from './fault.ts';
import type { FaultHost } from './host.ts';

const ZONE = 'topology.kubernetes.io/zone';

/** A target with its names resolved. */
export interface Scope {
  /** The nodes that are targeted as a whole. */
  readonly nodes: readonly string[];
  includes(pod: PodView): boolean;
}

export const podName = ({ metadata }: PodView): string => `${metadata.namespace}/${metadata.name}`;

export const nodeScope = (nodes: readonly string[]): Scope => ({
  nodes,
  includes: (pod) => nodes.includes(pod.spec.nodeName),
});

/** Resolves a target. Throws BadRequest for an unknown pod, or for a node or zone that this Perdure does not run. */
export function scopeOf({ informers }: FaultHost, target: FaultTarget, isOwn: (node: string) => boolean): Scope {
  if ('pods' in target) {
    const names = new Set(target.pods.map((name) => (name.includes('/') ? name : `default/${name}`)));
    for (const name of names)
      if (informers.informer(PODS).byKey(name) === undefined) throw badRequest(`pod ${name} not found.`);
    return { nodes: [], includes: (pod) => names.has(podName(pod)) };
  }
  if ('nodes' in target) {
    const unknown = target.nodes.find((name) => !isOwn(name));
    if (unknown !== undefined) throw badRequest(`node ${unknown} is not one of the nodes that "perdure up" started.`);
    return nodeScope([...new Set(target.nodes)]);
  }
  const nodes = informers.informer(NODES).list();
  const inZone = (zone: string): string[] => {
    const names = nodes
      .filter(({ metadata }) => metadata.labels?.[ZONE] === zone)
      .map(({ metadata }) => metadata.name ?? '');
    if (!names.some(isOwn)) throw badRequest(`no node is in zone ${zone}. Assign zones with "perdure up --zones".`);
    return names.filter(isOwn);
  };
  return nodeScope([...new Set(target.zones)].flatMap(inZone).sort());
}

/**
 * A pod that is running on a node. Its name may not be unique: a force-deleted pod can still be running when its
 * replacement starts.
 */
export interface RunningPod {
  readonly pod: KubeObject;
  readonly name: string;
  readonly ip: string;
  /** The running containers, with the PID of their main process. */
  readonly containers: readonly { readonly name: string; readonly pid: number }[];
}

/** The pods that have a sandbox on a powered-on node, sorted by name. */
export async function runningPods({ manager }: Pick<FaultHost, 'manager'>): Promise<RunningPod[]> {
  const found: RunningPod[] = [];
  for (const agent of [...manager.agents.values()]) {
    const { sandboxes, containers } = await agent.inventory();
    for (const { uid, ips } of sandboxes) {
      const pod = agent.workers.get(uid)?.pod;
      if (pod === undefined) continue;
      const running = containers.flatMap(({ podUid, phase, name, pid }) =>
        podUid === uid && phase === 'running' && pid !== undefined ? [{ name, pid }] : [],
      );
      found.push({ pod, name: podName(pod), ip: ips[0] ?? '', containers: running });
    }
  }
  return found.sort((a, b) => a.name.localeCompare(b.name));
}

export const podsIn = async (host: FaultHost, scope: Scope): Promise<RunningPod[]> =>
  (await runningPods(host)).filter(({ pod }) => scope.includes(pod));

/** The distinct names of the PersistentVolumes that the pods use. */
export function volumeNamesOf({ informers }: FaultHost, pods: readonly RunningPod[]): string[] {
  const claims = informers.informer(PERSISTENT_VOLUME_CLAIMS);
  const names = pods.flatMap(({ pod }) =>
    claimNamesOf(pod).flatMap(
      ({ claim }): string[] => claims.get(pod.metadata.namespace, claim)?.spec.volumeName ?? [],
    ),
  );
  return [...new Set(names)].sort();
}
