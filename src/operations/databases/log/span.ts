import { parseTime } from '../../../base/time.ts';

/**
 * A point in a database's transaction log. `to` is the position. A failover starts a new term (a timeline in
 * PostgreSQL), and the same position may exist in both the old and the new term.
 */
export interface LogPlace {
  readonly term: number;
  readonly to: number;
}

/**
 * The state of the log just after Perdure has had the leader write a mark. A mark is a log record with a timestamp, and
 * ties a log position to a time.
 */
export interface Mark {
  /**
   * The database's ID, which is the same on all members. It changes when the database is recreated and positions start
   * over.
   */
  readonly database: string;
  readonly time: string;
  /**
   * The position of the mark. The log ends at `position`, which may be later. If a restore of the whole log stops
   * before the mark, its replay is incomplete.
   */
  readonly marked: number;
  readonly position: number;
  readonly term: number;
  /** For each earlier term in this log's history, the position at which that term ended. */
  readonly termEnds: Readonly<Record<string, number>>;
  /** The start of the log that the member still retains. */
  readonly oldest: number;
  /** How much log the member is configured to retain. */
  readonly keeps?: number;
  /** When the server started, by the same clock as `time`. */
  readonly started?: string;
}

/**
 * A range of the log. The log is archived in pieces, and each piece has a span. A backup has one too, from the log
 * position before the data was copied to the position afterwards.
 */
export interface LogSpan extends LogPlace, Pick<Mark, 'database' | 'time' | 'marked' | 'termEnds'> {
  readonly from: number;
  /** A checksum of the log at its end. See branch.ts. */
  readonly digest?: string;
  /** Set only if a log driver archives the log. See `cursorSpan`. */
  readonly cursors?: { readonly from: string; readonly to: string };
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

/** The empty span at the end of another. Data that has got there can be continued like a backup with this span. */
export const endOf = ({ digest: _, ...span }: LogSpan, cursor = span.cursors?.to): LogSpan => ({
  ...span,
  from: span.to,
  ...(cursor !== undefined && { cursors: { from: cursor, to: cursor } }),
});

/**
 * Returns the position up to which an earlier log agrees with `later`. For example, if the earlier log reached 100 but
 * a failover ended its term at 90, the result is 90. Returns -1 if that term is not in the history of `later`.
 */
const shared = ({ term, to }: LogPlace, later: LogSpan): number =>
  Math.min(to, term === later.term ? later.to : (later.termEnds[term] ?? -1));

export const continues = (reach: LogPlace, piece: LogSpan): boolean => piece.from <= shared(reach, piece);

/**
 * Whether the log in `later` continues the backup. It does not if a failover discarded writes that the backup contains.
 */
export const follows = (backup: LogPlace, later: LogSpan): boolean => shared(backup, later) === backup.to;

/** How far the times of two concurrent marks can be out of order. */
const DISORDER_MS = 1000;

/**
 * Whether a piece that ends after a backup can be replayed onto it. One that was marked before the backup is from a
 * branch that was abandoned, which a backup cannot notice if it may not read the store.
 */
export const fits = (backup: LogSpan, piece: LogSpan): boolean =>
  follows(backup, piece) &&
  !(
    piece.cursors === undefined &&
    piece.term === backup.term &&
    piece.marked > backup.to &&
    parseTime(piece.time) < parseTime(backup.time) - DISORDER_MS
  );

/** The ID of the database that wrote a log, without the suffix of a branch. */
export const databaseOf = (span: Pick<LogSpan, 'database'> | undefined): string | undefined =>
  span?.database.replace(/_branch\d+$/, '');

type NextPiece =
  /**
   * `skips` is true if the archive gets a gap, because the log between the last piece and the newest backup is no
   * longer available.
   */
  { readonly after: LogPlace; readonly skips: boolean } | { readonly broken: 'dropped' | 'diverged' };

/**
 * Where the next log piece begins: at the end of the last piece that no failover has cut short, or else at the newest
 * backup.
 */
export function nextPiece(backup: LogSpan, pieces: readonly LogPlace[], mark: Mark): NextPiece {
  const now = spanUntil(mark.oldest, mark);
  if (!follows(backup, now)) return { broken: 'diverged' };
  const last = pieces.findLast((each) => follows(each, now));
  if (last !== undefined && last.to >= mark.oldest) return { after: { term: last.term, to: last.to }, skips: false };
  return backup.from >= mark.oldest ? { after: startOf(backup), skips: last !== undefined } : { broken: 'dropped' };
}

interface Chain {
  /** How many of the pieces are replayed. */
  readonly count: number;
  /** Why the replay ends: the target time is reached, no piece is left, or there is a gap. */
  readonly endsAt: 'moment' | 'end' | 'gap';
}

/**
 * Finds how far the log can be replayed onto a backup. `pieces` are the log pieces that end after the backup began, in
 * order.
 */
export function chainOf(backup: LogSpan, pieces: readonly LogSpan[], moment?: string): Chain {
  let reach = startOf(backup);
  let count = 0;
  for (const [index, piece] of pieces.entries()) {
    if (!continues(reach, piece)) return { count, endsAt: 'gap' };
    reach = piece;
    // This piece was saved while the backup was running, so it is useful only together with a later piece.
    if (!isAfter(piece, backup)) continue;
    if (!fits(backup, piece)) return { count, endsAt: 'gap' };
    count = index + 1;
    if (parseTime(piece.time) >= parseTime(moment)) return { count, endsAt: 'moment' };
  }
  return { count, endsAt: 'end' };
}

/**
 * Returns how many of the pieces to load next, so that they take about `bytes`. Replay can pause only at the end of a
 * piece that is past the backup, and none of whose writes a later failover discarded.
 */
export function batchOf(backup: LogSpan, pieces: readonly (LogSpan & { bytes: number })[], bytes: number): number {
  let [count, total] = [0, 0];
  for (const [index, piece] of pieces.entries()) {
    total += piece.bytes;
    if (count > 0 && total > bytes) return count;
    if (piece.marked > backup.to && follows(piece, pieces.at(-1)!)) count = index + 1;
  }
  return pieces.length;
}

export interface CursorPlace {
  readonly position: number;
  readonly cursor: string;
}

/**
 * Builds a span for a log that a `LogDriver` archives. A driver tracks its place in the log with opaque cursors. Spans
 * need numeric positions to be ordered and linked, so times in milliseconds are used as positions.
 *
 * A new leader's clock may be behind. To keep spans in order, the end is moved past `from` and `after` if necessary.
 */
export function cursorSpan(
  from: CursorPlace,
  { database, time, cursor }: Pick<Mark, 'database' | 'time'> & Pick<CursorPlace, 'cursor'>,
  after = 0,
): LogSpan {
  const to = Math.max(parseTime(time), from.position + 1, after + 1);
  const cursors = { from: from.cursor, to: cursor };
  return { database, term: 0, from: from.position, to, marked: to, time, termEnds: {}, cursors };
}

/**
 * Returns where a `LogDriver` may begin the next piece. The first choice is the end of the `last` piece. The second is
 * the start of the newest backup.
 *
 * A backup may contain writes that a failover later discarded. Replaying the new leader's log onto it would mix two
 * histories. To rule that out, the new piece must begin after the end of every such backup.
 * @param backups the newest backup, followed by all others that ended after `last`
 * @param diverged cursors that are not in the leader's history, because a failover discarded their writes
 */
export function cursorStarts(
  backups: readonly [LogSpan, ...LogSpan[]],
  last: LogSpan | undefined,
  diverged: readonly string[],
): readonly CursorPlace[] {
  const [newest] = backups;
  const isHeld = ({ cursors }: LogSpan): boolean => cursors !== undefined && !diverged.includes(cursors.to);
  const lost = backups.filter((each) => !isHeld(each));
  const starts: CursorPlace[] = [];
  if (last !== undefined && isHeld(last) && lost.every(({ to }) => to < last.to))
    starts.push({ position: last.to, cursor: last.cursors!.to });
  if ([...lost, ...(last ? [last] : [])].every(({ to }) => to < newest.from))
    starts.push({ position: newest.from, cursor: newest.cursors!.from });
  return starts;
}
