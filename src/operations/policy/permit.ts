import { parseTime, rfc3339 } from '../../base/time.ts';
import type { Permit } from '../base/data-policy.ts';
import { isReady, isTerminating, revisionLabel } from '../base/facts/pod-facts.ts';
import type { Reason } from '../base/reason.ts';
import { lapsed, permitFor } from './decision.ts';
import { untilForgotten } from './forget.ts';
import { lockedOutLeader } from './locked-out.ts';
import { about, progress, type Statement } from './reasons.ts';
import { focusOn, governedSets } from './sets.ts';
import { type ObjectSnapshot, type PolicySnapshot, whyUnavailable, whyUnhealthy } from './snapshot.ts';

/**
 * How long the approval of an eviction or deletion stays valid. If the pod is still not terminating by then, another
 * admission step must have refused the request.
 */
const APPROVAL_EXPIRES_MS = 60_000;

export type PermitState = { readonly events: readonly Statement[] } & (
  | { readonly permit?: undefined }
  | { readonly permit: Permit; readonly waitingFor: Reason; readonly isUnhealthy?: true }
);

const RELEASED: PermitState = { events: [] };

/**
 * Decides whether to release the permit. A disrupted member holds the permit until it has been healthy again for the
 * soak time, or has been removed for good.
 *
 * `permit.beside` lists other members that were already down when the permit was granted. They hold it next, one at a
 * time, so that the policy waits for their recovery too.
 */
export function checkPermit(snapshot: PolicySnapshot): PermitState {
  const { status } = snapshot;
  const state = checkMember(focusOn(status.permit?.member, snapshot));
  const [next, ...others] = status.permit?.beside ?? [];
  if (state.permit !== undefined || next === undefined) return state;
  const permit = permitFor(next, null, 'Stop', snapshot, others);
  const after = checkPermit({ ...snapshot, status: { ...status, permit } });
  return { ...after, events: [...state.events, ...after.events] };
}

/** A member that was already down when the user overrode the gates, and is still down. */
export function stillDown({ beside = [] }: Permit, snapshot: ObjectSnapshot): string | undefined {
  const all = governedSets(snapshot).flatMap(({ members, condemned }) => [
    ...members,
    ...condemned.map((pod) => ({ name: pod.metadata.name ?? '', pod })),
  ]);
  return all.find(({ name, pod }) => beside.includes(name) && (pod === null || isTerminating(pod) || !isReady(pod)))
    ?.name;
}

function checkMember(snapshot: PolicySnapshot): PermitState {
  const { facts, status, spec, now } = snapshot;
  if (status.permit === undefined) return RELEASED;
  const { wellSince, ...permit } = status.permit;
  const { member: name } = permit;
  const params = { member: name };
  const member = facts.members.find((each) => each.name === name);
  if (member === undefined) {
    const surplus = facts.condemned.find(({ metadata }) => metadata.name === name);
    if (surplus === undefined) {
      const kept = untilForgotten(permit, snapshot);
      if (kept === undefined) return { events: [about(name, progress.MemberRemoved(params))] };
      return { permit: kept, waitingFor: progress.MemberStillCounted(params), events: [] };
    }
    // A scale-down may have begun while this member held the permit for a restart. Keeping the permit would let the
    // member be removed ahead of higher ordinals. So release it once the member is Ready, unless it is next to go.
    const isNext =
      surplus === facts.condemned[0] && (surplus.metadata.uid === permit.uid || !stillDown(permit, snapshot));
    if (!isTerminating(surplus) && !isNext && isReady(surplus)) return RELEASED;
    return { permit, waitingFor: progress.RemovingMember(params), events: [] };
  }
  const { pod } = member;
  if (pod !== null && pod.metadata.uid === permit.uid && !isTerminating(pod)) {
    if (isStillValid(permit, snapshot)) return { permit, waitingFor: progress.AwaitingDisruption(params), events: [] };
    const rest = lapsed(permit, pod);
    return rest === undefined ? RELEASED : checkMember({ ...snapshot, status: { ...status, permit: rest } });
  }
  const unhealthy = whyUnhealthy(member, snapshot);
  // No member can prove its recovery while the leader is locked out, and the next restart may be the cure.
  if (unhealthy !== null && lockedOutLeader(snapshot) && whyUnavailable(member, snapshot) === null) return RELEASED;
  if (unhealthy !== null) return { permit, waitingFor: unhealthy, isUnhealthy: true, events: [] };
  const since = wellSince ?? rfc3339(now);
  const hasOtherData = status.restart?.member === name && status.restart.phase !== 'Kept';
  if (now - parseTime(since) >= spec.soakMs)
    return hasOtherData ? RELEASED : { events: [about(name, progress.MemberRecovered(params))] };
  const waitingFor = progress.Soaking({ ...params, soakMs: spec.soakMs });
  return { permit: { ...permit, wellSince: since }, waitingFor, events: [] };
}

/** Whether the disruption that the permit was granted for can still happen. */
function isStillValid({ member: name, reason, since }: Permit, { facts, now }: PolicySnapshot): boolean {
  const isRecent = now - parseTime(since) <= APPROVAL_EXPIRES_MS;
  if (reason === 'Stop' || (reason === 'LetGo' && isRecent)) return isRecent;
  // Any other permit stays valid only while the StatefulSet controller is about to update this member. It lapses in
  // these cases, and the member must then pass the safety checks again:
  // - The scale-down was cancelled, or the update was undone.
  // - The policy controller stopped before lowering the partition.
  // - Other members now come first.
  if (facts.condemned.length > 0) return false;
  const next = facts.members.findLast(({ pod }) => pod !== null && revisionLabel(pod) !== facts.updateRevision);
  return reason !== 'Leave' && next?.name === name && facts.members.indexOf(next) >= facts.partition;
}
