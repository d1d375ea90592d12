import { optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import { isFinished, isTerminating } from '../../../api/shared/pod-state.ts';
import { parseTime } from '../../../base/time.ts';
import type { Pod } from '../../framework/objects.ts';
import type { StatefulSet } from '../types.ts';

/**
 * `perdure.dev/ordinal-backoff` recreates a repeatedly failing pod with exponential backoff (Kubernetes issue 89067).
 * The backoff starts when the pod fails. Until the backoff expires, the failed pod is kept for inspection.
 *
 * Each replacement pod carries the failure count in an annotation. The count is lost only if the controller restarts
 * after deleting the failed pod and before creating its replacement.
 */

/** Number of consecutive failures at this ordinal before the pod was created. Absent if zero. */
export const FAILURES_ANNOTATION = 'perdure.dev/ordinal-failures';

/**
 * Returns the number of consecutive failures at a failed pod's ordinal, including this pod's failure. If the pod ran
 * for at least twice the maximum backoff, earlier failures are forgotten and the result is 1.
 */
export function failuresWith(set: StatefulSet, pod: Pod): number {
  const longest = optInsOf(set).ordinalBackoff?.maxMs ?? 0;
  const createdAt = parseTime(pod.metadata.creationTimestamp);
  if (finishedAt(pod) - createdAt >= 2 * longest) return 1;
  const before = Number(pod.metadata.annotations?.[FAILURES_ANNOTATION] ?? 0);
  return (Number.isSafeInteger(before) && before > 0 ? before : 0) + 1;
}

/**
 * Returns how much longer to wait before recreating a finished pod. There is no delay after the first failure. The
 * delay starts with the second failure and doubles with each further failure.
 */
export function recreationWaitMs(set: StatefulSet, pod: Pod, now: number): number {
  const range = optInsOf(set).ordinalBackoff;
  if (range === null || !isFinished(pod) || isTerminating(pod)) return 0;
  const failures = failuresWith(set, pod);
  if (failures < 2) return 0;
  const delay = Math.min(range.maxMs, range.initialMs * 2 ** (failures - 2));
  const wait = finishedAt(pod) + delay - now;
  // If the pod's finish time is far in the future, a clock is wrong. Recreate the pod now instead of waiting for that
  // time.
  return wait > 2 * delay ? 0 : Math.max(0, wait);
}

/** Time until the next backoff expires, or null if no pod is in backoff. */
export function nextRecreationMs(set: StatefulSet, pods: readonly Pod[], now: number): number | null {
  if (optInsOf(set).ordinalBackoff === null) return null;
  const waits = pods.map((pod) => recreationWaitMs(set, pod, now)).filter((wait) => wait > 0);
  return waits.length === 0 ? null : Math.min(...waits);
}

export function withFailures(pod: Pod, failures: number): Pod {
  if (failures === 0) return pod;
  const annotations = { ...pod.metadata.annotations, [FAILURES_ANNOTATION]: String(failures) };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

interface Ended {
  readonly state?: { readonly terminated?: { readonly finishedAt?: string } };
}

/**
 * Returns the time at which the pod's last container exited. If no container exited (the pod was evicted before it
 * started), the time of the last condition transition is used. The final fallback is the pod's creation time.
 */
function finishedAt(pod: Pod): number {
  const { containerStatuses = [], conditions = [] } = (pod.status ?? {}) as {
    readonly containerStatuses?: readonly Ended[];
    readonly conditions?: readonly { readonly lastTransitionTime?: string | null }[];
  };
  const latest = (texts: readonly (string | null | undefined)[]): number =>
    Math.max(...texts.map((text) => parseTime(text)).filter((time) => !Number.isNaN(time)));
  const ends = latest(containerStatuses.map((status) => status.state?.terminated?.finishedAt));
  if (ends > 0) return ends;
  const transitions = latest(conditions.map((condition) => condition.lastTransitionTime));
  return transitions > 0 ? transitions : parseTime(pod.metadata.creationTimestamp);
}

/** Per set, the failure counts of ordinals whose failed pod was deleted and whose replacement does not exist yet. */
export class OrdinalFailures {
  readonly #bySet = new Map<string, Map<string, number>>();

  record(setUid: string, pod: Pod, failures: number): void {
    let byPod = this.#bySet.get(setUid);
    if (byPod === undefined) {
      byPod = new Map();
      this.#bySet.set(setUid, byPod);
    }
    byPod.set(pod.metadata.name ?? '', failures);
  }

  /** The failure count for a pod that is about to be created. */
  before(setUid: string, podName: string): number {
    return this.#bySet.get(setUid)?.get(podName) ?? 0;
  }

  /** Drops the in-memory count after the replacement pod has been created. The pod's annotation now has the count. */
  carried(setUid: string, pod: Pod): void {
    this.#bySet.get(setUid)?.delete(pod.metadata.name ?? '');
  }

  forget(setUid: string): void {
    this.#bySet.delete(setUid);
  }
}
