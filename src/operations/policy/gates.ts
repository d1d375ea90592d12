import { isReady, isTerminating } from '../base/facts/pod-facts.ts';
import type { Member } from '../base/facts/set-facts.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { electsLeader } from '../databases/failover.ts';
import { driverOf } from '../members/driver.ts';
import { whyBroken } from '../members/health.ts';
import { areBothDisconnected, irreplaceable, lagsOf, withoutQuorum } from '../members/may-stop.ts';
import { trouble } from '../members/reasons.ts';
import { objectionToStop } from '../members/verdicts.ts';
import { backupGate } from './backup-gate.ts';
import { databaseGate, restartGate, withoutProfile } from './data-gates.ts';
import type { GateResult, Switchover } from './decision.ts';
import { outdatedOf } from './fence.ts';
import { formatBarrier } from './format-barrier.ts';
import { mayRestartLockedOut } from './locked-out.ts';
import { gate, health, progress, unlessDowntimeAllowed } from './reasons.ts';
import { lossIfLeader, lossOnRestart } from './restart-loss.ts';
import { allMembers, governedSets } from './sets.ts';
import { leadersOf, type PolicySnapshot, reportOf, whyUnavailable, whyUnhealthy } from './snapshot.ts';
import { lossByTemplate, undoesLoss } from './template-loss.ts';
import { stopGate } from './verdict-gates.ts';

/** Switchover attempts are limited because each may interrupt writes. */
const MAX_SWITCHOVERS = 3;

/**
 * Whether a switchover can be requested from this leader. The profile must have a switchover command, and the leader
 * must report a term or a failover manager. Otherwise it was not elected (Redis without Sentinel), so the other members
 * would not follow a new leader.
 */
export function canSwitchOver(leader: string, snapshot: PolicySnapshot): boolean {
  const { term = null, managed = false } = reportOf(leader, snapshot) ?? {};
  return snapshot.profile?.handOver !== undefined && (term !== null || managed);
}

/** Whether a member may be updated now. The member itself need not be healthy: the update may be the fix. */
export function updateGate(next: Member, snapshot: PolicySnapshot): GateResult {
  const leaving = snapshot.facts.condemned[0]?.metadata.name;
  if (leaving !== undefined) return progress.RemovingMember({ member: leaving });
  if (undoesLoss(next.pod, snapshot.facts.set, snapshot)) return null;
  if (next.pod !== null && mayRestartLockedOut(next.pod, snapshot))
    return backupGate(snapshot) ?? possibleLeaderGate(next, snapshot);
  const closed =
    databaseGate(snapshot) ??
    othersGate(next, snapshot) ??
    formatBarrier([next.name], snapshot) ??
    backupGate(snapshot);
  if (closed !== null) return closed;
  const objection = next.pod === null ? null : stopGate(next.pod, snapshot, 'Update');
  return (
    objection ??
    possibleLeaderGate(next, snapshot) ??
    (next.pod && (restartGate(next.pod, snapshot, true) ?? lossByTemplate(next.pod, snapshot))) ??
    snapshot.nextStart ??
    roleGate(next, snapshot)
  );
}

/** Checks whether a member's role allows it to be updated now. */
export function roleGate(next: Member, snapshot: PolicySnapshot): GateResult {
  if (snapshot.data?.verdicts === true)
    return snapshot.spec.pauseBeforeLeader && leadersOf(snapshot).includes(next.name)
      ? gate.PausedBeforeLeader({})
      : null;
  return leadersOf(snapshot).includes(next.name) ? leaderGate(next, snapshot) : possibleLeaderGate(next, snapshot);
}

/**
 * Checks a member that does not report its role. If no other member leads, this member may be the leader. Its update is
 * then held back if a restart could lose its data, or if its pod is Ready and `pauseBeforeLeader` is set.
 */
function possibleLeaderGate({ name, pod }: Member, snapshot: PolicySnapshot): Reason | null {
  if (pod === null || snapshot.data?.verdicts === true) return null;
  const mayLead = isReady(pod) && reportOf(name, snapshot)?.role == null && leadersOf(snapshot).length === 0;
  return mayLead && snapshot.spec.pauseBeforeLeader ? gate.PausedBeforePossibleLeader({}) : lossIfLeader(pod, snapshot);
}

/**
 * Checks that there is exactly one leader to measure lag against. Comparing the followers with each other is not
 * enough, because they could all be equally far behind. Quorum-based databases skip this check.
 */
export function singleLeaderGate(snapshot: PolicySnapshot): Reason | null {
  const leaders = leadersOf(snapshot);
  if (snapshot.data?.votes === true || snapshot.data?.independent || leaders.length === 1) return null;
  return leaders.length === 0 ? trouble.NoLeader({}) : trouble.MultipleLeaders({ leaders });
}

/**
 * Returns the reason why the database needs this member, or null if the member may stop. A Ready member that does not
 * answer our query is assumed to be voting, because its peers may still reach it.
 */
export function whyNeeded(pod: Pod, data: SetDataFacts, maxLag: number): Reason | null {
  const isIt = ({ name }: { readonly name: string }): boolean => name === pod.metadata.name;
  const report = data.members.find(isIt);
  if (report?.learner === true) return null;
  if (data.votes && isReady(pod) && report?.role == null) return withoutQuorum(data, pod.metadata.name ?? '', maxLag);
  return (report && objectionToStop(report)) ?? irreplaceable(data, data.votes ? maxLag : 0).find(isIt)?.why ?? null;
}

/** Whether all other members are healthy, and can keep the database running without this member. */
function othersGate(next: Member, snapshot: PolicySnapshot): Reason | null {
  const { name } = next;
  const { data, profile } = snapshot;
  if (profile === undefined) return withoutProfile(snapshot);
  for (const member of allMembers(snapshot)) {
    if (member.name === name) continue;
    const isExcused =
      data !== null && areBothDisconnected(reportOf(name, snapshot), reportOf(member.name, snapshot), data);
    const why = (isExcused ? whyUnavailable : whyUnhealthy)(member, snapshot);
    if (why !== null) return why;
  }
  return data === null ? health.MemberNotQueried({ member: name }) : quorumGate(next, snapshot);
}

/**
 * Checks that the database can run without this member. A quorum-based database must keep its quorum, and any other
 * must have exactly one leader. Skipped if the database itself reports whether a member may stop (`verdicts`).
 */
export function quorumGate(next: Member, snapshot: PolicySnapshot): Reason | null {
  const { data, spec } = snapshot;
  if (data === null || data.verdicts === true) return null;
  const leaderless = allMembers(snapshot).length > 1 ? singleLeaderGate(snapshot) : null;
  if (leaderless !== null) return leaderless;
  if (!data.votes || spec.allowDowntime) return null;
  const why = next.pod === null ? null : whyNeeded(next.pod, data, spec.maxLag);
  return why === null ? null : unlessDowntimeAllowed(why);
}

/**
 * Checks whether the leader may be updated, once the other members are healthy. The result can be a switchover that
 * must happen first. Perdure only requests switchovers from the database, and never promotes a member itself.
 */
function leaderGate(next: Member, snapshot: PolicySnapshot): GateResult {
  const { facts, partners = [], profile, spec, status, data } = snapshot;
  const others = allMembers(snapshot).filter((member) => member !== next);
  const outdated = [facts, ...partners.map((partner) => partner.facts)]
    .flatMap(outdatedOf)
    .filter((member) => member !== next);
  if (spec.pauseBeforeLeader) return gate.PausedBeforeLeader({});
  const loss = next.pod === null ? null : lossOnRestart(next.pod, snapshot);
  if (others.length === 0 || data?.independent) return loss;
  if (!canSwitchOver(next.name, snapshot)) {
    if (loss !== null) return loss;
    // A quorum-based database needs no switchover, because its members elect a new leader themselves.
    if (outdated.length === 0 || spec.allowDowntime || data?.votes === true) return null;
    // A failover manager may choose any member, so the leader cannot be kept for last.
    if (electsLeader(facts.set, profile?.name)) return null;
    return gate.SwitchoverUnsupported({ outdated: outdated.map(({ name }) => name), profile: profile?.name ?? '' });
  }
  // Switch over to the outdated member with the lowest ordinal, because it is updated last. If the leader is the only
  // outdated member left, switch over to an updated member.
  const candidates = outdated.length > 0 ? outdated.slice(0, 1) : others.toReversed();
  const { handOvers: attempts = 0 } = status;
  if (attempts >= MAX_SWITCHOVERS) return gate.SwitchoverLimitReached({ attempts, candidate: candidates[0]!.name });
  return (
    switchoverTo(next.name, candidates, snapshot) ??
    gate.NoSwitchoverCandidate({ candidates: candidates.map(({ name }) => name) })
  );
}

/** Whether the profile's switchover names the new leader. Otherwise the database chooses, as Redis Sentinel does. */
export const choosesLeader = ({ profile }: PolicySnapshot): boolean =>
  /\{(candidate|id)\}/.test(JSON.stringify(profile?.handOver ?? ''));

/** Whether a member is shutting down, but could still be promoted. */
const isAnyStopping = (snapshot: PolicySnapshot): boolean =>
  [...allMembers(snapshot).map(({ pod }) => pod), ...governedSets(snapshot).flatMap(({ condemned }) => condemned)].some(
    (pod) => pod !== null && isTerminating(pod) && reportOf(pod.metadata.name ?? '', snapshot)?.role === 'follower',
  );

/**
 * A switchover to the first candidate that could take over at once. Candidates on cordoned nodes come last, because a
 * drain is likely to evict them next.
 */
export function switchoverTo(
  from: string,
  candidates: readonly Member[],
  snapshot: PolicySnapshot,
): Switchover | undefined {
  const { data, spec, cordoned = [] } = snapshot;
  const isStopping = isAnyStopping(snapshot);
  if (isStopping && !choosesLeader(snapshot)) return undefined;
  const rank = ({ pod }: Member): number => Number(cordoned.includes(pod?.spec.nodeName ?? ''));
  const { term = null } = reportOf(from, snapshot) ?? {};
  const couldLead = (report: MemberFacts): boolean => {
    const applied = data === null || whyBroken(report, data) !== null ? null : lagsOf(report, data).applied;
    return report.role === 'follower' && (report.term ?? term) === term && applied !== null && applied <= spec.maxLag;
  };
  const to = candidates
    .toSorted((a, b) => rank(a) - rank(b))
    .flatMap((member) => (whyUnavailable(member, snapshot) === null ? (reportOf(member.name, snapshot) ?? []) : []))
    .find(couldLead);
  if (to === undefined) return undefined;
  const mayChooseBadly =
    snapshot.profile?.handOver?.otherwise &&
    (isStopping || data?.members.some((each) => each.name !== from && !couldLead(each)));
  return { from, to: to.name, ...(to.id == null ? {} : { id: to.id }), ...(mayChooseBadly && { exact: true }) };
}

/**
 * Checks whether a leader needs a switchover before it is evicted or deleted. If the leader simply stopped, the
 * database could fail over to a follower that is not ready to take over.
 */
export function stepDownGate(name: string, snapshot: PolicySnapshot): GateResult {
  const { profile, spec } = snapshot;
  if (profile === undefined || !leadersOf(snapshot).includes(name) || !canSwitchOver(name, snapshot)) return null;
  const others = allMembers(snapshot).filter((member) => member.name !== name);
  const mustWait = others.length > 0 && !profile.votes && !spec.allowDowntime && driverOf(profile).extracts('applied');
  return (
    switchoverTo(name, others, snapshot) ??
    (mustWait ? gate.NoSwitchoverCandidate({ candidates: others.map((each) => each.name) }) : null)
  );
}
