import { IDLE_PARTITION, type Permit } from '../base/data-policy.ts';
import { revisionLabel } from '../base/facts/pod-facts.ts';
import type { Member } from '../base/facts/set-facts.ts';
import type { PolicySnapshot } from './snapshot.ts';

export const outdatedOf = ({ members, updateRevision }: PolicySnapshot['facts']): readonly Member[] =>
  members.filter(({ pod }) => pod !== null && revisionLabel(pod) !== updateRevision);

/**
 * Returns the index of the first pod above all pods that run the current revision, or -1 if there is no such pod. If
 * the pods from that index up were below the partition, they would be recreated at the current revision, which is older
 * than theirs.
 */
export function firstAhead({ members, currentRevision }: PolicySnapshot['facts']): number {
  const last = members.findLastIndex(({ pod }) => pod !== null && revisionLabel(pod) === currentRevision);
  return members.findIndex(({ pod }, index) => index > last && pod !== null);
}

/**
 * The lowest partition at which no member gets the new template without a permit. The partition is below it only if another client
 * has lowered it, or if a permit has ended unused.
 */
export function lowestSafePartition(facts: PolicySnapshot['facts'], permit: Permit | undefined): number {
  const next = outdatedOf(facts).at(-1);
  if (next === undefined) return 0;
  const isPermitted = permit?.member === next.name && (permit.reason === 'Update' || permit.reason === 'LetGo');
  const fence = facts.members.indexOf(next) + (isPermitted ? 0 : 1);
  // Keep members that may have run a newer revision at or above the partition. Below it, a pod is recreated at the
  // current revision, which may be unable to read the newer revision's data. A member without a pod may also have run a
  // newer revision.
  const moved = facts.members.findIndex(
    ({ pod }, index) => index >= facts.partition && (pod === null || revisionLabel(pod) !== facts.currentRevision),
  );
  if (moved >= 0) return Math.min(moved, fence);
  return fence === facts.members.length ? IDLE_PARTITION : fence;
}
