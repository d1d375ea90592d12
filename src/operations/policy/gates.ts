import { isReady, revisionLabel } from '../base/facts/pod-facts.ts';
import type { Member } from '../base/facts/set-facts.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import { listed } from '../base/text.ts';
import { lagsOf, neededMembers, withoutMajority } from '../members/may-stop.ts';
import type { HandOver } from './decision.ts';
import { lossOnRestart } from './restart-loss.ts';
import { away, formatBarrier, leadersOf, type Seen, saidBy, unwell } from './snapshot.ts';

/** Each try may stop writes for a moment. */
const MOST_HAND_OVERS = 3;

/**
 * How the leader can be moved: where the profile knows a command, and the leader a term. Who has none was not elected, and nobody would
 * follow another (Redis without Sentinel).
 */
export const canHandOver = (leader: string, seen: Seen): boolean =>
  seen.profile?.handOver !== undefined && (saidBy(leader, seen)?.term ?? null) !== null;

/** Why a member may not be updated now; null: it may. The member itself may be in any state: an update may be what mends it. */
export function updateGate(next: Member, seen: Seen): string | HandOver | null {
  const { facts } = seen;
  const leaving = facts.condemned[0]?.metadata.name;
  if (leaving !== undefined) return `${leaving} is leaving`;
  const closed = othersGate(next, seen);
  if (closed !== null) return closed;
  const barrier = formatBarrier([next.name], seen);
  if (barrier !== null) return `${barrier}. Go on to an image that reads it, or restore a backup of before`;
  return leadersOf(seen).includes(next.name) ? leaderGate(next, seen) : possibleLeaderGate(next, seen);
}

/** A Ready member that does not answer may be the leader, if no other member is. */
function possibleLeaderGate({ name, pod }: Member, seen: Seen): string | null {
  const { pauseBeforeLeader, allowDataLoss } = seen.spec;
  const said = saidBy(name, seen);
  if (pod === null || !isReady(pod) || said?.role != null || leadersOf(seen).length > 0) return null;
  const unknown = 'it does not report its state and may be the leader';
  if (pauseBeforeLeader) return `${unknown}, and rollout.pauseBeforeLeader is set`;
  return said?.persistent === null && !allowDataLoss ? `${unknown}; whether it persists its data is unknown` : null;
}

/** Followers that lack the same seem to lack nothing while their leader is silent. */
export function withoutLeader(seen: Seen): string | null {
  const leaders = leadersOf(seen);
  if (seen.data?.votes === true || leaders.length === 1) return null;
  return leaders.length === 0 ? 'no member leads' : `${listed(leaders)} all say that they lead`;
}

/** Why the others cannot do without a member. While it is Ready it may vote, though it cannot be asked. */
export function whyNeeded(pod: Pod, data: SetDataFacts, maxLag: number): string | null {
  const isIt = ({ name }: { readonly name: string }): boolean => name === pod.metadata.name;
  const said = data.members.find(isIt);
  if (said?.learner === true) return null;
  if (data.votes && isReady(pod) && said?.role == null) return withoutMajority(data, pod.metadata.name ?? '', maxLag);
  return neededMembers(data, data.votes ? maxLag : 0).find(isIt)?.says ?? null;
}

/** Whether all others are well, and enough without this one. */
function othersGate(next: Member, seen: Seen): string | null {
  const { name } = next;
  const { data, facts, profile, spec } = seen;
  if (profile === undefined)
    return 'no profile says how its members are asked (name one in the annotation perdure.dev/data-profile of the set)';
  for (const member of facts.members) {
    const why = member.name === name ? null : unwell(member, seen);
    if (why !== null) return why;
  }
  if (data === null) return `${name} was not asked yet`;
  const unled = facts.members.length > 1 ? withoutLeader(seen) : null;
  if (unled !== null) return unled;
  if (!data.votes || spec.allowDowntime) return null;
  const why = next.pod === null ? null : whyNeeded(next.pod, data, spec.maxLag);
  return why === null ? null : `${why} (rollout.allowDowntime lets it go)`;
}

/**
 * What has to happen before the leader is updated: nothing (null), a hand-over, or (text) something that only its user can do. The
 * others are well. We ask the database to hand over; we never make anybody a leader.
 */
function leaderGate(next: Member, seen: Seen): HandOver | string | null {
  const { facts, profile, spec, status, data } = seen;
  const others = facts.members.filter((member) => member !== next);
  const later = others.filter(({ pod }) => pod !== null && revisionLabel(pod) !== facts.updateRevision);
  if (spec.pauseBeforeLeader) return 'it leads, and rollout.pauseBeforeLeader is set';
  const loss = next.pod === null ? null : lossOnRestart(next.pod, seen);
  if (others.length === 0) return loss;
  if (!canHandOver(next.name, seen)) {
    if (loss !== null) return loss;
    // Where the members vote they choose another by themselves.
    if (later.length === 0 || spec.allowDowntime || data?.votes === true) return null;
    return `it leads, and would be updated before ${listed(later.map(({ name }) => name))}. ${profile?.name} cannot hand over: make ${later[0]!.name} the leader, or set rollout.allowDowntime`;
  }
  // To the lowest ordinal, which comes last; from there to one that is updated.
  const candidates = later.length > 0 ? later.slice(0, 1) : others.toReversed();
  if ((status.handOvers ?? 0) >= MOST_HAND_OVERS)
    return `it leads again, though it was asked ${status.handOvers} times to hand over: make ${candidates[0]!.name} the leader`;
  const names = listed(candidates.map(({ name }) => name));
  return (
    handOverAmong(next.name, candidates, seen) ?? `it leads, and ${names} would have to apply what was received first`
  );
}

/** To the first that could lead at once. */
export function handOverAmong(from: string, members: readonly Member[], seen: Seen): HandOver | undefined {
  const { data, spec } = seen;
  const { term = null } = saidBy(from, seen) ?? {};
  const to = members
    .flatMap((member) => (away(member, seen) === null ? (saidBy(member.name, seen) ?? []) : []))
    .filter((said) => said.role === 'follower' && (said.term ?? term) === term)
    .find((said) => {
      const applied = data === null ? null : lagsOf(said, data).applied;
      return applied !== null && applied <= spec.maxLag;
    });
  return to === undefined ? undefined : { from, to: to.name, ...(to.id == null ? {} : { id: to.id }) };
}
