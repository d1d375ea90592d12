import { type Amounts, podRequests } from '../api/shared/pod-requests.ts';
import type { Toleration } from '../api/shared/tolerations.ts';
import { parseTime } from '../base/time.ts';
import type { KubeObject } from '../schema/object.ts';

export interface HostPort {
  readonly ip: string;
  readonly protocol: string;
  readonly port: number;
}

/** A pod with the precomputed values that filters need. */
export interface PodInfo {
  readonly key: string;
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  /**
   * The pod object. The scheduler cache swaps in a newer version as long as the precomputed values stay valid.
   * Otherwise it builds a new `PodInfo`.
   */
  pod: KubeObject;
  /**
   * The pod's labels. Do not assign to this field outside `SchedulerCache`, which indexes pods by label and must update
   * its indexes at the same time.
   */
  labels: Readonly<Record<string, string>>;
  readonly priority: number;
  readonly createdAt: number;
  readonly requests: Amounts;
  /** CPU and memory requests for scoring. A pod that requests none counts as 100m and 200Mi per container. */
  readonly scoreCpu: number;
  readonly scoreMemory: number;
  readonly tolerations: readonly Toleration[];
  readonly hostPorts: readonly HostPort[];
  /** Names of claims used, generic ephemeral volumes included. */
  readonly claims: readonly string[];
  readonly nodeName: string;
  readonly terminating: boolean;
}

const NO_PORTS: readonly HostPort[] = [];
const NO_NAMES: readonly string[] = [];
const NO_TOLERATIONS: readonly Toleration[] = [];
const DEFAULT_CPU = 100;
const DEFAULT_MEMORY = 200 * 1024 * 1024;

function hostPortsOf(pod: KubeObject): readonly HostPort[] {
  let out: HostPort[] | null = null;
  for (const list of [pod.spec.containers, pod.spec.initContainers]) {
    for (const container of list ?? []) {
      if (list === pod.spec.initContainers && container.restartPolicy !== 'Always') continue;
      for (const port of container.ports ?? []) {
        if (!port.hostPort) continue;
        out ??= [];
        out.push({ ip: port.hostIP || '0.0.0.0', protocol: port.protocol ?? 'TCP', port: port.hostPort });
      }
    }
  }
  return out ?? NO_PORTS;
}

function claimsOf(pod: KubeObject): readonly string[] {
  let out: string[] | null = null;
  for (const volume of pod.spec.volumes ?? []) {
    const claim =
      volume.persistentVolumeClaim?.claimName ?? (volume.ephemeral ? `${pod.metadata.name}-${volume.name}` : undefined);
    if (claim === undefined) continue;
    out ??= [];
    out.push(claim);
  }
  return out ?? NO_NAMES;
}

export const podKey = (pod: KubeObject): string => `${pod.metadata.namespace}/${pod.metadata.name}`;

export function podInfo(pod: KubeObject): PodInfo {
  const requests = podRequests(pod.spec);
  const bare = pod.spec.containers?.length ?? 1;
  return {
    key: podKey(pod),
    uid: pod.metadata.uid ?? '',
    namespace: pod.metadata.namespace ?? '',
    name: pod.metadata.name ?? '',
    pod,
    labels: pod.metadata.labels ?? {},
    priority: pod.spec.priority ?? 0,
    createdAt: pod.metadata.creationTimestamp === undefined ? 0 : parseTime(pod.metadata.creationTimestamp),
    requests,
    scoreCpu: requests.milliCpu || DEFAULT_CPU * bare,
    scoreMemory: requests.memory || DEFAULT_MEMORY * bare,
    tolerations: pod.spec.tolerations ?? NO_TOLERATIONS,
    hostPorts: hostPortsOf(pod),
    claims: claimsOf(pod),
    nodeName: pod.spec.nodeName ?? '',
    terminating: pod.metadata.deletionTimestamp !== undefined,
  };
}
