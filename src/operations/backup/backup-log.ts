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
import type { StatefulSet } from '../base/observed.ts';
import { lastingUid } from '../base/set-identity.ts';
import { PROMOTED_ANNOTATION } from '../base/standby.ts';
import { accepting } from '../custody/risks.ts';
import { adviceForLiveCopy } from '../databases/backup-methods.ts';
import { LogUnavailable, NeedsBackup, RESTART } from '../databases/log/method.ts';
import { isAfter, startOf } from '../databases/log/span.ts';
import { withServer } from '../workload/identify.ts';
import { OtherTopology } from '../workload/leader.ts';
import { decrypt, WrongKey } from './age/decrypt.ts';
import { readKeys } from './age/keys.ts';
import type { BackupResult } from './backup.ts';
import { backupsOfSet } from './catalog.ts';
import { describedIn } from './description.ts';
import { readText } from './documents.ts';
import type { Backup } from './format.ts';
import { hasKeys } from './history/keys.ts';
import { manifestsOfPiece } from './history/manifests.ts';
import { beginMeasuring, isSmall, type Measure, type MeasureOptions, POSTPONED } from './history/measure.ts';
import { addMeasurement, withMeasurement } from './history/measurement-file.ts';
import { checkNotReplaced } from './history/takeovers.ts';
import { completePieces, piecesOfLog, type SetOfLog } from './log-pieces.ts';
import type { Shipped } from './log-reach.ts';
import { checkReach } from './log-reach.ts';
import { logSourceOf } from './log-source.ts';
import { recall } from './log-summary/recall.ts';
import { SummarySlots } from './log-summary/slots.ts';
import { recipientsOf } from './old-formats.ts';
import { saveInterruption, savePiece } from './save-piece.ts';
import { openDestination, openSource, readWorkload, type SourceOptions } from './source.ts';
import { settingsForStandby } from './standby/settings.ts';
import { cloudOf } from './stores/clouds.ts';
import type { BackupStore } from './stores/store.ts';
import type { Destination } from './write.ts';

export interface LogOptions extends TransferOptions, SourceOptions, MeasureOptions {}

/**
 * Archives the leader's log for point-in-time recovery. The copy starts where the last call ended. If that is not
 * possible, it starts at the newest backup.
 * @throws OperationError
 */
export async function backupLog(options: LogOptions, given: OperationContext): Promise<BackupResult> {
  const context = accepting(lending(contextOf(given, options)), options);
  const log = `the log of ${options.namespace}/${options.name}`;
  const check: CheckReach = (shipped) =>
    checkReach(context, shipped).catch(failedTo(context, `${log} is saved, but cannot be relied on`));
  const piece = await saveLog(context, options).catch(failedTo(context, `${log} was not saved`));
  const { saved, windows } = await checkAndMeasure(context, options, piece, check);
  return {
    path: piece.store.address(saved.metadata.name),
    ...saved,
    ...(windows && { windows }),
    ...transfersOf(context),
    warnings: context.warnings,
  };
}

type Windows = Awaited<ReturnType<typeof checkReach>>;
type CheckReach = (shipped: Shipped) => Promise<Windows>;

interface SavedPiece extends Shipped {
  readonly destination: Destination;
  readonly measure: Measure | typeof POSTPONED | undefined;
}

/** Finishes a run whose piece is stored. Only then is the source measured, so that a stall or a kill costs no log. */
export async function checkAndMeasure(
  context: Context,
  options: LogOptions,
  piece: SavedPiece,
  check: CheckReach,
): Promise<{ readonly saved: Backup; readonly windows: Windows }> {
  let windows = await check(piece);
  const unmeasured = ({ message }: Error): undefined => {
    context.signal.throwIfAborted();
    context.warn('fallback', `the log is saved without its measurement, so a test cannot verify it: ${message}`);
  };
  if (piece.measure === POSTPONED) {
    const next = await saveLog(context, options, true).catch(unmeasured);
    return next === undefined ? { saved: piece.saved, windows } : checkAndMeasure(context, options, next, check);
  }
  const measurement = await piece.measure?.();
  if (measurement === undefined) return { saved: piece.saved, windows };
  let last: SavedPiece | undefined = piece;
  if (measurement.marker !== undefined) {
    // The log must reach the place of the measurement.
    last = await saveLog(context, { ...options, measure: false }).catch(unmeasured);
    if (last === undefined) return { saved: piece.saved, windows };
    windows = await check(last);
  }
  const measured = await addMeasurement(last.destination, last.saved, measurement).catch(unmeasured);
  return { saved: measured ?? last.saved, windows };
}

const cannotArchive = (profile: string): Error =>
  new OperationError(`profile ${profile} cannot archive the log. Omit --log.`);

/** A shorter log in a directory is listed in a moment, which also checks all of its pieces. */
const SUMMARIZED_FROM_PIECES = 500;

/** restic lists all snapshots for any request, so a summary would save nothing there. */
const wantsSummary = (store: BackupStore, pieces: number): boolean =>
  store.repository === undefined && (cloudOf(store.address('')) !== undefined || pieces >= SUMMARIZED_FROM_PIECES);

/** @throws NeedsBackup if a piece could not be restored with its base, and the windows would not show that */
async function checkKeysOfBase(
  { warn }: Context,
  store: BackupStore,
  base: Backup,
  keyFile: string | undefined,
): Promise<void> {
  const { name } = base.metadata;
  const { encryption } = base.spec;
  if ((encryption === undefined) !== (keyFile === undefined))
    throw new NeedsBackup(
      `${name} is ${keyFile === undefined ? '' : 'not '}encrypted. Use --key-file for both, or for neither.`,
    );
  if (keyFile === undefined) return;
  const { recipients, identities } = readKeys(keyFile);
  const areKeysKnown = recipientsOf(base) !== 'unknown';
  if (areKeysKnown && !hasKeys(base, recipients))
    warn('next-step', `the keys have changed since ${name}. Keep the former ones, and take a backup`);
  if (areKeysKnown || identities.length === 0) return;
  await readText(decrypt(store.read(name, 'manifests.yaml.age'), identities)).catch((error: unknown) => {
    throw error instanceof WrongKey ? new NeedsBackup(`${name} was encrypted for another key. ${RESTART}.`) : error;
  });
}

/** Until a promoted standby has a backup, the piece with which it has opened its log takes the place of one. */
async function openingOf(store: BackupStore, set: SetOfLog, { metadata }: StatefulSet): Promise<readonly Backup[]> {
  if (metadata.annotations?.[PROMOTED_ANNOTATION] !== set.uid) return [];
  const [first] = await completePieces(store, set);
  const piece = first && (await describedIn(store, first.name));
  return piece?.status.opensLog ? [piece] : [];
}

/** Saves one piece. Pass the result to `checkAndMeasure`. `isLogStored`: this run has already saved one. */
export async function saveLog(context: Context, options: LogOptions, isLogStored = false): Promise<SavedPiece> {
  const destination = await openDestination(options);
  const workload = await withServer(context, await readWorkload(context, options));
  const source = await openSource(context, workload).catch((error: unknown) => {
    throw error instanceof OtherTopology ? cannotArchive(error.profile.name) : error;
  });
  const { store, recipients } = destination;
  const { profile, commands } = source;
  const { log } = commands;
  if (log === undefined) throw cannotArchive(profile.name);
  const set = { statefulSet: options.name, uid: lastingUid(source.set) };
  const readAt = context.clock.monotonic();
  await checkNotReplaced(store, set);
  const slots = await SummarySlots.of(store, set, context.random);
  // Whatever keeps the summary from being used is met again when the store itself is read.
  const recalled = await recall(store, set, slots, context.clock.now()).catch(() => undefined);
  if (slots.isInUse) await slots.open();
  const all = recalled?.backups ?? (await backupsOfSet(store, set));
  // A newer copy of the volumes must not end the log of the database's own backup.
  const own = all.filter(({ spec }) => spec.method === undefined);
  const backups = own.length > 0 ? own : [...(await openingOf(store, set, source.set)), ...all];
  const interrupted = async (error: unknown): Promise<never> => {
    const logged = backups.find(({ status }) => status.log !== undefined);
    if (error instanceof LogUnavailable && logged && (logged.spec.encryption === undefined) === (recipients === null))
      await saveInterruption(context, destination, source, logged).catch(({ message }: Error) =>
        context.warn(
          'unfinished',
          `the gap could not be recorded (${message}). Take a backup as soon as the log is usable again`,
        ),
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
  await checkKeysOfBase(context, store, backup, options.keyFile);
  // List the archived pieces before asking the database where its log ends. In the opposite order, a concurrent run
  // could save a piece in between, and the archive would seem to be ahead of the database.
  const pieces = recalled?.pieces ?? (await piecesOfLog(store, backup));
  const hasBackup = !backup.status.opensLog;
  if (hasBackup && wantsSummary(store, pieces.length)) await slots.open();
  const last = pieces.at(-1);
  const previous =
    recalled?.previous ??
    (last &&
      (await describedIn(store, last.name).catch((error: unknown) => {
        // The last piece is not needed if the log can continue from a backup that is newer.
        if (log.needsLastPiece && last.to >= span.from) throw error;
        return undefined;
      })));
  const bases = backups.filter(({ status }) => status.log?.database === span.database);
  const firstBase = bases.find(({ status }) => last && isAfter(last, startOf(status.log!))) ?? backup;
  const archive = {
    destination,
    source,
    set,
    readAt,
    base,
    span,
    backups,
    pieces,
    previous,
    firstBase,
    present: await manifestsOfPiece(context, source, backup, destination),
    settings: await settingsForStandby(context, destination, source),
  };
  // The piece that this run has stored has no measurement, because that was postponed.
  const isPostponed = isLogStored && options.measure === undefined;
  const isCheap =
    isPostponed ||
    (hasBackup && options.measure !== false && isSmall(backup, previous && (await withMeasurement(store, previous))));
  const measure = await beginMeasuring(context, source, options, { isCheap, isLogStored });
  const saved = await savePiece(context, archive, log).catch(interrupted);
  return { store, saved, firstBase, backups: bases, slots, recalled, destination, measure };
}
