import { ALL_THE_SAME, type Permit } from '../base/data-policy.ts';
import { isDone, isReady, isTerminating, revisionLabel } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import { neededMembers } from '../members/may-stop.ts';
import { type HandOver, isOld, permitFor } from './decision.ts';
import { canHandOver, handOverAmong, updateGate } from './gates.ts';
import { awayBeside } from './permit.ts';
import { lossOnRestart } from './restart-loss.ts';
import { hasVote, leaveGate, leaveGateAgain } from './shrink.ts';
import {
  away,
  dataImage,
  formatBarrier,
  imageOf,
  isMadeAnew,
  isObserved,
  leadersOf,
  type Seen,
  saidBy,
} from './snapshot.ts';

/** Who wants a member to stop, and how. */
export interface StopAsked {
  /** A controller of the cluster, such as that of the set. */
  readonly byController: boolean;
  /** The pod is to be forgotten at once, whether its processes have ended or not. */
  readonly force: boolean;
}

export type Verdict =
  | { readonly kind: 'allowed'; readonly permit?: Permit; readonly letGone?: boolean }
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'hands-over'; readonly handOver: HandOver };

const ALLOWED: Verdict = { kind: 'allowed' };
const refused = (why: string): Verdict => ({ kind: 'refused', why });

/** Not Ready, and to stay: it comes back on its volume, and nobody is without it who was not before. */
const isBroken = (pod: Pod, { facts }: Omit<Seen, 'data'>): boolean =>
  !facts.condemned.includes(pod) && (isDone(pod) || (!isReady(pod) && !isTerminating(pod)));

/** The image of a revision: where no member has it any more, any that ran here. */
function imagesOf(revision: string, seen: Omit<Seen, 'data'>): readonly string[] {
  const member = seen.facts.members.find(({ pod }) => pod !== null && revisionLabel(pod) === revision);
  const image = member && imageOf(member, seen);
  return image === undefined ? (seen.status.formats ?? []).map((each) => each.image) : [image];
}

/** The images that the one after it may have past the gates of an update; none where it comes back as it is. */
function comesBackWith(pod: Pod, seen: Omit<Seen, 'data'>): readonly string[] {
  const { facts } = seen;
  const { currentRevision, updateRevision } = facts;
  const index = facts.members.findIndex(({ name }) => name === pod.metadata.name);
  if (index < 0) return [];
  const other = (revision: string): readonly string[] =>
    revision === '' || revision === revisionLabel(pod) ? [] : imagesOf(revision, seen);
  // Until the set's controller has seen the last change, it may go by the template and partition of before as well.
  if (!isObserved(facts)) return [dataImage(facts.set, seen), ...other(currentRevision), ...other(updateRevision)];
  if (!isMadeAnew(index, facts)) return other(currentRevision);
  return revisionLabel(pod) === updateRevision ? [] : [dataImage(facts.set, seen)];
}

/** The permit of this very pod. That of a scale-down which was taken back is none. */
const leaveOf = (pod: Pod, { facts, status: { permit } }: Omit<Seen, 'data'>): Permit | undefined =>
  permit?.uid === pod.metadata.uid && (permit?.reason !== 'Leave' || facts.condemned.includes(pod))
    ? permit
    : undefined;

/** The StatefulSet controller deletes a pod for a new template before it reports the new revision. */
const mayBeOutdated = (pod: Pod, { facts }: Omit<Seen, 'data'>): boolean =>
  !isObserved(facts) || revisionLabel(pod) !== facts.updateRevision;

/** Another member that is down, for whatever reason: a permit covers only those that were stopped on purpose. */
const otherAway = (pod: Pod, seen: Omit<Seen, 'data'>): string | undefined =>
  seen.facts.members.flatMap((member) => (member.pod === pod ? null : away(member, seen)) ?? [])[0];

/** A member on a node that has just died is still Ready for most of a minute. */
function otherSilent(name: string, seen: Seen): string | undefined {
  return seen.facts.members.find((member) => {
    const said = saidBy(member.name, seen);
    return member.name !== name && said?.role == null && said?.learner !== true;
  })?.name;
}

/** What can be said without asking the members; null: they have to be asked. */
export function judgeUnasked(pod: Pod, seen: Omit<Seen, 'data'>, { byController, force }: StopAsked): Verdict | null {
  const { facts, status, letGo, profile, spec } = seen;
  const name = pod.metadata.name ?? '';
  // A set that is deleted, or scaled to 0, stops as a whole; its volumes stay.
  if (facts.set.metadata.deletionTimestamp !== undefined || facts.replicas === 0) return ALLOWED;
  // Upstream's API server asks twice about a delete by force: before it marks the pod, and before it removes it.
  if (pod.metadata.deletionGracePeriodSeconds === 0) return ALLOWED;
  if (letGo === name) return { ...allowedWith(pod, seen, 'LetGo'), letGone: true };
  const { permit } = status;
  if (isTerminating(pod) && !force) return ALLOWED;
  const leave = leaveOf(pod, seen);
  if (leave !== undefined && (!force || (leave.reason === 'LetGo' && !isTerminating(pod))) && !isOld(leave, seen))
    return ALLOWED;
  if (isBroken(pod, seen))
    return profile === undefined || comesBackWith(pod, seen).length === 0 ? goes(pod, seen) : null;
  if (!isTerminating(pod) && leave === undefined) {
    if (byController && (facts.condemned.includes(pod) || mayBeOutdated(pod, seen)) && !spec.paused && !facts.onDelete)
      return refused(
        `it waits for its turn: ${(status.message ?? 'its policy has not looked yet').split(`.${ALL_THE_SAME}`)[0]}`,
      );
    const other = permit?.member === name ? awayBeside(permit, seen) : permit?.member;
    if (other !== undefined) return refused(`one member at a time may be away, and ${other} is`);
    const down = facts.condemned.includes(pod) ? undefined : otherAway(pod, seen);
    if (down !== undefined) return refused(`one member at a time may be away, and ${down}`);
  }
  return profile === undefined ? goes(pod, seen) : null;
}

/** Whether a member may stop now, by what all say. */
export function judgeStop(pod: Pod, seen: Seen, asked: StopAsked): Verdict {
  const early = judgeUnasked(pod, seen, asked);
  if (early !== null) return early;
  const name = pod.metadata.name ?? '';
  const said = saidBy(name, seen);
  const { data, facts, spec } = seen;
  const [barrier] = comesBackWith(pod, seen).flatMap((image) => formatBarrier([name], seen, image) ?? []);
  if (barrier !== undefined) return refused(barrier);
  if (isBroken(pod, seen)) return goes(pod, seen);
  if (asked.force) {
    if (said?.role != null || said?.learner === true)
      return refused(
        'it still answers, and could go on writing beside the one that follows it: delete it without --force',
      );
    // No answer is no proof that it has stopped: our own connection may be what failed.
    return isTerminating(pod) ? goes(pod, seen) : refused('it is Ready and does not say how it is');
  }
  const had = leaveOf(pod, seen)?.reason;
  if (facts.condemned.includes(pod)) {
    const closed = had === 'Leave' ? leaveGateAgain(pod, seen) : (leaveGate(pod, seen) ?? voteOf(name, seen));
    return judgeGate(closed, pod, seen);
  }
  const next = facts.members.find((member) => member.pod === pod);
  // While the policy is paused the StatefulSet controller gets this far with an update of its own.
  const isExposed = next !== undefined && !facts.onDelete && facts.members.indexOf(next) >= facts.partition;
  const isUpdate = had === 'Update' || (asked.byController && isExposed && mayBeOutdated(pod, seen));
  if (next !== undefined && isUpdate) return judgeGate(updateGate(next, seen), pod, seen);
  if (data === null || said?.role == null) return refused('it is Ready and does not say how it is');
  const needed = neededMembers(data, spec.maxLag).find((each) => each.name === name);
  if (needed !== undefined) return refused(needed.says);
  const silent = otherSilent(name, seen);
  if (silent !== undefined) return refused(`one member at a time may be away, and ${silent} does not report its state`);
  const moves = leadersOf(seen).includes(name) && canHandOver(name, seen);
  return judgeGate((moves ? handOverAmong(name, facts.members, seen) : null) ?? lossOnRestart(pod, seen), pod, seen);
}

/** Who is updated or leaves goes by the gates of its policy whoever asks, and also while that does nothing. */
function judgeGate(closed: string | HandOver | null, pod: Pod, seen: Seen): Verdict {
  if (closed === null) return goes(pod, seen);
  return typeof closed === 'string' ? refused(closed) : { kind: 'hands-over', handOver: closed };
}

function voteOf(name: string, seen: Seen): string | null {
  const next = seen.spec.paused || seen.facts.onDelete ? 'strike it off first' : 'it is struck off when its turn comes';
  return hasVote(name, seen) ? `it has a vote, which would count for the majority for ever: ${next}` : null;
}

/** Who is away already, or of no use, needs no permit beside that of another. */
const goes = (pod: Pod, seen: Omit<Seen, 'data'>): Verdict => {
  const { permit } = seen.status;
  return permit === undefined || permit.member === pod.metadata.name ? allowedWith(pod, seen) : ALLOWED;
};

function allowedWith(
  pod: Pod,
  seen: Omit<Seen, 'data'>,
  reason = leaveOf(pod, seen)?.reason ?? 'Stop',
): Verdict & { readonly kind: 'allowed' } {
  const { name = '' } = pod.metadata;
  const { permit } = seen.status;
  const away = permit === undefined ? [] : [permit.member, ...(permit.beside ?? [])];
  const beside = away.filter((each) => each !== name);
  const voters = leaveOf(pod, seen)?.voters;
  return { kind: 'allowed', permit: { ...permitFor(name, pod, reason, seen, beside), ...(voters && { voters }) } };
}
