import type { Permit } from '../base/data-policy.ts';
import { type Decision, type DecisionBase, overrideCommand } from './decision.ts';
import { about, progress } from './reasons.ts';
import { governedSets } from './sets.ts';
import { type PolicySnapshot, reportOf } from './snapshot.ts';

/**
 * Returns the number of voters that each remaining member reports. A member that reports a role but no voter count
 * (Redis without Sentinel) is left out, because it has no voters to forget.
 */
const countsOf = (snapshot: PolicySnapshot) =>
  snapshot.facts.members.flatMap(({ name }) => {
    const report = reportOf(name, snapshot);
    return report?.role != null && report.voters === null ? [] : [{ name, voters: report?.voters ?? null }];
  });

/**
 * Returns the members that still count the deleted member as a voter. `before` is the voter count before the deletion.
 * A remaining member is up to date if its voter count is either:
 * - at most the number of pods, or
 * - less than `before`. This second test is needed if some voters run outside the StatefulSet.
 */
function remembering(before: number, snapshot: PolicySnapshot) {
  const pods = snapshot.facts.members.length + snapshot.facts.condemned.length;
  return countsOf(snapshot).filter(({ voters }) => voters !== null && voters >= before && voters > pods);
}

/**
 * Finds a member that counts fewer voters than the StatefulSet has members. A member that is told to forget a peer
 * resets its whole peer list, so its count is too low until it has rediscovered the remaining peers.
 */
const rediscovering = (snapshot: PolicySnapshot) =>
  countsOf(snapshot).find(({ voters }) => (voters ?? 0) < snapshot.facts.members.length);

/**
 * Holds on to the permit that allowed a member's deletion, until the other members have dropped that member from their
 * quorum. This blocks further disruptions, because a policy grants only one permit at a time.
 */
export function untilForgotten(permit: Permit, snapshot: PolicySnapshot): Permit | undefined {
  const { profile, spec, facts } = snapshot;
  if (profile?.forget === undefined || spec.paused || facts.onDelete) return undefined;
  const voters = Math.max(permit.voters ?? 0, ...countsOf(snapshot).map((each) => each.voters ?? 0));
  const isDone = voters === 0 || (remembering(voters, snapshot).length === 0 && rediscovering(snapshot) === undefined);
  return isDone ? undefined : { ...permit, voters };
}

/**
 * Makes the remaining members forget a deleted member. They are asked one at a time. Null if the permit is not for a
 * deleted member.
 */
export function forget(snapshot: PolicySnapshot, base: DecisionBase): Decision | null {
  const { override } = snapshot;
  const { permit, events } = base;
  const names = governedSets(snapshot).flatMap(({ members, condemned }) => [
    ...members.map(({ name }) => name),
    ...condemned.map(({ metadata }) => metadata.name),
  ]);
  if (permit === undefined || names.includes(permit.member)) return null;
  const { member, voters = 0 } = permit;
  if (override === member) {
    const why = about(member, progress.ForgetOverridden({ member }));
    return { ...base, phase: 'Updating', why, permit: undefined, overrideUsed: true, events: [...events, why] };
  }
  const command = overrideCommand(snapshot, member);
  const resetting = rediscovering(snapshot)?.name;
  if (resetting !== undefined)
    return {
      ...base,
      phase: 'Updating',
      why: about(member, progress.RediscoveringPeers({ member, by: resetting }), command),
    };
  const request = { member, by: remembering(voters, snapshot)[0]?.name ?? '' };
  return {
    ...base,
    phase: 'Updating',
    why: about(member, progress.ForgettingMember(request), command),
    forget: request,
  };
}
