import { isFinished } from '../../api/shared/pod-state.ts';
import type { KubeObject } from '../../schema/object.ts';

/** Whether a pod's containers may keep running, based only on its object and the time (pkg/kubelet/active_deadline.go). */
type Due =
  | { readonly kind: 'end'; readonly graceMs: number }
  /** The pod exceeded `activeDeadlineSeconds`. */
  | { readonly kind: 'overdue' }
  /**
   * The containers may keep running. `until` is the time of the next check. If it is null, no check is needed before
   * the pod changes.
   */
  | { readonly kind: 'go on'; readonly until: number | null };

/** The spec's termination grace period, in milliseconds. */
export function graceOf(pod: KubeObject): number {
  return (pod.spec.terminationGracePeriodSeconds ?? 30) * 1000;
}

/**
 * Returns the grace period of the pod's deletion. If a forced deletion recorded no grace period, the value from the
 * spec is used.
 */
export function deletionGraceOf(pod: KubeObject): number {
  const given = pod.metadata.deletionGracePeriodSeconds;
  return given === undefined ? graceOf(pod) : given * 1000;
}

/** Decides whether a pod must terminate now. `startTime` and `now` are wall clock milliseconds. */
export function dueOf(pod: KubeObject, startTime: number, now: number): Due {
  if (pod.metadata.deletionTimestamp !== undefined) return { kind: 'end', graceMs: deletionGraceOf(pod) };
  if (isFinished(pod)) return { kind: 'end', graceMs: 0 };
  const limit: number | undefined = pod.spec.activeDeadlineSeconds;
  if (!limit) return { kind: 'go on', until: null };
  const until = startTime + limit * 1000;
  return now >= until ? { kind: 'overdue' } : { kind: 'go on', until };
}
