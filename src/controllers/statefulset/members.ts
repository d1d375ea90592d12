import { isAvailable, isTerminating } from '../../api/shared/pod-state.ts';
import type { PersistentVolumeClaim, Pod } from '../framework/objects.ts';
import { share } from '../framework/share.ts';
import { newPod } from './identity.ts';
import { claimName, ordinalOf } from './names.ts';
import { recreationWaitMs, withFailures } from './opt-ins/ordinal-backoff.ts';
import { indexOfOrdinal, ordinalAtIndex } from './opt-ins/reserved-ordinals.ts';
import type { NamedRevision, Observed, Slot } from './plan.ts';
import { claimOwnersMatch, isClaimStale } from './retention.ts';
import { minReadySecondsOf, REVISION_LABEL, replicasOf, type StatefulSet } from './types.ts';

/**
 * Splits the pods into two lists. `replicas` has one slot per desired replica, with a placeholder if the pod is
 * missing. `condemned` has the pods outside the set's ordinal range, highest ordinal first.
 */
export function membersOf(observed: Observed): { replicas: Slot[]; condemned: Pod[] } {
  const { set } = observed;
  const found: (Pod | undefined)[] = new Array(replicasOf(set)).fill(undefined);
  const condemned: Pod[] = [];
  for (const pod of observed.pods) {
    const ordinal = ordinalOf(pod);
    const index = indexOfOrdinal(set, ordinal);
    if (index >= 0 && index < found.length) found[index] = pod;
    else if (ordinal >= 0) condemned.push(pod);
  }
  condemned.sort((a, b) => ordinalOf(b) - ordinalOf(a));
  const replicas = found.map(
    (pod, index): Slot =>
      pod === undefined ? { pod: missingMember(observed, index), exists: false } : { pod, exists: true },
  );
  return { replicas, condemned };
}

/**
 * Returns the revision for a missing pod. Pods below the partition get the current revision. All others get the update
 * revision.
 */
function revisionAt({ set, current, update }: Observed, index: number): NamedRevision {
  const { type = 'RollingUpdate', rollingUpdate } = set.spec.updateStrategy ?? {};
  const kept = rollingUpdate === undefined ? (set.status?.currentReplicas ?? 0) : (rollingUpdate.partition ?? 0);
  return (type === 'RollingUpdate' || rollingUpdate !== undefined) && index < kept ? current : update;
}

function missingMember(observed: Observed, index: number): Pod {
  const { template, name } = revisionAt(observed, index);
  const pod = newPod(observed.set, template, name, ordinalAtIndex(observed.set, index));
  return withFailures(pod, observed.failures?.(pod.metadata.name ?? '') ?? 0);
}

/**
 * Whether the recreation of a failed pod must wait for its backoff. The backoff does not apply if the pod would be
 * recreated at a different revision.
 */
export function isBackingOff(observed: Observed, pod: Pod, index: number, now: number): boolean {
  return (
    recreationWaitMs(observed.set, pod, now) > 0 &&
    pod.metadata.labels?.[REVISION_LABEL] === revisionAt(observed, index).name
  );
}

export function isRunningAndAvailable(set: StatefulSet, pod: Pod, now: number): boolean {
  return pod.status?.phase === 'Running' && isAvailable(pod, minReadySecondsOf(set), now);
}

export function claimsOfPod({ set, claim }: Observed, pod: Pod): PersistentVolumeClaim[] {
  const ordinal = ordinalOf(pod);
  return (set.spec.volumeClaimTemplates ?? []).flatMap(
    ({ metadata }) => claim(claimName(set, metadata.name ?? '', ordinal)) ?? [],
  );
}

/**
 * Whether a missing pod cannot be created yet, because a deleted pod of the same name still owns one of its PVCs. That
 * happens after a scale-down with `whenScaled: Delete`, until the garbage collector has deleted the PVC.
 */
export function isHeldBack(observed: Observed, { pod, exists }: Slot): boolean {
  return !exists && claimsOfPod(observed, pod).some((claim) => isClaimStale(claim, observed.set, pod));
}

export function ownersMatch(observed: Observed, pod: Pod): boolean {
  return claimsOfPod(observed, pod).every((claim) => claimOwnersMatch(claim, observed.set, pod));
}

/** Whether the pod is terminating or unavailable. Unlike `isRunningAndAvailable`, this ignores the pod's phase. */
export function isUnavailable(set: StatefulSet, pod: Pod, now: number): boolean {
  return isTerminating(pod) || !isAvailable(pod, minReadySecondsOf(set), now);
}

export function lowestUnavailable(
  set: StatefulSet,
  replicas: readonly Slot[],
  condemned: readonly Pod[],
  now: number,
): Pod | undefined {
  return (
    replicas.find(({ pod }) => isUnavailable(set, pod, now))?.pod ??
    condemned.findLast((pod) => isUnavailable(set, pod, now))
  );
}

/** Resolves maxUnavailable. A percentage of spec.replicas is rounded down, and the minimum is 1. */
export function allowedUnavailable(set: StatefulSet): number {
  const value = set.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  return Math.max(1, share(value, replicasOf(set), 'down'));
}
