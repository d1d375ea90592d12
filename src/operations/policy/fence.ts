import { IDLE_PARTITION, type Permit } from '../base/data-policy.ts';
import { revisionLabel } from '../base/facts/pod-facts.ts';
import type { Member } from '../base/facts/set-facts.ts';
import type { PolicySnapshot } from './snapshot.ts';

export const outdatedOf = ({ members, updateRevision }: PolicySnapshot['facts']): readonly Member[] =>
  members.filter(({ pod }) => pod !== null && revisionLabel(pod) !== updateRevision);

/**
 * Returns the index from which all pods are newer than the current revision, or -1 if there is none. For example, the
 * result is 2 if db-0 and db-1 run the current revision and db-2 has been updated. With a partition above that index,
 * db-2 would go back to the older revision when it is recreated.
 */
export function firstAhead({ members, currentRevision }: PolicySnapshot['facts']): number {
  const last = members.findLastIndex(({ pod }) => pod !== null && revisionLabel(pod) === currentRevision);
  return members.findIndex(({ pod }, index) => index > last && pod !== null);
}

/**
 * Returns the lowest partition at which no member gets the new template without the policy's approval (`permit`). The
 * StatefulSet's actual partition can be below this value, if another client has lowered it, or if it was lowered for a
 * permit that was never used.
 */
export function lowestSafePartition(facts: PolicySnapshot['facts'], permit: Permit | undefined): number {
  const next = outdatedOf(facts).at(-1);
  if (next === undefined) return 0;
  const isPermitted = permit?.member === next.name && (permit.reason === 'Update' || permit.reason === 'LetGo');
  const fence = facts.members.indexOf(next) + (isPermitted ? 0 : 1);
  // Never raise the partition past a member that may have run a newer revision, which includes a member without a pod.
  // That member would be recreated at the older, current revision, which may be unable to read its data.
  const moved = facts.members.findIndex(
    ({ pod }, index) => index >= facts.partition && (pod === null || revisionLabel(pod) !== facts.currentRevision),
  );
  if (moved >= 0) return Math.min(moved, fence);
  return fence === facts.members.length ? IDLE_PARTITION : fence;
}
