import {
  type Context,
  contextOf,
  failedTo,
  lending,
  type OperationContext,
  OperationError,
  type TransferOptions,
  transfersOf,
} from '../base/context.ts';
import { lastingUid } from '../base/set-identity.ts';
import { listed } from '../base/text.ts';
import { adviceForLiveCopy } from '../databases/backup-methods.ts';
import { LogUnavailable, NeedsBackup, RESTART } from '../databases/log/method.ts';
import { isAfter, startOf } from '../databases/log/span.ts';
import { OtherTopology } from '../workload/leader.ts';
import type { BackupResult } from './backup.ts';
import { backupsOfSet } from './catalog.ts';
import { describedIn } from './description.ts';
import type { Backup } from './format.ts';
import { isUsable, RECENT_PIECES, readReaches } from './history/histories.ts';
import { manifestsOfPiece } from './history/manifests.ts';
import { beginMeasuring, isSmall, type MeasureOptions } from './history/measure.ts';
import { type Reach, unreplayableFrom } from './history/windows.ts';
import { piecesOfLog } from './log-pieces.ts';
import { logSourceOf } from './log-source.ts';
import { Records } from './records.ts';
import { saveInterruption, savePiece } from './save-piece.ts';
import { openDestination, openSource, readWorkload, type Source, type SourceOptions } from './source.ts';
import type { BackupStore } from './stores/store.ts';

export interface LogOptions extends TransferOptions, SourceOptions, MeasureOptions {}

/**
 * Archives the leader's log for point-in-time recovery. The copy starts where the last call ended. If that is not
 * possible, it starts at the newest backup.
 * @throws OperationError
 */
export async function backupLog(options: LogOptions, given: OperationContext): Promise<BackupResult> {
  const context = lending(contextOf(given, options));
  const log = `the log of ${options.namespace}/${options.name}`;
  const shipped = await saveLog(context, options).catch(failedTo(context, `${log} was not saved`));
  const { store, saved } = shipped;
  await checkReach(context, shipped).catch(failedTo(context, `${log} is saved, but cannot be relied on`));
  return { path: store.address(saved.metadata.name), ...saved, ...transfersOf(context), warnings: context.warnings };
}

/** Why the leader's settings keep its log from being shipped, or undefined if they allow it. */
export async function whyLogCannotShip({ member, commands: { log } }: Source): Promise<string | undefined> {
  return log === undefined ? 'its profile has no log' : log.whyUnusable(logSourceOf(member));
}

const cannotArchive = (profile: string): Error =>
  new OperationError(`profile ${profile} cannot archive the log. Omit --log.`);

function whyBroken(store: BackupStore, { base, reason, piece }: Reach): string | undefined {
  if (reason === 'TestFailed') return `its replay onto ${base.metadata.name} failed at ${base.status.logTestFailedAt}`;
  if (piece === undefined || reason === 'Unread') return undefined;
  if (reason === 'Unreplayable' && typeof piece.status !== 'string')
    return `a replay would not give the same data: ${listed(unreplayableFrom(base, piece.status), 3)}`;
  return `the archived log is damaged or has a gap at ${store.address(piece.name)}, so nothing later can be restored`;
}

/** Records how far the log continues the backups. @throws NeedsBackup if the newest usable one does not reach its end */
async function checkReach(context: Context, { store, backups, firstBase }: Awaited<ReturnType<typeof saveLog>>) {
  let usable: Backup | undefined;
  for (const each of backups) usable ??= (await isUsable(store, each)) ? each : undefined;
  if (usable === undefined) throw new NeedsBackup(`its base is damaged, or has failed its test. ${RESTART}.`);
  const bases = backups.slice(0, Math.max(backups.indexOf(usable), backups.indexOf(firstBase)) + 1);
  const reaches = await readReaches(store, bases, RECENT_PIECES);
  for (const { base, until, reason } of reaches)
    if (reason !== 'Unread') await new Records(context).update(base, { logUntil: until });
  const reach = reaches.find(({ base }) => base === usable)!;
  if (reach.reason === 'Unread')
    context.warn('some of the stored log was not read, so it is unknown whether it has a gap');
  const why = whyBroken(store, reach);
  if (why !== undefined) throw new NeedsBackup(`${why}. ${RESTART}.`);
}

/** Saves one piece. `backups` are those of the same database, newest first. */
export async function saveLog(context: Context, options: LogOptions) {
  const destination = await openDestination(options);
  const workload = await readWorkload(context, options);
  const source = await openSource(context, workload).catch((error: unknown) => {
    throw error instanceof OtherTopology ? cannotArchive(error.profile.name) : error;
  });
  const { store, recipients } = destination;
  const { profile, commands } = source;
  const { log } = commands;
  if (log === undefined) throw cannotArchive(profile.name);
  const set = { statefulSet: options.name, uid: lastingUid(source.set) };
  const all = await backupsOfSet(store, set);
  // A newer copy of the volumes must not end the log of the database's own backup.
  const own = all.filter(({ spec }) => spec.method === undefined);
  const backups = own.length > 0 ? own : all;
  const interrupted = async (error: unknown): Promise<never> => {
    const logged = backups.find(({ status }) => status.log !== undefined);
    if (error instanceof LogUnavailable && logged && (logged.spec.encryption === undefined) === (recipients === null))
      await saveInterruption(context, destination, source, logged).catch(({ message }: Error) =>
        context.warn(`the gap could not be recorded (${message}). Take a backup as soon as the log is usable again`),
      );
    throw error;
  };
  const [backup] = backups;
  const span = backup?.status.log;
  if (backup === undefined || span === undefined) {
    const newest = backup && { name: backup.metadata.name, isLive: backup.status.consistency === 'live' };
    await log.explainNoBase?.(logSourceOf(source.member), newest, adviceForLiveCopy(profile)).catch(interrupted);
    throw new NeedsBackup(`${store.address('')} has no base backup of this set. ${RESTART} first.`);
  }
  const { name: base } = backup.metadata;
  if ((backup.spec.encryption === undefined) !== (recipients === null))
    throw new OperationError(
      `${base} is ${recipients === null ? '' : 'not '}encrypted. Use --key-file for both, or for neither.`,
    );
  // List the archived pieces before asking the database where its log ends. In the opposite order, a concurrent run
  // could save a piece in between, and the archive would seem to be ahead of the database.
  const pieces = await piecesOfLog(store, backup);
  const last = pieces.at(-1);
  const previous =
    last &&
    (await describedIn(store, last.name).catch((error: unknown) => {
      // The last piece is not needed if the log can continue from a backup that is newer.
      if (log.needsLastPiece && last.to >= span.from) throw error;
      return undefined;
    }));
  const bases = backups.filter(({ status }) => status.log?.database === span.database);
  const firstBase = bases.find(({ status }) => last && isAfter(last, startOf(status.log!))) ?? backup;
  const archive = {
    destination,
    source,
    set,
    base,
    span,
    backups,
    pieces,
    previous,
    firstBase,
    present: await manifestsOfPiece(context, source, backup),
    finishMeasuring: await beginMeasuring(context, source, options, isSmall(backup, previous)),
  };
  const saved = await savePiece(context, archive, log).catch(interrupted);
  return { store, saved, firstBase, backups: bases };
}
