// Ships and replays a log that a `LogDriver` reads by opaque cursors.
import { parseTime } from '../../../base/time.ts';
import { failedTo, OperationError } from '../../base/context.ts';
import { LogBroken, type LogDriver, type LogEnd, type StoppedAccess } from '../log-driver.ts';
import { inChunks } from '../records.ts';
import {
  gapBefore,
  type LogArchive,
  type LogLeader,
  type LogMethod,
  LogUnavailable,
  NeedsBackup,
  type Piece,
  RESTART,
} from './method.ts';
import { type CursorPlace, cursorSpan, cursorStarts, type LogSpan } from './span.ts';

async function logEndOf(member: LogLeader, driver: LogDriver, earlier: readonly string[]): Promise<LogEnd> {
  const end = await driver.end(member, earlier, 'archive');
  if ('unavailable' in end) throw new LogUnavailable(`${member.name} ${end.unavailable}`);
  return end;
}

function pieceOf(member: LogLeader, driver: LogDriver, span: LogSpan, start: CursorPlace, end: LogEnd): Piece {
  let piece = cursorSpan(start, end, span.to);
  async function* content(): AsyncGenerator<Buffer> {
    piece = cursorSpan(start, { ...end, cursor: yield* end.read(start.cursor) }, span.to);
  }
  const reasonsSinceBase = async (): Promise<readonly string[]> => {
    const again = await logEndOf(member, driver, [span.cursors!.from]);
    for await (const _ of again.read(span.cursors!.from));
    return again.unreplayable?.() ?? [];
  };
  return {
    span: piece,
    content: inChunks(content()),
    finish: async () => ({ log: piece, reasons: end.unreplayable?.() ?? [], reasonsSinceBase }),
  };
}

async function ship<Saved>(member: LogLeader, archive: LogArchive<Saved>, driver: LogDriver): Promise<Saved> {
  const { base, span, backups, previous } = archive;
  const last = archive.pieces.at(-1);
  const since = backups.slice(1).filter(({ to }) => to >= (last?.to ?? span.from));
  const earlier = [span, ...since, previous].flatMap((each) => each?.cursors?.to ?? []);
  const end = await logEndOf(member, driver, earlier);
  if (end.database !== span.database) throw new NeedsBackup(`the database was recreated since ${base}. ${RESTART}.`);
  let why = `${member.name} is missing changes that are in ${base} or its log, as after a failover`;
  for (const start of cursorStarts([span, ...since], previous, end.diverged))
    try {
      const saved = await archive.write(pieceOf(member, driver, span, start, end));
      if (last !== undefined && start.position > last.to) archive.note(gapBefore(base));
      return saved;
    } catch (error) {
      if (!(error instanceof LogBroken)) throw error;
      why = `there is a gap in the log of ${member.name}: ${error.message}`;
    }
  throw new NeedsBackup(`${why}. ${RESTART}.`);
}

async function finalPiece(volumes: StoppedAccess, previous: LogSpan, driver: LogDriver): Promise<Piece> {
  const start = { position: previous.to, cursor: previous.cursors!.to };
  const end = await driver.readStopped!(volumes, start.cursor);
  const span = cursorSpan(start, { ...end, database: previous.database });
  const reasons = (): readonly string[] => end.unreplayable?.() ?? [];
  return {
    span,
    content: inChunks(end.read(start.cursor)),
    finish: async () => ({ log: span, reasons: reasons(), reasonsSinceBase: async () => reasons() }),
  };
}

export const logByCursors = (driver: LogDriver): LogMethod => ({
  isVerbatim: false,
  needsLastPiece: true,
  needsRecover: false,
  checkWrites: false,
  settings: driver.settings,
  audit: driver.audit,
  measure: async (member) => driver.measure?.(member),
  async whyUnusable(member) {
    const end = await driver.end(member, [], 'backup');
    return 'unavailable' in end ? `${member.name} ${end.unavailable}` : undefined;
  },
  async beginSpan(member) {
    const before = await driver.end(member, [], 'backup');
    if ('unavailable' in before) return undefined;
    return async ({ messages, isConsistent }) => {
      if (!isConsistent) throw new Error('it is a live copy');
      const why = driver.whyNoBase?.(messages);
      if (why) throw new Error(why);
      const after = await driver.end(member, [before.cursor], 'backup');
      if ('unavailable' in after || after.diverged.length > 0) throw new Error('the log was reset during the copy');
      return cursorSpan({ position: parseTime(before.time), cursor: before.cursor }, after);
    };
  },
  async explainNoBase(member, newest, advice) {
    // A new backup would not help a server that keeps no usable log, for which this throws.
    await logEndOf(member, driver, []);
    if (newest?.isLive)
      throw new OperationError(`${newest.name} is a live copy, so the log cannot be replayed onto it. ${advice}`);
    if (newest !== undefined)
      throw new NeedsBackup(
        `the log cannot start from ${newest.name}, the newest backup. ${RESTART}, and fix what it warns about.`,
      );
  },
  ship: (member, archive) => ship(member, archive, driver),
  finalPiece: driver.readStopped && ((volumes, previous) => finalPiece(volumes, previous, driver)),
  apply: (target) =>
    driver
      .replay({
        ...target,
        from: target.base.cursors!.from,
        to: target.pieces.at(-1)?.cursors?.to ?? target.base.cursors!.from,
        pieces: target.pieces.map(({ data }) => data),
        feed: (command, input) => target.feed(command, inChunks(input)),
      })
      .catch(failedTo(target, 'the log could not be replayed')),
});
