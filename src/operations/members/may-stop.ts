import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import { type Reason, reasons } from '../base/reason.ts';
import { counted, listed, plural } from '../base/text.ts';
import { isDisconnected, whyBroken, whyNotHealthy, whySplit, whyUnique } from './health.ts';
import { whyDataLost } from './history.ts';
import { factUnknown, isEmpty, lagsOf, leaderOf, leadersIn, newestTerm, whyDiverged } from './lineage.ts';
import { objectionToStop } from './verdicts.ts';

export { lagsOf, shownLags } from './lineage.ts';

type Quorum = { responding: number; voters: number; quorum: number };

/** The reasons why a member must not stop now. In the messages, "it" refers to that member. */
export const needed = reasons({
  OnlyCopy: (p: { amount?: number; unit: string; unknown: readonly string[] }) =>
    `${p.amount === undefined ? 'no other member is known to be in sync with it' : `it holds the only copy of the last ${p.amount} ${p.unit}`}${p.unknown.length === 0 ? '' : `; the state of ${listed(p.unknown)} is unknown`}`,
  DivergedWrites: (_: Record<string, never>) =>
    'it is one of several leaders and may hold writes that no other member has',
  NeededForCommits: (p: { leader: string; needed: number; connected: number; setting: string }) =>
    `${p.setting} on ${p.leader} requires ${counted(p.needed, 'replica')} for each commit, and without it there would be ${p.connected}`,
  RestartResumesReplay: (_: Record<string, never>) =>
    'its replication is paused, and a restart would resume it. If you do not need its earlier state, resume it first',
  QuorumLost: (p: Quorum) =>
    `only ${p.responding} of ${counted(p.voters, 'voter')} respond, and the quorum is ${p.quorum}`,
  NeededForQuorum: (p: Quorum) =>
    `${p.responding} of ${counted(p.voters, 'voter')} respond, and the quorum needs all of them`,
  QuorumLagging: (p: { current: number; voters: number; quorum: number; behind: readonly string[] }) =>
    `without it only ${p.current} of ${p.voters} voters would have current data, and the quorum is ${p.quorum}: ${listed(p.behind)} ${p.behind.length === 1 ? 'is' : 'are'} behind`,
});

interface Needed {
  readonly name: string;
  readonly why: Reason;
}

/** Returns a reason if restarting or removing the member `name` could leave the leader unable to commit writes. */
export function whyCommitsNeed(name: string, data: SetDataFacts, purpose: 'restart' | 'removal'): Reason | null {
  const leader = leaderOf(data.members.find((each) => each.name === name) ?? {}, data);
  if (leader?.commit === undefined || leader.name === name) return null;
  if (!leader.commit.known) return factUnknown(leader, 'commit', leader.commit);
  const { by, fallsBack, ...rule } = leader.commit.value;
  const connected = by.filter((each) => each !== name).length;
  if (connected >= rule.needed || (purpose === 'restart' && (fallsBack === true || !by.includes(name)))) return null;
  return needed.NeededForCommits({ leader: leader.name, connected, ...rule });
}

/**
 * Why a restart could discard data that no other member has. The check is skipped if the database judges its members
 * itself (`verdicts`), because the database's `mayStop` verdict already covers that risk.
 */
export const whyRestartDiscards = (member: MemberFacts, { verdicts }: SetDataFacts): Reason | null =>
  verdicts === true || (member.soleCopies?.known && member.soleCopies.value.volatile !== true)
    ? null
    : whyUnique(member);

/** Why a paused follower must not restart: it may have been paused to preserve rows that were deleted by mistake. */
export function whyStateIsKept(member: MemberFacts): Reason | null {
  const { link } = member;
  if (link === undefined) return null;
  if (!link.known) return factUnknown(member, 'link', link);
  const { paused, receiving, applying } = link.value;
  return paused || (receiving && !applying) ? needed.RestartResumesReplay({}) : null;
}

/** The members that hold the only known copy of some data, or that the quorum needs. */
export const irreplaceable = (data: SetDataFacts, maxLag: number): readonly Needed[] =>
  data.verdicts === true ? [] : data.votes ? neededVoters(data, maxLag) : onlyCopies(data, maxLag);

/**
 * The members that are known to be needed now: for their data, for the quorum or for commits.
 * A member whose state is unknown counts neither as a copy nor as a voter. A copy may be up to `maxLag` behind.
 */
export function neededMembers(data: SetDataFacts, maxLag = 0): readonly Needed[] {
  const computed = irreplaceable(data, maxLag);
  return data.members.flatMap((member) => {
    const { name } = member;
    const why = [
      objectionToStop(member),
      computed.find((each) => each.name === name)?.why,
      whyDiverged(member, data),
      whyCommitsNeed(name, data, 'restart'),
      whyRestartDiscards(member, data),
    ].find((each) => each != null && each.reason !== 'FactUnknown');
    return why == null ? [] : [{ name, why }];
  });
}

/** The members that must not restart as they are: those that are needed, and those whose own state a restart would harm. */
export function unsafeToRestart(data: SetDataFacts, maxLag: number): readonly Needed[] {
  const all = neededMembers(data, maxLag);
  return data.members.flatMap((member) => {
    const why = all.find(({ name }) => name === member.name)?.why ?? member.restartHarm ?? whyStateIsKept(member);
    return why === null || why.reason === 'FactUnknown' ? [] : [{ name: member.name, why }];
  });
}

/**
 * Whether both members are disconnected followers of a known leader. Such followers must not block each other, or
 * neither could be restarted for repair.
 */
export const areBothDisconnected = (
  one: MemberFacts | undefined,
  other: MemberFacts | undefined,
  data: SetDataFacts,
): boolean =>
  leadersIn(data).length === 1 &&
  [one, other].every((each) => each && isDisconnected(each) && whyDiverged(each, data) === null);

function mayBeLastInSync(member: MemberFacts, data: SetDataFacts, maxLag: number): boolean {
  if (
    member.role === 'leader' ||
    whyNotHealthy(member, data, maxLag)?.reason === 'MemberLagging' ||
    isDisconnected(member)
  )
    return false;
  return !data.members.some(
    (each) => each !== member && each.role === 'follower' && whyNotHealthy(each, data, maxLag) === null,
  );
}

/**
 * Returns a reason if `member` must keep running because `other` is unhealthy. Mere lag on `other` is a reason only if
 * `member` could be the last in-sync follower.
 */
export function whyOtherObjects(
  member: MemberFacts,
  other: MemberFacts,
  data: SetDataFacts,
  maxLag: number,
): Reason | null {
  if (other === member || areBothDisconnected(member, other, data)) return null;
  if (data.votes) return other.learner === true ? null : whyBroken(other, data);
  const why = whyNotHealthy(other, data, maxLag);
  return why?.reason === 'MemberLagging' && !mayBeLastInSync(member, data, maxLag) ? null : why;
}

/** True if one member may stop now, as far as the members' reports go, and otherwise why not. Null if a fact is missing. */
export function stopVerdict(member: MemberFacts, data: SetDataFacts, maxLag: number): true | string | null {
  const { name, role, received, term, persistent } = member;
  const own = objectionToStop(member) ?? member.restartHarm;
  if (own !== undefined) return own.message;
  if (data.verdicts === true ? member.mayStop === undefined : role === null) return null;
  const need =
    neededMembers(data, maxLag).find((each) => each.name === name)?.why ?? whyDataLost(data) ?? whySplit(data);
  if (need !== null) return need.message;
  if (whyDiverged(member, data) || whyRestartDiscards(member, data) || whyCommitsNeed(name, data, 'restart'))
    return null;
  const kept = whyStateIsKept(member);
  if (kept !== null) return member.link?.known ? kept.message : null;
  // Return null if any member failed to report which data it holds (`identity`). That member could be a second leader,
  // or could hold different data.
  if (data.verdicts === true) return data.members.some(({ identity }) => identity?.known === false) ? null : true;
  if (!data.votes && !data.independent && received === null && data.members.length > 1) return null;
  if (data.absent?.length) return `${listed(data.absent)} ${plural(data.absent, 'is', 'are')} not running`;
  const objection = data.members.map((other) => whyOtherObjects(member, other, data, maxLag)).find(Boolean);
  if (objection) return objection.message;
  // If the leader reports no term, the database has no failover. A restarted leader then leads again, with only the
  // data that it had persisted. So it may stop only if it persists its data.
  const returnsAsLeader = role === 'leader' && term === null && !data.votes;
  if (!returnsAsLeader || persistent === undefined) return true;
  return persistent === false ? 'it would lead again without the data that it keeps only in memory' : persistent;
}

export function mayStop(member: MemberFacts, data: SetDataFacts, maxLag = 0): boolean | null {
  const verdict = stopVerdict(member, data, maxLag);
  return typeof verdict === 'string' ? false : verdict;
}

/**
 * Whether a voter could acknowledge the next write. A voter whose database reports no positions is taken to be current.
 */
function isCurrent(member: MemberFacts, data: SetDataFacts, maxLag: number): boolean {
  if (whyBroken(member, data) !== null) return false;
  const term = newestTerm(data.members);
  const { received } = lagsOf(member, data);
  if (received === null) return data.members.every((other) => other.received === null);
  return (member.term ?? term) === term && received <= maxLag;
}

/**
 * Checks that a quorum of up-to-date voters would remain without the member `stopping`. Returns null if so, and
 * otherwise the reason. Learners do not count.
 */
export function withoutQuorum(data: SetDataFacts, stopping: string, maxLag: number): Reason | null {
  const members = data.members.filter(({ learner }) => learner !== true);
  const voters = Math.max(members.length, ...members.map(({ voters: count }) => count ?? 0));
  const quorum = Math.floor(voters / 2) + 1;
  const responding = members.filter(({ role }) => role !== null);
  const staying = responding.filter(({ name }) => name !== stopping);
  const behind = staying.filter((member) => !isCurrent(member, data, maxLag)).map(({ name }) => name);
  if (voters < 2 || staying.length - behind.length >= quorum) return null;
  const counts = { responding: responding.length, voters, quorum };
  if (responding.length < quorum) return needed.QuorumLost(counts);
  if (staying.length < quorum) return needed.NeededForQuorum(counts);
  const diverged = staying.map((member) => whyDiverged(member, data)).find((why) => why?.reason === 'IdentityDiffers');
  // A member with other data is not behind, and may have the only copy.
  return diverged ?? needed.QuorumLagging({ current: staying.length - behind.length, voters, quorum, behind });
}

function neededVoters(data: SetDataFacts, maxLag: number): readonly Needed[] {
  return data.members.flatMap(({ name, role, learner }) => {
    const why = role === null || learner === true ? null : withoutQuorum(data, name, maxLag);
    return why === null ? [] : [{ name, why }];
  });
}

function onlyCopies(data: SetDataFacts, maxLag: number): readonly Needed[] {
  const { members, unit } = data;
  const leaders = members.filter(({ role }) => role === 'leader');
  if (members.length < 2 || data.independent) return [];
  if (leaders.length > 1) return leaders.map(({ name }) => ({ name, why: needed.DivergedWrites({}) }));
  // If there is no leader, the longest log is the reference.
  const term = newestTerm(members);
  const [leader] = leaders.filter((each) => (each.term ?? term) === term && each.received !== null);
  return (leader === undefined ? members : [leader]).flatMap((member): Needed[] => {
    const { received, name } = member;
    const others = members.filter((other) => other !== member);
    // Skip a member of an older term. Any writes that only this member has were already discarded by the failover.
    if (received === null || isEmpty(member) || (member.term ?? 0) < newestTerm(others)) return [];
    // Logs of different terms diverge at an unknown point, so a log of an older term does not count as a copy.
    const isCopy = (other: MemberFacts): boolean =>
      other.received !== null &&
      (other.term ?? 0) >= (member.term ?? 0) &&
      (leader === undefined || whyBroken(other, data) === null);
    const known = others.filter(isCopy);
    const next = Math.max(0, ...known.map((other) => other.received ?? 0));
    if (known.length > 0 && next + maxLag >= received) return [];
    const unknown = others
      .filter((other) => !known.includes(other) && other.link?.known !== true)
      .map((other) => other.name);
    return [
      { name, why: needed.OnlyCopy({ ...(known.length === 0 ? {} : { amount: received - next }), unit, unknown }) },
    ];
  });
}
