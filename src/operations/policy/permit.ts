import { parseTime, rfc3339 } from '../../base/time.ts';
import type { Permit } from '../base/data-policy.ts';
import { isReady, isTerminating, revisionLabel } from '../base/facts/pod-facts.ts';
import { lapsed, permitFor } from './decision.ts';
import { untilForgotten } from './forget.ts';
import { type Seen, unwell } from './snapshot.ts';

/** A pod that has leave to stop and is still there after this long will not go: somebody else refused it. */
const LEAVE_ENDS_MS = 60_000;

export interface Judged {
  readonly permit?: Permit | undefined;
  /** What the others wait for; null without a permit. */
  readonly waits: string | null;
  readonly tells: readonly string[];
}

const ENDED: Judged = { waits: null, tells: [] };

/** The permit ends when its member is back and has been well for a while, or is gone for good; and so for who was away beside it. */
export function judgePermit(seen: Seen): Judged {
  const { status } = seen;
  const judged = judgeMember(seen);
  const [next, ...others] = status.permit?.beside ?? [];
  if (judged.permit !== undefined || next === undefined) return judged;
  const permit = permitFor(next, null, 'Stop', seen, others);
  const after = judgePermit({ ...seen, status: { ...status, permit } });
  return { ...after, tells: [...judged.tells, ...after.tells] };
}

/** Who was away when its user let the member of this permit go too, and is not back. */
export function awayBeside({ beside = [] }: Permit, { facts }: Pick<Seen, 'facts'>): string | undefined {
  const all = [...facts.members, ...facts.condemned.map((pod) => ({ name: pod.metadata.name ?? '', pod }))];
  return all.find(({ name, pod }) => beside.includes(name) && (pod === null || isTerminating(pod) || !isReady(pod)))
    ?.name;
}

function judgeMember(seen: Seen): Judged {
  const { facts, status, spec, now } = seen;
  const { permit } = status;
  if (permit === undefined) return ENDED;
  const { wellSince, ...kept } = permit;
  const { member: name } = kept;
  const member = facts.members.find((each) => each.name === name);
  if (member === undefined) {
    const surplus = facts.condemned.find(({ metadata }) => metadata.name === name);
    if (surplus === undefined) {
      const stays = untilForgotten(kept, seen);
      if (stays === undefined) return { ...ENDED, tells: [`${name} left`] };
      return { permit: stays, waits: `${name} is still counted`, tells: [] };
    }
    // Scaled away after it had leave for something else, and back: it goes in its turn, after others.
    const isNext = surplus === facts.condemned[0] && (surplus.metadata.uid === kept.uid || !awayBeside(kept, seen));
    if (!isTerminating(surplus) && !isNext && isReady(surplus)) return ENDED;
    return { permit: kept, waits: `${name} is leaving`, tells: [] };
  }
  const { pod } = member;
  if (pod !== null && pod.metadata.uid === permit.uid && !isTerminating(pod)) {
    if (isStillMeant(kept, seen)) return { permit: kept, waits: `${name} has leave to stop`, tells: [] };
    const left = lapsed(kept, pod);
    return left === undefined ? ENDED : judgeMember({ ...seen, status: { ...status, permit: left } });
  }
  const why = unwell(member, seen);
  if (why !== null) return { permit: kept, waits: why, tells: [] };
  const since = wellSince ?? rfc3339(now);
  if (now - parseTime(since) >= spec.soakMs) return { ...ENDED, tells: [`${name} is back and well`] };
  const waits = `${name} is back, and has to stay well for ${spec.soakMs / 1000} s`;
  return { permit: { ...kept, wellSince: since }, waits, tells: [] };
}

/** Whether what the permit was for can still come. */
function isStillMeant({ member: name, reason, since }: Permit, { facts, now }: Seen): boolean {
  const isNew = now - parseTime(since) <= LEAVE_ENDS_MS;
  if (reason === 'Stop' || (reason === 'LetGo' && isNew)) return isNew;
  // Not where a scale-down was taken back, an update undone, its partition not lowered before we ended, or where others are to go
  // first by now: then it is asked again.
  if (facts.condemned.length > 0) return false;
  const next = facts.members.findLast(({ pod }) => pod !== null && revisionLabel(pod) !== facts.updateRevision);
  return reason !== 'Leave' && next?.name === name && facts.members.indexOf(next) >= facts.partition;
}
