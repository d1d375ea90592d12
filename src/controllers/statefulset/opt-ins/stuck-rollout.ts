import { optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import { conditionOf, isReady, isTerminating } from '../../../api/shared/pod-state.ts';
import { parseTime } from '../../../base/time.ts';
import type { Pod } from '../../framework/objects.ts';
import type { Observed, Slot } from '../plan.ts';
import { REVISION_LABEL } from '../types.ts';

/**
 * `perdure.dev/stuck-rollout: replace-never-ready` works around Kubernetes issue 67250: an OrderedReady set waits for a
 * broken pod to become Ready before it updates any pod, so the broken pod is never replaced.
 */

/**
 * Whether the pod has provably never been Ready. Either of these is proof:
 * - The pod has no Ready condition.
 * - The Ready condition is not True, and has not changed since the kubelet's first status report (`startTime`).
 *
 * Timestamps have only whole seconds, so they can hide that a pod was Ready very briefly. To catch such a pod,
 * `lostReadiness` reports whether the controller saw it go from Ready to not Ready.
 */
export function isNeverReady(pod: Pod, lostReadiness: (pod: Pod) => boolean): boolean {
  const ready = conditionOf(pod, 'Ready');
  if (ready === undefined) return true;
  if (isReady(pod) || lostReadiness(pod)) return false;
  const { startTime } = pod.status as { readonly startTime?: string };
  // In its first report, the kubelet stamps the Ready condition and then startTime. A condition that has never changed
  // is therefore 0 or 1 second older than startTime. Every other case gives false:
  // - If the condition is newer than startTime, the pod may have been Ready.
  // - If the condition is more than 1 second older, the clock jumped, and the timestamps prove nothing.
  // - A missing timestamp proves nothing either.
  const stampedBefore = parseTime(startTime) - parseTime(ready.lastTransitionTime);
  return stampedBefore >= 0 && stampedBefore <= 1000;
}

/** Whether the rollout may replace this pod without losing availability: it is outdated and has never been Ready. */
export function isReplaceable(observed: Observed, slot: Slot, index: number): boolean {
  const { set, update, lostReadiness = () => false } = observed;
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {};
  if (!optInsOf(set).replaceNeverReady || type === 'OnDelete' || index < (rollingUpdate?.partition ?? 0)) return false;
  const { pod, exists } = slot;
  const phase = pod.status?.phase;
  return (
    exists &&
    !isTerminating(pod) &&
    (phase === 'Pending' || phase === 'Running') &&
    pod.metadata.labels?.[REVISION_LABEL] !== update.name &&
    isNeverReady(pod, lostReadiness)
  );
}

/**
 * Chooses a pod to replace when an OrderedReady pass is blocked at index `stopAt`. Returns the replaceable pod with the
 * highest ordinal. Returns undefined if the blocking pod is not replaceable. Pods are replaced one at a time, so the
 * result is also undefined while any replica is terminating.
 */
export function stuckMember(observed: Observed, slots: readonly Slot[], stopAt: number): Pod | undefined {
  const blocker = slots[stopAt];
  if (blocker === undefined || !isReplaceable(observed, blocker, stopAt)) return undefined;
  if (slots.some(({ pod, exists }) => exists && isTerminating(pod))) return undefined;
  return slots.findLast((slot, index) => isReplaceable(observed, slot, index))?.pod;
}
