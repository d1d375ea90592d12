import { counted, listed } from '../why/words.ts';
import type { DataOfSet, MemberFacts, Needed } from './facts.ts';

const newestTerm = (members: readonly MemberFacts[]): number => Math.max(0, ...members.map(({ term }) => term ?? 0));

/**
 * Lag behind the leader; without one behind the longest log of the newest term. Null when unknown. Members are asked one after the
 * other: a follower that was asked later than its leader may seem to have more, and is no measure for the others.
 */
export function lagsOf(
  member: MemberFacts,
  { members }: DataOfSet,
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
 * The members that may not stop now: without them data is in no other place that is known, or the others have no majority.
 * A member whose state is unknown holds no copy and has no vote. `maxLag`: what a copy may lack.
 */
export function neededMembers(data: DataOfSet, maxLag = 0): readonly Needed[] {
  return data.votes ? neededVoters(data) : onlyCopies(data, maxLag);
}

/** The same of one member; null where it does not say how it is. */
export function mayStop({ name, role, received }: MemberFacts, data: DataOfSet, maxLag = 0): boolean | null {
  if (role === null || (!data.votes && received === null)) return null;
  return !neededMembers(data, maxLag).some((needed) => needed.name === name);
}

/** Why those that answer are no majority once `fewer` of them stop; null: they are one. */
export function withoutMajority({ members }: DataOfSet, fewer: 0 | 1): string | null {
  const known = members.filter(({ role }) => role !== null).length;
  const voters = Math.max(members.length, ...members.map(({ voters: count }) => count ?? 0));
  const majority = Math.floor(voters / 2) + 1;
  if (voters < 2 || known - fewer >= majority) return null;
  return known < majority
    ? `only ${known} of ${counted(voters, 'voter')} answer, and ${majority} are needed`
    : `${known} of ${counted(voters, 'voter')} answer, and all of them are needed`;
}

function neededVoters(data: DataOfSet): readonly Needed[] {
  const says = withoutMajority(data, 1);
  return says === null ? [] : data.members.filter(({ role }) => role !== null).map(({ name }) => ({ name, says }));
}

function onlyCopies(data: DataOfSet, maxLag: number): readonly Needed[] {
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
