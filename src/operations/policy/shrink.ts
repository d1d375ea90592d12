import { isTerminating } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import { type Decision, type HandOver, handsOver, held, lapsed, overdue, permitFor, type Under } from './decision.ts';
import { canHandOver, handOverAmong, whyNeeded, withoutLeader } from './gates.ts';
import { leadersOf, type Seen, saidBy, unwell } from './snapshot.ts';

const WHAT = ' to leave';

/**
 * The next step of a scale-down: the highest ordinal leaves, when those that stay have all it has; then the next. Null where nobody
 * has to leave, or all have: a set that is scaled to 0 merely stops, and its volumes stay.
 */
export function shrink(seen: Seen, waits: string | null, after: Under): Decision | null {
  const { facts, letGo } = seen;
  // Who is away already leaves before its turn: else two would be.
  const pod = facts.condemned.find(({ metadata }) => metadata.name === after.permit?.member) ?? facts.condemned[0];
  if (pod === undefined || facts.replicas === 0) return null;
  const name = pod.metadata.name ?? '';
  const { permit } = after;
  if (permit !== undefined && permit.member !== name)
    return { ...after, phase: 'Updating', message: `${name} is next${WHAT}; ${waits}` };
  const leaving: Decision = { ...after, phase: 'Updating', message: `${name} is leaving` };
  if (isTerminating(pod)) return { ...leaving, permit: permit ?? permitFor(name, pod, 'Leave', seen) };
  // Leave to stop is none to stay away.
  const isPermitted = permit !== undefined && permit.uid === pod.metadata.uid && permit.reason !== 'Stop';
  const goes = isPermitted ? overdue(permit, seen, () => leaveGateAgain(pod, seen)) : null;
  if (goes !== null) return { ...leaving, ...goes };
  const under = isPermitted ? { ...after, permit: lapsed(permit, pod) } : after;
  const leaves = { ...leaving, ...under };
  const voters = under.permit?.voters;
  const go = {
    ...leaves,
    permit: { ...permitFor(name, pod, 'Leave', seen), ...(voters && { voters }) },
    tells: [...under.tells, `${name} leaves`],
  };
  if (letGo === name)
    return {
      ...go,
      permit: permitFor(name, pod, 'LetGo', seen),
      letGone: true,
      tells: [...under.tells, `${name} leaves, as its user insists`],
    };
  const closed = leaveGate(pod, seen);
  if (closed === null) return struckOff(name, seen, leaves) ?? go;
  return typeof closed === 'string' ? held(name, WHAT, closed, seen, under) : handsOver(closed, under);
}

/**
 * How many have a vote, as those say that stay, and who may have it beside this one: all that stay, and who answers of those that leave.
 * One that is silent may have been struck off before.
 */
function votersOf(name: string, seen: Seen) {
  const { facts, data, profile } = seen;
  if (profile?.leave === undefined || data?.votes !== true) return null;
  const stay = new Set(facts.members.map((member) => member.name));
  const said = data.members.filter((member) => stay.has(member.name)).map((member) => member.voters ?? 0);
  const leave = facts.condemned.map(({ metadata }) => metadata.name ?? '').filter((other) => other !== name);
  const answer = leave.filter((other) => (saidBy(other, seen)?.role ?? null) !== null);
  return { voters: Math.max(0, ...said), others: stay.size + answer.length };
}

/** Whether a member that is to leave would leave its vote behind. */
export function hasVote(name: string, seen: Seen): boolean {
  const found = votersOf(name, seen);
  return found !== null && (found.voters === 0 || found.voters > found.others);
}

/**
 * A voter is struck off before its pod goes: else it counts for the majority for ever. Null when it was, or where nobody votes. Until
 * then the permit is for no pod, so nothing can remove it.
 */
function struckOff(name: string, seen: Seen, leaves: Decision): Decision | null {
  const found = votersOf(name, seen);
  if (found === null) return null;
  const { voters, others } = found;
  // Others may have left with their votes: fewer than before is enough.
  const before = leaves.permit?.voters ?? voters;
  // A learner is not among the voters, but stays in the member list until it is removed.
  const isLearner = saidBy(name, seen)?.learner === true;
  if (!isLearner && (voters <= others || voters < before)) return null;
  const id = saidBy(name, seen)?.id ?? null;
  if (id === null) return held(name, WHAT, 'it does not say who it is to the others', seen, leaves);
  const majority = Math.floor((voters - 1) / 2) + 1;
  if (!isLearner && others < majority)
    return held(
      name,
      WHAT,
      `without it only ${others} of ${voters - 1} voters answer, and ${majority} are needed`,
      seen,
      leaves,
    );
  const asked = leaves.permit?.voters !== undefined;
  return {
    ...leaves,
    permit: { ...(leaves.permit ?? permitFor(name, null, 'Leave', seen)), voters: before },
    strikeOff: { member: name, id, by: seen.facts.members[0]!.name },
    tells: asked
      ? leaves.tells
      : [...leaves.tells, `${name} is struck off the members; its volume is of no use to it any more`],
  };
}

/**
 * The same of one that had leave before: who was struck off is no member any more, whatever became of the others. Unless it was
 * restarted meanwhile, with a start script that adds it again.
 */
export function leaveGateAgain(pod: Pod, seen: Seen): string | HandOver | null {
  if (seen.profile?.leave === undefined) return leaveGate(pod, seen);
  const { voters = 0, others = 0 } = votersOf(pod.metadata.name ?? '', seen) ?? {};
  return voters > others && voters >= (seen.status.permit?.voters ?? 0) ? 'it has a vote again' : null;
}

/** Why a member may not leave for good, but for its vote; null: it may. */
export function leaveGate(pod: Pod, seen: Seen): string | HandOver | null {
  const { facts, data, profile } = seen;
  const name = pod.metadata.name ?? '';
  if (profile === undefined) return null;
  for (const member of facts.members) {
    const why = unwell(member, seen);
    if (why !== null) return why;
  }
  const unled = withoutLeader(seen);
  if (unled !== null) return unled;
  if (votersOf(name, seen)?.voters === 0) return 'none of the others says who has a vote';
  if (leadersOf(seen).includes(name)) {
    const handOver = canHandOver(name, seen) ? handOverAmong(name, facts.members, seen) : undefined;
    if (handOver !== undefined) return handOver;
    // Where the members vote they choose another by themselves.
    if (data?.votes !== true) return `it leads: make ${facts.members[0]?.name ?? 'another'} the leader first`;
  }
  // Struck off first, it takes its vote with it.
  if (profile.leave !== undefined) return null;
  return whyNeeded(pod, data!, seen.spec.maxLag);
}
