import { IDLE_PARTITION, type Permit } from '../base/data-policy.ts';
import { revisionLabel } from '../base/facts/pod-facts.ts';
import type { Member } from '../base/facts/set-facts.ts';
import type { PolicySnapshot } from './snapshot.ts';

export const outdatedOf = ({ members, updateRevision }: PolicySnapshot['facts']): readonly Member[] =>
  members.filter(({ pod }) => pod !== null && revisionLabel(pod) !== updateRevision);

/**
 * Returns the lowest index that the rollout has reached, or -1 if it has reached none. For example, the result is 2 if
 * db-2 has been updated while db-0 and db-1 still run `currentRevision`. With a partition above 2, db-2 would revert to
 * `currentRevision` when its pod is recreated.
 */
export function firstAhead({ members, currentRevision }: PolicySnapshot['facts']): number {
  const last = members.findLastIndex(({ pod }) => pod !== null && revisionLabel(pod) === currentRevision);
  return members.findIndex(({ pod }, index) => index > last && pod !== null);
}

/**
 * Returns the lowest partition that keeps members without a permit from getting the new template.
 *
 * The StatefulSet's actual partition can be too low. Another client may have lowered it, or the policy may have lowered
 * it for a permit that was never used.
 */
export function lowestSafePartition(facts: PolicySnapshot['facts'], permit: Permit | undefined): number {
  const next = outdatedOf(facts).at(-1);
  if (next === undefined) return 0;
  const isPermitted = permit?.member === next.name && (permit.reason === 'Update' || permit.reason === 'LetGo');
  const fence = facts.members.indexOf(next) + (isPermitted ? 0 : 1);
  // Never raise the partition past a member that may already have been updated. Its pod would be recreated from the old
  // template, and the old version may be unable to read its data. A member without a pod counts as possibly updated.
  const moved = facts.members.findIndex(
    ({ pod }, index) => index >= facts.partition && (pod === null || revisionLabel(pod) !== facts.currentRevision),
  );
  if (moved >= 0) return Math.min(moved, fence);
  return fence === facts.members.length ? IDLE_PARTITION : fence;
}
