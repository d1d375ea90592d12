import { parseTime } from '../../base/time.ts';
import { IDLE_PARTITION, type Permit } from '../base/data-policy.ts';
import { isTerminating } from '../base/facts/pod-facts.ts';
import type { Member } from '../base/facts/set-facts.ts';
import { counted } from '../base/text.ts';
import { type Decision, handsOver, held, lapsed, overdue, permitFor, type Under } from './decision.ts';
import { firstAhead, lowestSafePartition, outdatedOf } from './fence.ts';
import { forget } from './forget.ts';
import { updateGate } from './gates.ts';
import { type Judged, judgePermit } from './permit.ts';
import { shrink } from './shrink.ts';
import { away, isMadeAnew, isObserved, type Seen } from './snapshot.ts';

/** How news of a rollout as a whole begin. */
const ROLLOUT = 'the rollout to ';

/** Whether a decision needs to know what the members say: at rest it does not. */
export function needsAnswers({ facts, status, spec }: Omit<Seen, 'data'>): boolean {
  const due = outdatedOf(facts).length + (facts.replicas === 0 ? 0 : facts.condemned.length);
  return status.permit !== undefined || (!spec.paused && !facts.onDelete && due > 0);
}

/**
 * The next step of a scale-down or a rollout: from the highest ordinal down, one member at a time, the next when the one before is
 * back and well. A member is updated by a partition that is lowered to it; at rest the partition is above all.
 */
export function decide(seen: Seen): Decision {
  const judged = judgePermit(seen);
  const decision = withSafePartition(nextStep(seen, judged), seen);
  // Whatever becomes of the permit, those that are away beside it are not forgotten.
  const [first, ...others] = judged.permit?.beside ?? [];
  if (first === undefined) return decision;
  const { permit } = decision;
  return {
    ...decision,
    permit:
      permit === undefined ? permitFor(first, null, 'Stop', seen, others) : { ...permit, beside: [first, ...others] },
  };
}

function withSafePartition(decision: Decision, { facts, spec }: Seen): Decision {
  if (decision.partition !== undefined || spec.paused || facts.onDelete || !isObserved(facts)) return decision;
  const partition = lowestSafePartition(facts, decision.permit);
  return facts.partition < partition ? { ...decision, partition } : decision;
}

function nextStep(seen: Seen, { permit, waits, tells }: Judged): Decision {
  const { facts, spec, status } = seen;
  const { partition, currentRevision, updateRevision } = facts;
  const base: Under = { permit, tells, ...(permit === undefined ? {} : { againMs: againMs(permit, seen) }) };
  if (facts.onDelete)
    return { ...base, phase: 'Held', message: 'the set is updated OnDelete: it has no order that could be kept' };
  if (spec.paused) return { ...base, phase: 'Paused', message: 'paused: no member is updated, nothing is written' };
  if (!isObserved(facts))
    return { ...base, phase: status.phase ?? 'Settled', message: status.message ?? 'the set is being made' };

  const busy: Under = { ...base, againMs: againMs(permit, seen) };
  const ahead = firstAhead(facts);
  if (ahead >= 0 && !isMadeAnew(ahead, facts))
    return { ...busy, phase: 'Updating', message: 'the rollout goes on', partition: ahead, againMs: 1 };
  const shrinking = forget(seen, busy) ?? shrink(seen, waits, busy);
  if (shrinking !== null) return shrinking;
  const outdated = outdatedOf(facts);
  if (outdated.length === 0) return atEnd(seen, base, waits);
  const begins = status.revision !== updateRevision;
  const under: Under = {
    ...busy,
    revision: updateRevision,
    tells: begins ? [...tells, `${ROLLOUT}${updateRevision} begins`] : tells,
  };
  // An undo before the end: whoever has the new revision goes back through the gates too, not by the partition of the way there.
  // Raised while there are two revisions, it would bring members back at the old one.
  if (begins && currentRevision === updateRevision && partition !== IDLE_PARTITION)
    return { ...under, phase: 'Updating', message: 'the rollout was undone', partition: IDLE_PARTITION, againMs: 1 };
  const next = outdated.at(-1)!;
  if (permit !== undefined && permit.member !== next.name)
    return { ...under, phase: 'Updating', message: `${next.name} is next; ${waits}` };
  return update(next, begins ? { ...seen, status: { ...status, handOvers: 0 } } : seen, under);
}

/** Lowers the partition to the next member when all gates let it go. */
function update(next: Member, seen: Seen, after: Under): Decision {
  const { letGo, facts } = seen;
  const { name, pod } = next;
  const index = facts.members.indexOf(next);
  const updates: Decision = { ...after, phase: 'Updating', message: `${name} is being updated` };
  const { permit } = after;
  const isPermitted = permit !== undefined && permit.uid === pod?.metadata.uid;
  if (isPermitted && pod !== null && isTerminating(pod)) return updates;
  const goes = isPermitted ? overdue(permit, seen, () => updateGate(next, seen)) : null;
  if (goes !== null) return { ...updates, ...goes };
  const under = isPermitted ? { ...after, permit: lapsed(permit, pod) } : after;
  const go: Decision = {
    ...updates,
    permit: permitFor(name, pod, 'Update', seen),
    tells: [...under.tells, `${name} is updated`],
    ...(index < facts.partition ? { partition: index } : {}),
  };
  if (letGo === name)
    return {
      ...go,
      permit: permitFor(name, pod, 'LetGo', seen),
      letGone: true,
      tells: [...under.tells, `${name} is updated, as its user insists`],
    };
  const closed = updateGate(next, seen);
  if (closed === null) return go;
  return typeof closed === 'string' ? held(name, '', closed, seen, under) : handsOver(closed, under);
}

function againMs(permit: Permit | undefined, { spec, now }: Seen): number {
  if (permit?.wellSince === undefined) return spec.observeMs;
  return Math.max(1000, Math.min(spec.observeMs, parseTime(permit.wellSince) + spec.soakMs - now));
}

/** All members have the revision of the template. */
function atEnd(seen: Seen, base: Under, waits: string | null): Decision {
  const { facts, status } = seen;
  const { members, currentRevision, updateRevision, partition } = facts;
  if (waits !== null) return { ...base, phase: 'Waiting', message: waits };
  if (currentRevision !== updateRevision) {
    const why = members.flatMap((member) => away(member, seen) ?? [])[0];
    return { ...base, phase: 'Updating', message: why ?? 'the set completes the rollout' };
  }
  const begun = status.timeline?.findLast(({ says }) => says.startsWith(ROLLOUT))?.says.endsWith('begins') === true;
  return {
    ...base,
    revision: updateRevision,
    phase: 'Settled',
    message: `${counted(members.length, 'member')} at revision ${updateRevision}`,
    tells: begun ? [...base.tells, `${ROLLOUT}${updateRevision} is complete`] : base.tells,
    ...(partition === IDLE_PARTITION ? {} : { partition: IDLE_PARTITION }),
  };
}
