// Copies the next piece of a database's log into the store.

import { Readable } from 'node:stream';
import type { Context } from '../base/context.ts';
import type { CopiedLog, LogMethod, Origin, Piece, StoredEnd } from '../databases/log/method.ts';
import { continues, cursorSpan, type LogSpan } from '../databases/log/span.ts';
import { describedIn, driverFile } from './description.ts';
import { type Backup, locationsIn, type StoredFile } from './format.ts';
import { hasKeys } from './history/keys.ts';
import { chainAfter } from './history/links.ts';
import type { manifestsOfPiece } from './history/manifests.ts';
import { unreplayableFrom } from './history/windows.ts';
import { endsOf, spansIn } from './log-base.ts';
import { pieceName, piecesOfLog, type SetOfLog } from './log-pieces.ts';
import { logSourceOf } from './log-source.ts';
import { describe, type Source } from './source.ts';
import { type Destination, streamSource, writeBackup } from './write.ts';

interface Archive {
  readonly destination: Destination;
  readonly source: Source;
  readonly set: SetOfLog;
  /** When the reading of the store began, by the monotonic clock. */
  readonly readAt: number;
  /** The name of the newest backup. */
  readonly base: string;
  /** The range of the log that the newest backup covers. */
  readonly span: LogSpan;
  /** Newest first. */
  readonly backups: readonly Backup[];
  readonly pieces: readonly StoredEnd[];
  /** The description of the last piece, if it could be read. */
  readonly previous: Backup | undefined;
  /** The backup that a replay of the piece's beginning starts from. */
  readonly firstBase: Backup;
  readonly present: Awaited<ReturnType<typeof manifestsOfPiece>>;
  readonly settings: string | undefined;
}

const MAX_REASONS = 10;

type Copied = CopiedLog & Omit<StoredFile, 'file'> & Pick<Backup['status'], 'settings'>;

async function described(archive: Archive, name: string, { reasons, reasonsSinceBase, ...copied }: Copied) {
  const { source, span, previous, present } = archive;
  const { manifests, ...sizes } = present;
  const { log } = copied;
  const isInBase = reasons.length > 0 && log.from < span.from && (await reasonsSinceBase()).length === 0;
  const unreplayable = { reasons: reasons.slice(0, MAX_REASONS), before: isInBase ? span.from : log.to };
  const isContinued = previous?.status.log !== undefined && continues(previous.status.log, log);
  const isUnbroken = isContinued && reasons.length === 0 && hasKeys(previous, archive.destination.recipients);
  const status = {
    holdsUntil: log.time,
    position: log.cursors === undefined ? log.to : null,
    ...copied,
    ...sizes,
    chain: chainAfter(isUnbroken ? previous.status.chain : undefined, name),
    ...(reasons.length > 0 && { unreplayable }),
  };
  return { backup: describe(name, source, status), manifests };
}

function writePiece(context: Context, archive: Archive, { span, content, finish }: Piece): Promise<Backup> {
  const { member } = archive.source;
  const name = pieceName(archive.set, span, context.random);
  context.report({ kind: 'step', step: 'copy', description: `copy the log from ${member.name}` });
  return writeBackup(context, archive.destination, name, async (write) => {
    const { file: _, ...written } = await write(
      'data',
      'command' in content ? { member, ...content } : streamSource(content),
    );
    const text = archive.settings === undefined ? undefined : Readable.from([Buffer.from(archive.settings)]);
    const settings = text && { settings: await write(driverFile('settings'), streamSource(text)) };
    return described(archive, name, { ...(await finish()), ...written, ...settings });
  });
}

const originOf = (base: Backup, { status }: Backup = base): Origin => ({
  since: status.holdsUntil,
  locations: locationsIn(base),
});

export function savePiece(context: Context, archive: Archive, log: LogMethod): Promise<Backup> {
  const { destination, source, base, span, backups, pieces, previous, firstBase } = archive;
  return log.ship(logSourceOf(source.member), {
    base,
    span,
    backups: endsOf(backups),
    pieces,
    previous: previous?.status.log,
    origins: { piece: originOf(firstBase, previous), base: originOf(backups[0]!) },
    unit: source.profile.unit,
    readSpan: async (name) =>
      [previous, ...backups].find((each) => each?.metadata.name === name)?.status.log ??
      spansIn(destination.store)(name),
    ageMs: () => context.clock.monotonic() - archive.readAt,
    note: context.note,
    warn: context.warn,
    write: (piece) => writePiece(context, archive, piece),
  });
}

/**
 * Ends the stored log with an empty piece that cannot be replayed. Writes that the server does not log leave no trace, so
 * its log would otherwise seem to continue once it is turned on again.
 */
export async function saveInterruption(context: Context, destination: Destination, source: Source, base: Backup) {
  const { store } = destination;
  const span = base.status.log!;
  const last = (await piecesOfLog(store, base)).at(-1);
  const previous = last && (await describedIn(store, last.name)).status;
  if (previous && unreplayableFrom(base, previous).length > 0) return;
  const { to: position = span.from, cursors } = previous?.log ?? {};
  const cursor = cursors?.to ?? span.cursors!.from;
  const log = cursorSpan({ position, cursor }, { ...(previous?.log ?? span), cursor }, span.to);
  const name = pieceName(base.spec, log, context.random);
  const unreplayable = { reasons: ['the server kept no usable log for a while'], before: log.to };
  // It is always compressed, because restic cannot store an empty file.
  await writeBackup(context, { ...destination, compression: 'gzip' }, name, async (write) => {
    const { file: _, ...written } = await write('data', streamSource(Readable.from([])));
    const status = { holdsUntil: log.time, position: null, log, unreplayable, ...written };
    return { backup: describe(name, source, status), manifests: [] };
  });
}
