import { isTerminating } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import { awaitAction, drain } from './actions.ts';
import { databaseGate, departureGate, withoutProfile } from './data-gates.ts';
import {
  type Decision,
  type DecisionBase,
  type GateResult,
  held,
  isSwitchover,
  lapsed,
  overdue,
  permitFor,
  switchingOver,
} from './decision.ts';
import { canSwitchOver, singleLeaderGate, switchoverTo, whyNeeded } from './gates.ts';
import type { PermitState } from './permit.ts';
import { about, gate, health, progress, queued } from './reasons.ts';
import { lossOnRestart } from './restart-loss.ts';
import { allMembers, isStopped } from './sets.ts';
import { leadersOf, type PolicySnapshot, reportOf, whyUnhealthy } from './snapshot.ts';
import { leaveGate } from './verdict-gates.ts';

/** A member whose pod does not run has no report, so the others speak for it. */
function isInterrupted(name: string, snapshot: PolicySnapshot): boolean {
  const own = reportOf(name, snapshot);
  const reports = own === undefined ? (snapshot.data?.members ?? []) : [own];
  return reports.some(({ interrupted }) => interrupted === true);
}

/**
 * The next step of a scale-down: the highest ordinal is removed once the remaining members have all its data. Null if there is
 * nothing to remove, or if the database is scaled to 0, which only stops it and keeps its volumes.
 */
export function scaleDown(snapshot: PolicySnapshot, state: PermitState, given: DecisionBase): Decision | null {
  const { facts, override } = snapshot;
  const { permit } = state;
  // If a member already holds the permit (the approval to disrupt it) or has a running action, continue with that
  // member, whatever its ordinal. It may already be down, so starting on another member could leave two down at once.
  const begun = permit?.member ?? given.action?.member;
  const pod = facts.condemned.find(({ metadata }) => metadata.name === begun) ?? facts.condemned[0];
  if (pod === undefined || isStopped(snapshot)) return null;
  const name = pod.metadata.name ?? '';
  const waiting = awaitAction({ pod, action: 'drain' }, snapshot, given);
  if (waiting !== null) return waiting;
  // Continue an interrupted drain (moving data off the member) even if the gate is closed, or another member has yet to
  // recover. The interruption may be the reason why the database is unhealthy, and only the drain can repair that.
  const mustRepair = given.action?.name === 'drain' && isInterrupted(name, snapshot);
  const repair = mustRepair && { step: true };
  if (state.permit !== undefined && state.permit.member !== name)
    return { ...given, ...repair, phase: 'Updating', why: about(name, queued(name, 'Remove', state.waitingFor)) };
  const why = about(name, progress.RemovingMember({ member: name }));
  const removing: Decision = { ...given, phase: 'Updating', why };
  if (isTerminating(pod)) return { ...removing, permit: permit ?? permitFor(name, pod, 'Leave', snapshot) };
  // A permit for a restart does not cover a removal.
  const isPermitted = permit !== undefined && permit.uid === pod.metadata.uid && permit.reason !== 'Stop';
  const pending = isPermitted ? overdue(permit, snapshot, () => recheckRemoval(pod, snapshot)) : null;
  if (pending !== null) return { ...removing, ...pending };
  const base = isPermitted ? { ...given, permit: lapsed(permit, pod) } : given;
  const unapproved = { ...removing, ...base };
  const voters = base.permit?.voters;
  const approved = {
    ...unapproved,
    permit: { ...permitFor(name, pod, 'Leave', snapshot), ...(voters && { voters }) },
    events: [...base.events, why],
  };
  if (override === name)
    return {
      ...approved,
      permit: permitFor(name, pod, 'LetGo', snapshot),
      overrideUsed: true,
      events: [...base.events, about(name, progress.RemovalOverridden({ member: name }))],
    };
  const closed = removalGate(pod, snapshot);
  if (closed === null) return drain(name, snapshot, base) ?? removeVoter(name, snapshot, unapproved) ?? approved;
  return isSwitchover(closed)
    ? switchingOver(closed, base)
    : held(name, 'Remove', closed, snapshot, { ...base, ...repair });
}

/**
 * Returns two counts. If `voters` exceeds `others`, the extra voter may be the member `name`.
 * - `voters`: the size of the voting membership, as reported by the members that stay.
 * - `others`: the number of pods besides `name`. A pod that is also being scaled away counts only if it responds,
 *   because otherwise it may already have left the membership.
 */
function votersOf(name: string, snapshot: PolicySnapshot) {
  const { facts, data, profile } = snapshot;
  if (profile?.leave === undefined || data?.votes !== true) return null;
  const remaining = new Set(allMembers(snapshot).map((member) => member.name));
  const counts = data.members.filter((member) => remaining.has(member.name)).map((member) => member.voters ?? 0);
  const surplus = facts.condemned.map(({ metadata }) => metadata.name ?? '').filter((other) => other !== name);
  const responding = surplus.filter((other) => (reportOf(other, snapshot)?.role ?? null) !== null);
  return { voters: Math.max(0, ...counts), others: remaining.size + responding.length };
}

/** Whether a member that is being scaled away may still be in the membership. */
export function isVoter(name: string, snapshot: PolicySnapshot): boolean {
  const found = votersOf(name, snapshot);
  return found !== null && (found.voters === 0 || found.voters > found.others);
}

/**
 * Removes a voter from the database's membership. Returns null once that is done, or if the members do not vote.
 *
 * The pod must not be deleted first, or the voter would count towards the quorum forever. So the permit that is issued
 * here has no pod UID, and does not yet allow the deletion.
 */
function removeVoter(name: string, snapshot: PolicySnapshot, removing: Decision): Decision | null {
  const found = votersOf(name, snapshot);
  if (found === null) return null;
  const { voters, others } = found;
  // The voter has been removed once the count is lower than it was before the first attempt. Waiting for the count to
  // match the number of pods could take forever, because the membership may list voters whose pods are long gone.
  const before = removing.permit?.voters ?? voters;
  // A learner is not among the voters, but stays in the member list until it is removed.
  const isLearner = reportOf(name, snapshot)?.learner === true;
  if (!isLearner && (voters <= others || voters < before)) return null;
  const id = reportOf(name, snapshot)?.id ?? null;
  if (id === null) return held(name, 'Remove', gate.MemberIdUnknown({}), snapshot, removing);
  const quorum = Math.floor((voters - 1) / 2) + 1;
  if (!isLearner && others < quorum) {
    const closed = gate.QuorumLostByRemoval({ responding: others, voters: voters - 1, quorum });
    return held(name, 'Remove', closed, snapshot, removing);
  }
  const isRetry = removing.permit?.voters !== undefined;
  return {
    ...removing,
    permit: { ...(removing.permit ?? permitFor(name, null, 'Leave', snapshot)), voters: before },
    removeVoter: { member: name, id, by: allMembers(snapshot)[0]!.name },
    events: isRetry ? removing.events : [...removing.events, about(name, progress.RemovingVoter({ member: name }))],
  };
}

/**
 * Checks that an approved removal is still safe. Once a pod has left the database's membership, it may be deleted
 * whatever the state of the other members. But if the pod restarts, its start script may make it rejoin. The removal is
 * then blocked.
 */
export function recheckRemoval(pod: Pod, snapshot: PolicySnapshot): GateResult {
  const objection = databaseGate(snapshot) ?? leaveGate(pod.metadata.name ?? '', snapshot);
  if (objection !== null || snapshot.profile?.verdicts === true) return objection;
  if (snapshot.profile?.leave === undefined) return removalGate(pod, snapshot);
  const { voters = 0, others = 0 } = votersOf(pod.metadata.name ?? '', snapshot) ?? {};
  return voters > others && voters >= (snapshot.status.permit?.voters ?? 0) ? gate.VoterRejoined({}) : null;
}

/** Whether a member may be removed for good. Its drain and its removal from the membership are checked separately. */
export function removalGate(pod: Pod, snapshot: PolicySnapshot): GateResult {
  const { data, profile } = snapshot;
  const name = pod.metadata.name ?? '';
  if (profile === undefined) return withoutProfile(snapshot);
  const closed = databaseGate(snapshot);
  if (closed !== null) return closed;
  for (const member of allMembers(snapshot)) {
    const why = whyUnhealthy(member, snapshot);
    if (why !== null) return why;
  }
  if (data === null) return health.MemberNotQueried({ member: name });
  if (profile.verdicts === true) return departureGate(pod, data, snapshot);
  if (data.independent) return departureGate(pod, data, snapshot) ?? lossOnRestart(pod, snapshot);
  const leaderless = singleLeaderGate(snapshot);
  if (leaderless !== null) return leaderless;
  if (votersOf(name, snapshot)?.voters === 0) return gate.VotersUnknown({});
  if (leadersOf(snapshot).includes(name)) {
    const switchover = canSwitchOver(name, snapshot) ? switchoverTo(name, allMembers(snapshot), snapshot) : undefined;
    if (switchover !== undefined) return switchover;
    // The leader of a quorum-based database may leave without a switchover, because the other members elect a new
    // leader themselves.
    if (!data.votes) return gate.LeaderCannotLeave({ candidate: allMembers(snapshot)[0]?.name ?? '' });
  }
  // `whyNeeded` checks the quorum of the current membership. That is the wrong quorum if the profile has a `leave`
  // command, because the membership then shrinks before the member stops. `removeVoter` checks that case.
  const needed = profile.leave === undefined ? whyNeeded(pod, data, snapshot.spec.maxLag) : null;
  return needed ?? departureGate(pod, data, snapshot);
}
