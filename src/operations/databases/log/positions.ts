// Ships and loads a log whose positions are integers, with a profile's commands.

import { isRecord } from '../../../base/json.ts';
import { parseTime } from '../../../base/time.ts';
import { failedTo } from '../../base/context.ts';
import type { LogCommands } from '../backup-profile.ts';
import { branchAt, isSameBranch, withDigest } from './branch.ts';
import {
  gapBefore,
  type LogArchive,
  type LogLeader,
  type LogMethod,
  type LogTarget,
  NeedsBackup,
  type Origin,
  type Piece,
  RESTART,
} from './method.ts';
import type { LogSpan } from './span.ts';
import { batchOf, databaseOf, type Mark, nextPiece, spanUntil } from './span.ts';

/** The share of the free space that one batch of the log may take. The rest is for the data that it adds. */
const BATCH_SHARE = 0.25;

/**
 * Runs a profile's `log.mark` command, which reports the current position of the database's log, and validates its
 * output.
 */
async function markLog(member: LogLeader, command: readonly string[]): Promise<Mark> {
  const said = await member.json(command);
  const wrong = [
    ...['marked', 'position', 'term', 'oldest'].filter(
      (name) => !Number.isSafeInteger(said[name]) || Number(said[name]) < 0,
    ),
    ...(typeof said.database === 'string' && /^\w+$/.test(said.database) ? [] : ['database']),
    ...(Number.isNaN(parseTime(String(said.time))) ? ['time'] : []),
    ...(isRecord(said.termEnds) ? [] : ['termEnds']),
  ];
  if (wrong.length > 0) throw new Error(`the profile's log.mark printed no valid ${wrong.join(', ')}`);
  return said as unknown as Mark;
}

/** A run that was stuck may have read from a member that has been restored or rolled back since its mark. */
async function checkSameLog(member: LogLeader, log: LogCommands, piece: LogSpan, { started }: Mark): Promise<void> {
  if ((await withDigest(member, log, piece)).digest === piece.digest) return;
  // A busy server may only have dropped that log by now.
  if ((await markLog(member, log.mark)).started !== started)
    throw new Error(`${member.name} restarted with another log during the run`);
}

async function ship<Saved>(member: LogLeader, archive: LogArchive<Saved>, log: LogCommands): Promise<Saved> {
  const { base, span, backups, pieces, origins, unit, readSpan, note, warn } = archive;
  const mark = await markLog(member, log.mark);
  // A run that was stuck does not know what others stored before the restart, which may have rolled that back.
  if (parseTime(mark.time) - parseTime(mark.started) < archive.ageMs())
    throw new Error(`${member.name} restarted during the run`);
  if (mark.database !== databaseOf(span))
    throw new NeedsBackup(`the database was recreated since ${base}. ${RESTART}.`);
  const ends = [...backups, ...pieces].filter(({ database }) => database === span.database);
  if (!(await isSameBranch({ member, log, readSpan }, ends, mark)))
    throw new NeedsBackup(
      `the log of ${member.name} does not match the end of the stored log, as after its volume was rolled back. ${RESTART}.`,
    );
  const next = nextPiece(span, pieces, mark);
  const more = `raise ${log.keptBy ?? 'how much log the members keep'} or save it more often`;
  if ('broken' in next)
    throw new NeedsBackup(
      {
        dropped: `there is a gap: ${member.name} has removed log that is not in the store. ${RESTART}, and ${more}.`,
        diverged: `${member.name} is missing changes that are in ${base}, as after a failover. ${RESTART}.`,
      }[next.broken],
    );
  const piece = await withDigest(member, log, { ...spanUntil(next.after.to, mark), database: span.database });
  const { from, to, term } = piece;
  if (next.skips) note(gapBefore(base));
  if (mark.keeps !== undefined && to - from > mark.keeps / 2)
    warn('next-step', `${to - from} ${unit} of log were waiting, and members keep only ${mark.keeps}: ${more}`);
  const range = { fromTerm: next.after.term, from, term, to };
  const inspect = async (origin: Origin, start: number): Promise<readonly string[]> =>
    log.unreplayable ? (await member.rows(log.unreplayable, { ...range, from: start, ...origin })).map(String) : [];
  return archive.write({
    span: piece,
    content: { command: log.save, values: range, expectedBytes: to - from },
    async finish() {
      const reasons = await inspect(origins.piece, from);
      await checkSameLog(member, log, piece, mark);
      return { log: piece, reasons, reasonsSinceBase: () => inspect(origins.base, span.from) };
    },
  });
}

async function apply(target: LogTarget, { load, batches }: LogCommands): Promise<undefined> {
  for (const rest = [...target.pieces]; rest.length > 0; ) {
    const room = batches && rest.length > 1 ? Number(await target.text(batches.room)) : Number.NaN;
    const start = target.pieces.length - rest.length;
    const batch = rest.splice(0, batchOf(target.base, rest, room * BATCH_SHARE));
    await target.feedPieces(load, start, start + batch.length).catch(failedTo(target, 'the log could not be loaded'));
    if (rest.length === 0 && !target.pauses) return;
    const { term, time: at } = batch.at(-1)!;
    const purpose = rest.length === 0 ? '' : ', to make room for more';
    target.report({ kind: 'waiting', reason: `replaying the log up to ${at}${purpose}` });
    await target.run(batches!.replay, { term, at }).catch(failedTo(target, 'the log could not be replayed'));
  }
}

/** The piece keeps the time of the previous one, because a replay can stop at a time only if a mark follows. */
async function finalPiece(
  volumes: LogLeader,
  { digest: _, ...previous }: LogSpan,
  { end, save }: NonNullable<LogCommands['stopped']>,
): Promise<Piece> {
  const { term, position } = await volumes.json(end);
  const to = Number(position);
  if (term !== previous.term || !(to > previous.to)) throw new Error('its volume does not continue the stored log');
  const span = { ...previous, from: previous.to, to, marked: to };
  return {
    span,
    content: { command: save, values: { fromTerm: term, from: span.from, term, to }, expectedBytes: to - span.from },
    finish: async () => ({ log: span, reasons: [], reasonsSinceBase: async () => [] }),
  };
}

export const logByPositions = (log: LogCommands): LogMethod => ({
  isVerbatim: true,
  needsLastPiece: false,
  needsRecover: true,
  checkWrites: true,
  needs: log.needs,
  settings: log.settings,
  async whyUnusable(member) {
    if ((await markLog(member, log.mark)).keeps !== 0) return undefined;
    return `${member.name} may remove its log before it is shipped. Raise ${log.keptBy ?? 'the amount that it keeps'} from 0 to twice what it writes between two runs`;
  },
  async beginSpan(member, readEnds, readSpan) {
    const all = await readEnds();
    const before = await markLog(member, log.mark);
    const { database: current } = all.find((each) => databaseOf(each) === before.database) ?? before;
    const ends = all.filter((each) => each.database === current);
    const database = (await isSameBranch({ member, log, readSpan }, ends, before)) ? current : branchAt(before);
    return async () => {
      const after = await markLog(member, log.mark);
      if (after.term !== before.term) throw new Error('the database failed over during the backup');
      // It may have started on a volume that was rolled back, whose log does not continue the copy.
      if (after.started !== before.started) throw new Error(`${member.name} restarted during the backup`);
      return withDigest(member, log, { ...spanUntil(before.position, after), database });
    };
  },
  ship: (member, archive) => ship(member, archive, log),
  finalPiece: log.stopped && log.batches && ((volumes, previous) => finalPiece(volumes, previous, log.stopped!)),
  checkFollowed: log.stopped && ((volumes, { term }) => volumes.text(log.stopped!.follows, { term })),
  apply: (target) => apply(target, log),
});
