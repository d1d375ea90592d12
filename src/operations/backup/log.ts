import { parseTime } from '../../base/time.ts';

/** A place in a log. After a failover a position may have been written in two terms. */
export interface LogPlace {
  readonly term: number;
  readonly to: number;
}

/** What the leader says after it wrote the time into its log. */
export interface Mark {
  /** The same in all members, and another once positions count anew. */
  readonly database: string;
  readonly time: string;
  /** Who replays the log until `position` gets at least this far. */
  readonly marked: number;
  readonly position: number;
  readonly term: number;
  /** Where each term ended that this one descends from. */
  readonly termEnds: Readonly<Record<string, number>>;
  /** Where the log begins that it still has. */
  readonly oldest: number;
  /** How much it is sure to keep. */
  readonly keeps?: number;
}

/** What a piece of the log holds; of a backup, where the log stood before and after the copy. */
export interface LogSpan extends LogPlace, Pick<Mark, 'database' | 'time' | 'marked' | 'termEnds'> {
  readonly from: number;
}

export const spanUntil = (from: number, { database, term, position, marked, time, termEnds }: Mark): LogSpan => ({
  database,
  term,
  from,
  to: position,
  marked,
  time,
  termEnds,
});

export const isAfter = (a: LogPlace, b: LogPlace): boolean => (a.term - b.term || a.to - b.to) > 0;

export const startOf = ({ term, from }: LogSpan): LogPlace => ({ term, to: from });

/** How much of the log up to a place is also in a later one; -1 where that does not descend from it. */
const shared = ({ term, to }: LogPlace, later: LogSpan): number =>
  Math.min(to, term === later.term ? later.to : (later.termEnds[term] ?? -1));

/** False where a failover gave up something that the backup has. */
const follows = (backup: LogSpan, later: LogSpan): boolean => shared(backup, later) === backup.to;

type NextPiece =
  /** `skips`: what lies between the last piece and the newest backup cannot be had. */
  { readonly after: LogPlace; readonly skips: boolean } | { readonly broken: 'dropped' | 'diverged' | 'rewound' };

/** Where the next piece begins: at the end of the last, else at the newest backup. */
export function nextPiece(backup: LogSpan, last: LogPlace | undefined, mark: Mark): NextPiece {
  const now = spanUntil(mark.oldest, mark);
  if (last !== undefined && isAfter(last, now)) return { broken: 'rewound' };
  if (!follows(backup, now)) return { broken: 'diverged' };
  if (last !== undefined && shared(last, now) >= mark.oldest)
    return { after: { term: last.term, to: shared(last, now) }, skips: false };
  return backup.from >= mark.oldest ? { after: startOf(backup), skips: last !== undefined } : { broken: 'dropped' };
}

interface Chain {
  /** How many of the pieces are replayed. */
  readonly count: number;
  /** What ends it: the moment is within, no piece is left, or the next one does not fit. */
  readonly endsAt: 'moment' | 'end' | 'gap';
}

/** How far pieces lead on from a backup. They are those that end after it began, in their order. */
export function chainOf(backup: LogSpan, pieces: readonly LogSpan[], moment?: string): Chain {
  let reach = startOf(backup);
  let count = 0;
  for (const [index, piece] of pieces.entries()) {
    if (piece.from > shared(reach, piece)) return { count, endsAt: 'gap' };
    reach = piece;
    // Taken while the backup was: of use only with a later one.
    if (!isAfter(piece, backup)) continue;
    if (!follows(backup, piece)) return { count, endsAt: 'gap' };
    count = index + 1;
    if (parseTime(piece.time) >= parseTime(moment)) return { count, endsAt: 'moment' };
  }
  return { count, endsAt: 'end' };
}
