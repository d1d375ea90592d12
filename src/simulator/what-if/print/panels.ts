import { durationText, STATE_TEXT } from '../../../report/format.ts';
import type { Interval, MemberLine, MemberState } from '../members.ts';
import type { Report } from '../report.ts';

export { durationText, STATE_TEXT };

/**
 * The part of the timeline that shows one step of the scenario. If the cluster settled during the step, the panel ends
 * shortly after the last change.
 */
export interface Panel {
  /** The number of the step, counted from 1. */
  readonly number: number;
  readonly title: string;
  readonly fromMs: number;
  readonly toMs: number;
}

const LEAST_MS = 1_000;
const MARGIN = 0.12;
const SHORT_MS = 100;

/** One panel per step. The idle time spent confirming that the cluster has settled is omitted. */
export function panelsOf({ steps }: Report): readonly Panel[] {
  return steps.map(({ step, fromMs, toMs, changedMs, ended }, index) => {
    const activeMs = Math.max(changedMs - fromMs, LEAST_MS);
    const shownMs = ended === 'at rest' ? Math.min(fromMs + activeMs * (1 + MARGIN), toMs) : toMs;
    return { number: index + 1, title: step, fromMs, toMs: Math.round(shownMs) };
  });
}

/** A member's intervals, clipped to a time range. */
export function within({ intervals }: MemberLine, fromMs: number, toMs: number): readonly Interval[] {
  return intervals
    .map((one) => ({ ...one, fromMs: Math.max(one.fromMs, fromMs), toMs: Math.min(one.toMs, toMs) }))
    .filter((one) => one.toMs > one.fromMs);
}

export const OUTCOME_TEXT: Readonly<Record<Report['outcome'], string>> = {
  'as wanted': 'desired state reached',
  stuck: 'desired state not reached',
  'writes lost': 'acknowledged writes lost',
  'loss unknown': 'acknowledged writes may be lost',
  unknown: 'outcome unknown',
};

/** How a step ended: `settled after 21s`, `still changing after 15m00s`. */
export function endText({ fromMs, toMs, changedMs, ended }: Report['steps'][number]): string {
  if (ended === 'at rest') {
    const took = changedMs - fromMs;
    if (took <= 0) return 'nothing changed';
    return took < SHORT_MS ? 'settled at once' : `settled after ${durationText(took)}`;
  }
  return `${ended === 'limit' ? 'still changing after' : 'waited for'} ${durationText(toMs - fromMs)}`;
}

/** Formats a quorum loss: `from 3m05s for 4m12s: as few as 1 ready, and the quorum is 2`. */
export function lossText(loss: Report['quorumLosses'][number], endMs: number): string {
  const forMs = durationText(loss.toMs - loss.fromMs);
  const howLong = loss.toMs >= endMs ? `for ${forMs}, until the end` : `for ${forMs}`;
  return `from ${durationText(loss.fromMs)} ${howLong}: as few as ${loss.ready} ready, and the quorum is ${loss.quorum}`;
}

/** When the last step ended. */
export const endOf = ({ steps }: Report): number => steps.at(-1)?.toMs ?? 0;

/** A member's state at the end of the run. */
export function stateAt({ intervals }: MemberLine, endMs: number): MemberState {
  const last = intervals.at(-1);
  return last === undefined || last.toMs < endMs ? 'absent' : last.state;
}

/** A member's final state, node and image: `ready on node-1, web:2`. */
export function lastText(line: MemberLine, endMs: number): string {
  const last = line.intervals.at(-1);
  const state = stateAt(line, endMs);
  if (last === undefined || state === 'absent') return STATE_TEXT.absent;
  return `${STATE_TEXT[state]}${last.node === '' ? '' : ` on ${last.node}`}, ${last.image}`;
}
