import { parseTime, rfc3339 } from '../../base/time.ts';
import { kubectl } from '../base/commands.ts';
import { ALL_THE_SAME, OVERRIDE_ANNOTATION, type Permit, type Phase } from '../base/data-policy.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { Seen } from './snapshot.ts';

/** What to do next. The status is stored first, then the acts follow. */
export interface Decision {
  readonly phase: Phase;
  readonly message: string;
  /** What the rollout is to; left out: as before. */
  readonly revision?: string;
  readonly permit?: Permit | undefined;
  /** News for the timeline. */
  readonly tells: readonly string[];
  /** To be written as the partition of the set. */
  readonly partition?: number;
  /** A pod that has leave to go, and that its set does not remove by itself. */
  readonly remove?: { readonly member: string; readonly uid: string };
  readonly handOver?: HandOver;
  /** A member that the database is to strike off, asked of one that stays. */
  readonly strikeOff?: { readonly member: string; readonly id: string; readonly by: string };
  /** A member that is gone, and one that stays and is to forget it. */
  readonly forget?: { readonly member: string; readonly by: string };
  /** The override is used up. */
  readonly letGone?: boolean;
  /** When to look again though nothing was heard; never where it is left out. */
  readonly againMs?: number;
}

export interface HandOver {
  readonly from: string;
  readonly to: string;
  /** How the database calls the candidate, where it tells. */
  readonly id?: string;
}

/** What a decision has in common, whichever way it ends. */
export type Under = Pick<Decision, 'permit' | 'tells' | 'againMs' | 'revision'>;

export const permitFor = (
  name: string,
  pod: Pod | null,
  reason: Permit['reason'],
  { now }: Pick<Seen, 'now'>,
  beside: readonly string[] = [],
): Permit => ({
  member: name,
  uid: pod?.metadata.uid ?? '',
  reason,
  since: rfc3339(now),
  ...(beside.length === 0 ? {} : { beside }),
});

/** What is left of a permit that was not used. Who is not Ready may be so from an earlier one: the others wait until it is back. */
export const lapsed = (permit: Permit, pod: Pod | null): Permit | undefined =>
  pod !== null && isReady(pod) ? undefined : { ...permit, reason: 'Stop', uid: '' };

/** The command of the one-time override. */
export const letGoCommand = ({ namespace, name }: Seen['facts'], member: string): string =>
  kubectl(namespace, 'annotate', '--overwrite', 'datapolicy', name, `${OVERRIDE_ANNOTATION}=${member}`);

/** How news of a step that may not be taken begins. */
export const HELD = 'held: ';

/** A member that may not go now. That it stopped is news once: the numbers in reasons change. */
export function held(name: string, what: string, why: string, seen: Seen, under: Under): Decision {
  const { status, facts } = seen;
  return {
    ...under,
    phase: 'Held',
    message: `${name} is next${what}, but ${why}.${ALL_THE_SAME}${letGoCommand(facts, name)}`,
    tells: status.phase === 'Held' ? under.tells : [...under.tells, `${HELD}${name} is next${what}, but ${why}`],
  };
}

export const handOverNews = ({ from, to }: HandOver): string => `${from} leads and is asked to hand over to ${to}`;

export function handsOver(handOver: HandOver, under: Under): Decision {
  const { from, to } = handOver;
  const tells = [...under.tells, handOverNews(handOver)];
  return { ...under, phase: 'Updating', message: `${from} hands over to ${to}`, tells, handOver };
}

/** Whether the members were asked so long ago that a permit has to be judged again before its pod goes. */
export const isOld = ({ reason, since }: Permit, { spec, now }: Pick<Seen, 'spec' | 'now'>, looks = 1): boolean =>
  reason !== 'LetGo' && now - parseTime(since) >= looks * spec.observeMs;

/**
 * A member that has leave to go and is still there: its set removes it in a moment, or never (a member that is not Ready is not
 * replaced, kubernetes#67250; a removal that was refused before the permit is tried again late). Then it is removed for it. Null: its
 * leave ends, since a gate closed before it went; not before those who go by it have to ask again.
 */
export function overdue(permit: Permit, seen: Seen, gate: () => unknown): Pick<Decision, 'remove'> | null {
  const { member, uid, since } = permit;
  if (seen.now - parseTime(since) < seen.spec.observeMs) return {};
  if (!isOld(permit, seen) || gate() === null) return { remove: { member, uid } };
  return isOld(permit, seen, 2) ? null : {};
}
