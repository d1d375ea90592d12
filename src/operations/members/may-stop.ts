import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import { type Reason, reasons } from '../base/reason.ts';
import { counted, listed } from '../base/text.ts';
import { objectionToStop } from './verdicts.ts';

type Quorum = { responding: number; voters: number; quorum: number };

/** Why a member may not stop now. "It" is that member. */
export const needed = reasons({
  OnlyCopy: (p: { amount?: number; unit: string; unknown: readonly string[] }) =>
    `it holds the only ${p.amount === undefined ? 'known copy of the data' : `copy of the last ${p.amount} ${p.unit}`}${p.unknown.length === 0 ? '' : `; the state of ${listed(p.unknown)} is unknown`}`,
  DivergedWrites: (_: Record<string, never>) =>
    'it is one of several leaders and may hold writes that no other member has',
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

const newestTerm = (members: readonly MemberFacts[]): number => Math.max(0, ...members.map(({ term }) => term ?? 0));

/**
 * The lag behind the leader or, without one, behind the longest log of the latest term. Null if unknown. Members are not queried at
 * the same instant: a follower queried after its leader may seem to be ahead, and is no yardstick for the others.
 */
export function lagsOf(
  member: MemberFacts,
  { members, verdicts }: SetDataFacts,
): { readonly received: number | null; readonly applied: number | null } {
  if (verdicts === true) return { received: member.lag ?? null, applied: member.lag ?? null };
  const term = newestTerm(members);
  const newest = members.filter((each) => (each.term ?? term) === term && each.received !== null);
  const leaders = newest.filter(({ role }) => role === 'leader');
  const longest = Math.max(0, ...(leaders.length > 0 ? leaders : newest).map(({ received }) => received ?? 0));
  const behind = (position: number | null): number | null =>
    position === null ? null : Math.max(0, longest - position);
  return { received: behind(member.received), applied: behind(member.applied) };
}

/** The lags to show. Followers whose leader is unknown may all be equally far behind. */
export const shownLags = (member: MemberFacts, data: SetDataFacts): ReturnType<typeof lagsOf> =>
  data.votes || data.verdicts === true || data.members.some(({ role }) => role === 'leader')
    ? lagsOf(member, data)
    : { received: null, applied: null };

/**
 * The members that may not stop now, because they hold the only known copy of some data or the quorum needs them.
 * A member whose state is unknown counts neither as a copy nor as a voter. A copy may be up to `maxLag` behind.
 */
export function neededMembers(data: SetDataFacts, maxLag = 0): readonly Needed[] {
  const objections = data.members.flatMap((member) => {
    const why = objectionToStop(member);
    return why === null ? [] : [{ name: member.name, why }];
  });
  if (data.verdicts === true) return objections;
  const computed = data.votes ? neededVoters(data, maxLag) : onlyCopies(data, maxLag);
  return [...objections, ...computed.filter(({ name }) => !objections.some((each) => each.name === name))];
}

/** Whether one member may stop now. Null if it does not report its state. */
export function mayStop(member: MemberFacts, data: SetDataFacts, maxLag = 0): boolean | null {
  const { name, role, received, term, persistent } = member;
  if (objectionToStop(member) !== null) return false;
  if (data.verdicts === true) return member.mayStop?.value ?? null;
  if (role === null || (!data.votes && received === null)) return null;
  if (neededMembers(data, maxLag).some((each) => each.name === name)) return false;
  // A leader without a term has no failover: it returns as the leader, with whatever it has persisted.
  return role === 'leader' && term === null && !data.votes && persistent !== undefined ? persistent : true;
}

/** Whether a voter could acknowledge the next write. One whose database reports no positions is taken to be current. */
function isCurrent(member: MemberFacts, data: SetDataFacts, maxLag: number): boolean {
  const term = newestTerm(data.members);
  const { received } = lagsOf(member, data);
  if (received === null) return data.members.every((other) => other.received === null);
  return (member.term ?? term) === term && received <= maxLag;
}

/** Why the other voters with current data are no quorum once this member stops; null if they are one. Learners do not count. */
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
  return needed.QuorumLagging({ current: staying.length - behind.length, voters, quorum, behind });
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
  if (members.length < 2) return [];
  if (leaders.length > 1) return leaders.map(({ name }) => ({ name, why: needed.DivergedWrites({}) }));
  // A follower cannot be ahead of its leader; it only seems so if it was queried later. Without a leader the longest log counts.
  const term = newestTerm(members);
  const [leader] = leaders.filter((each) => (each.term ?? term) === term && each.received !== null);
  return (leader === undefined ? members : [leader]).flatMap((member): Needed[] => {
    const { received, name } = member;
    const others = members.filter((other) => other !== member);
    // Writes that only a member of an older term has were already discarded by the failover.
    if (received === null || received === 0 || (member.term ?? 0) < newestTerm(others)) return [];
    // Logs of different terms diverge at an unknown point, so an older one is no copy.
    const known = others.filter((other) => other.received !== null && (other.term ?? 0) >= (member.term ?? 0));
    const next = Math.max(0, ...known.map((other) => other.received ?? 0));
    if (known.length > 0 && next + maxLag >= received) return [];
    const unknown = others.filter((other) => !known.includes(other)).map((other) => other.name);
    return [
      { name, why: needed.OnlyCopy({ ...(known.length === 0 ? {} : { amount: received - next }), unit, unknown }) },
    ];
  });
}
