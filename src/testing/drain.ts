import { isFinished } from '../api/shared/pod-state.ts';
import { type Clock, sleep } from '../base/clock.ts';
import type { Client, Target } from '../client/client.ts';
import { controllerOf, keyOf } from '../client/meta.ts';
import { NODES, PODS } from '../client/resources.ts';
import type { KubeObject } from '../schema/object.ts';
import { isStatus, StatusError } from '../schema/status.ts';

/** The equivalents of `kubectl drain` flags. */
export interface DrainOptions {
  /** Also evict pods that have no controller to recreate them. */
  readonly force?: boolean;
  /** Also evict pods with emptyDir volumes, whose data is lost. */
  readonly deleteEmptyDirData?: boolean;
  /** In milliseconds of cluster time. Default: no limit. */
  readonly timeoutMs?: number;
}

/** kubectl's intervals for retrying a refused eviction and for polling until a pod is gone. */
const RETRY_MS = 5_000;
const POLL_MS = 1_000;

/**
 * Returns the reason why kubectl would need a flag to evict the pod. Returns null if the options allow the eviction.
 * The caller has already skipped DaemonSet and mirror pods.
 */
function whyNotEvictable(pod: KubeObject, { force = false, deleteEmptyDirData = false }: DrainOptions): string | null {
  if (isFinished(pod)) return null;
  if (!force && controllerOf(pod) === undefined)
    return `cannot delete Pods that declare no controller (use force to override): ${keyOf(pod)}`;
  const local = (pod.spec.volumes ?? []).some((volume: { emptyDir?: object }) => volume.emptyDir !== undefined);
  if (local && !deleteEmptyDirData)
    return `cannot delete Pods with local storage (use deleteEmptyDirData to override): ${keyOf(pod)}`;
  return null;
}

const isPassedOver = (pod: KubeObject): boolean =>
  controllerOf(pod)?.kind === 'DaemonSet' || pod.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined;

/** Sets `spec.unschedulable`, as `kubectl cordon` and `uncordon` do. */
export async function cordon(client: Client, node: string, unschedulable: boolean): Promise<void> {
  await client.patch(NODES, node, 'strategic', { spec: { unschedulable: unschedulable ? true : null } });
}

/** Like `kubectl drain --ignore-daemonsets`: cordons the node, evicts its pods concurrently, and waits until all are gone. */
export async function drain(client: Client, clock: Clock, node: string, options: DrainOptions): Promise<void> {
  await cordon(client, node, true);
  const { items } = await client.list<KubeObject>(PODS, { fieldSelector: `spec.nodeName=${node}` });
  const pods = items.filter((pod) => !isPassedOver(pod));
  const blockers = pods.flatMap((pod) => whyNotEvictable(pod, options) ?? []);
  if (blockers.length > 0) throw new Error(`drain ${node}: ${blockers.join('; ')}`);
  const until = clock.monotonic() + (options.timeoutMs ?? Number.POSITIVE_INFINITY);
  const left = (await Promise.all(pods.map((pod) => remove(client, clock, pod, until)))).filter(
    (text) => text !== null,
  );
  if (left.length > 0) throw new Error(`drain ${node}: not done in ${options.timeoutMs} ms: ${left.join('; ')}`);
}

/** Evicts the pod and returns null once it is gone. On timeout, returns the reason why the pod remains. */
async function remove(client: Client, clock: Clock, pod: KubeObject, until: number): Promise<string | null> {
  const target: Target = { ...PODS, namespace: pod.metadata.namespace ?? '' };
  const name = pod.metadata.name ?? '';
  let kept = `${keyOf(pod)} is still terminating`;
  let evicted = false;
  for (;;) {
    if (!evicted) {
      const refusal = await evict(client, target, name);
      evicted = refusal === null;
      if (refusal !== null) kept = `${keyOf(pod)}: ${refusal}`;
    }
    if (evicted && (await isGone(client, target, pod))) return null;
    const pause = evicted ? POLL_MS : RETRY_MS;
    if (clock.monotonic() + pause > until) return evicted ? `${keyOf(pod)} is still terminating` : kept;
    await sleep(clock, pause);
  }
}

/**
 * Requests an eviction. Returns null if it was accepted or the pod is gone. Returns the server's message if the
 * response is 429.
 */
async function evict(client: Client, target: Target, name: string): Promise<string | null> {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace: target.namespace } };
  try {
    await client.createSub(target, name, 'eviction', eviction);
    return null;
  } catch (error) {
    if (isStatus(error, 'NotFound')) return null;
    if (error instanceof StatusError && error.code === 429) return error.message;
    throw error;
  }
}

async function isGone(client: Client, target: Target, pod: KubeObject): Promise<boolean> {
  try {
    const now = await client.get<KubeObject>(target, pod.metadata.name ?? '');
    return now.metadata.uid !== pod.metadata.uid;
  } catch (error) {
    if (isStatus(error, 'NotFound')) return true;
    throw error;
  }
}
