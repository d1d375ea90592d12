import type { MemberFacts, Needed, SetDataFacts } from '../base/member-facts.ts';
import { counted, listed } from '../base/text.ts';

const newestTerm = (members: readonly MemberFacts[]): number => Math.max(0, ...members.map(({ term }) => term ?? 0));

/**
 * Lag behind the leader; without one behind the longest log of the newest term. Null when unknown. Members are asked one after the
 * other: a follower that was asked later than its leader may seem to have more, and is no measure for the others.
 */
export function lagsOf(
  member: MemberFacts,
  { members }: SetDataFacts,
): { readonly received: number | null; readonly applied: number | null } {
  const term = newestTerm(members);
  const newest = members.filter((each) => (each.term ?? term) === term && each.received !== null);
  const leaders = newest.filter(({ role }) => role === 'leader');
  const longest = Math.max(0, ...(leaders.length > 0 ? leaders : newest).map(({ received }) => received ?? 0));
  const behind = (position: number | null): number | null =>
    position === null ? null : Math.max(0, longest - position);
  return { received: behind(member.received), applied: behind(member.applied) };
}

/**
 * The members that may not stop now: without them data is in no other place that is known, or the others that are current have no majority.
 * A member whose state is unknown holds no copy and has no vote. `maxLag`: what a copy may lack.
 */
export function neededMembers(data: SetDataFacts, maxLag = 0): readonly Needed[] {
  return data.votes ? neededVoters(data, maxLag) : onlyCopies(data, maxLag);
}

/** The same of one member; null where it does not say how it is. */
export function mayStop(member: MemberFacts, data: SetDataFacts, maxLag = 0): boolean | null {
  const { name, role, received, term, persistent } = member;
  if (role === null || (!data.votes && received === null)) return null;
  if (neededMembers(data, maxLag).some((needed) => needed.name === name)) return false;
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

/** Why the other voters are no majority with current data once this member stops; null if they are one. Learners do not count. */
export function withoutMajority(data: SetDataFacts, stopping: string, maxLag: number): string | null {
  const members = data.members.filter(({ learner }) => learner !== true);
  const voters = Math.max(members.length, ...members.map(({ voters: count }) => count ?? 0));
  const majority = Math.floor(voters / 2) + 1;
  const answering = members.filter(({ role }) => role !== null);
  const staying = answering.filter(({ name }) => name !== stopping);
  const behind = staying.filter((member) => !isCurrent(member, data, maxLag)).map(({ name }) => name);
  if (voters < 2 || staying.length - behind.length >= majority) return null;
  const answer = `${answering.length} of ${counted(voters, 'voter')} answer`;
  if (answering.length < majority) return `only ${answer}, and ${majority} are needed`;
  if (staying.length < majority) return `${answer}, and all of them are needed`;
  return `without it only ${staying.length - behind.length} of ${voters} voters would have current data, and ${majority} are needed: ${listed(behind)} ${behind.length === 1 ? 'is' : 'are'} behind`;
}

function neededVoters(data: SetDataFacts, maxLag: number): readonly Needed[] {
  return data.members.flatMap(({ name, role, learner }) => {
    const says = role === null || learner === true ? null : withoutMajority(data, name, maxLag);
    return says === null ? [] : [{ name, says }];
  });
}

function onlyCopies(data: SetDataFacts, maxLag: number): readonly Needed[] {
  const { members, unit } = data;
  const leaders = members.filter(({ role }) => role === 'leader');
  if (members.length < 2) return [];
  if (leaders.length > 1)
    return leaders.map(({ name }) => ({
      name,
      says: 'what was written to it while others led too may be nowhere else',
    }));
  // A follower has nothing that its leader lacks: it only seems so when it was asked later. Without a leader the longest log counts.
  const term = newestTerm(members);
  const [leader] = leaders.filter((each) => (each.term ?? term) === term && each.received !== null);
  return (leader === undefined ? members : [leader]).flatMap((member): Needed[] => {
    const { received, name } = member;
    const others = members.filter((other) => other !== member);
    // Of an older term: what it has and others do not was given up already.
    if (received === null || received === 0 || (member.term ?? 0) < newestTerm(others)) return [];
    // Logs of different terms part somewhere: how far an older one agrees is not known.
    const known = others.filter((other) => other.received !== null && (other.term ?? 0) >= (member.term ?? 0));
    const next = Math.max(0, ...known.map((other) => other.received ?? 0));
    if (known.length > 0 && next + maxLag >= received) return [];
    const silent = others.filter((other) => !known.includes(other)).map((other) => other.name);
    const unknown =
      silent.length === 0 ? '' : `; what ${listed(silent)} ${silent.length === 1 ? 'has' : 'have'} is unknown`;
    const what = known.length === 0 ? 'all data, as far as is known' : `the last ${received - next} ${unit}`;
    return [{ name, says: `it holds the only copy of ${what}${unknown}` }];
  });
}
