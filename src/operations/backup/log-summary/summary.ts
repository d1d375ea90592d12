// What a log run must know of the store. With it, a run that only continues the log need not list that log.

import { deepEqual } from '../../../base/json.ts';
import type { RecoveryWindow } from '../../base/backup-schedule.ts';
import { fits, isAfter, startOf } from '../../databases/log/span.ts';
import type { Backup } from '../format.ts';
import { keysOf } from '../history/keys.ts';
import { isLater } from '../history/windows.ts';
import { prefixOf } from '../log-pieces.ts';

export interface LogSummary {
  readonly version: 1;
  readonly writtenAt: number;
  /** The names of the backups of the last days, also those of namesakes. Any other one is new. */
  readonly seen: readonly string[];
  /** The backups that the next piece concerns, newest first. It extends the reach of those that are `open`. */
  readonly bases: readonly { readonly name: string; readonly isOpen: boolean }[];
  /** The pieces that the newest backup needs, and the one before them, oldest first and without their common prefix. */
  readonly pieces: readonly string[];
  /** The index of the next piece whose files are looked for. */
  readonly audited: number;
  readonly windows: readonly RecoveryWindow[];
  /** The next piece makes the times from here on recoverable. */
  readonly openFrom: string;
}

/** How many pieces each run looks for. It adds only one, so each gets its turn. */
export const AUDITED_PIECES = 4;
const MOST_PIECES = 600;

/** The first pieces stay, because a lifecycle rule deletes those first. */
export const thinned = (pieces: readonly string[]): readonly string[] =>
  pieces.toSpliced(2, Math.max(0, pieces.length - MOST_PIECES));

export const piecePrefixOf = ({ spec, status }: Backup): string => `${prefixOf(spec)}${status.log?.database}.`;

/** Whether `piece` extends the reach of every backup that `previous` or the summary left open, and opens no gap. */
export function isPlainSequel(piece: Backup, previous: Backup, bases: readonly Backup[]): boolean {
  const [log, before] = [piece.status.log!, previous.status.log!];
  const hasSameKeys = (other: Backup): boolean => deepEqual(keysOf(other), keysOf(piece));
  const extendsBase = (base: Backup): boolean => {
    const span = base.status.log!;
    const wasReached = isAfter(before, startOf(span));
    return isAfter(log, span) && fits(span, log) && (wasReached || hasSameKeys(base));
  };
  const isNext = log.term === before.term && log.from === before.to;
  return isNext && piece.status.unreplayable === undefined && hasSameKeys(previous) && bases.every(extendsBase);
}

/** The summary after a piece for which `isPlainSequel` holds. */
export function withPiece(summary: LogSummary, piece: Backup, now: number): LogSummary {
  const { bases, pieces, audited, windows, openFrom } = summary;
  const until = piece.status.log!.time;
  const earlier = windows.filter((each) => isLater(openFrom, each.until));
  const touched = windows[earlier.length]?.from;
  const extended = { from: touched && isLater(openFrom, touched) ? touched : openFrom, until };
  return {
    ...summary,
    writtenAt: now,
    bases: bases.slice(0, 1),
    pieces: thinned([...pieces, piece.metadata.name.slice(piecePrefixOf(piece).length)]),
    audited: audited + AUDITED_PIECES < pieces.length ? audited + AUDITED_PIECES : 0,
    ...(isLater(until, openFrom) && { windows: [...earlier, extended], openFrom: until }),
  };
}
