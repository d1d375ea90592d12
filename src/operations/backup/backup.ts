import { basename } from 'node:path';
import { nameSuffix } from '../../base/random.ts';
import { parseTime, rfc3339 } from '../../base/time.ts';
import type { RecoveryWindow } from '../base/backup-schedule.ts';
import {
  type Context,
  contextOf,
  failedTo,
  lending,
  type OperationContext,
  OperationError,
  pause,
  type TransferPath,
  transfersOf,
} from '../base/context.ts';
import { lastingUid } from '../base/set-identity.ts';
import { counted } from '../base/text.ts';
import { accepting } from '../custody/risks.ts';
import { unfinishedWork } from '../custody/unfinished.ts';
import { unlessDenied } from './access.ts';
import { backupsIn } from './catalog.ts';
import { nameAt, RANDOM_LENGTH } from './description.ts';
import type { Backup } from './format.ts';
import { namesakesOf } from './history/histories.ts';
import { clusterOf } from './history/lineage.ts';
import { readHistories } from './history/rivals.ts';
import { recordSuccession } from './history/successors.ts';
import { checkNotReplaced, takeOver } from './history/takeovers.ts';
import { renewSummary } from './log-summary/survey.ts';
import { Records } from './records.ts';
import type { Candidate, RetentionRules } from './retention/decide.ts';
import { candidateOf, clusterTimeOf } from './retention/facts.ts';
import { retentionWarnings } from './retention/messages.ts';
import { owned, ownedBy, ownershipOf } from './retention/owner.ts';
import { type Pruned, prune } from './retention/prune.ts';
import { byAge, hasPassed, isFromFuture } from './retention.ts';
import type { SaveOptions, SaveOrder } from './save.ts';
import { saveWorkload } from './save-workload.ts';
import { type DestinationOptions, openDestination, readWorkload, type SourceOptions } from './source.ts';
import { type BackupStore, isStoreFull } from './stores/store.ts';

interface RetentionOptions extends RetentionRules {
  /**
   * A time in RFC 3339. If the store has a good backup from that time or later, that backup is returned and no new
   * backup is taken.
   */
  readonly unlessSince?: string | undefined;
  /** Takes no backup. Retention counts from the newest good one, which is returned. */
  readonly pruneOnly?: boolean | undefined;
  /** The backup's owner. Retention and `unlessSince` count only that owner's backups. Default: `command-line`. */
  readonly owner?: string | undefined;
}

export interface BackupOptions extends SourceOptions, SaveOptions, RetentionOptions {
  /**
   * Once the backup is stored, makes this workload the only writer of its history. Those that it was restored from, and
   * those that were restored from it, can then no longer back up to this store.
   */
  readonly takeOver?: boolean | undefined;
}

export interface BackupResult extends Backup, Partial<Pruned> {
  /** The backup's address, to pass to `restore`. */
  readonly path: string;
  /** An existing backup was returned instead of a new one: see `unlessSince` and `pruneOnly`. */
  readonly existed?: true;
  readonly warnings: readonly string[];
  readonly transfers?: readonly TransferPath[];
  /** The times that the history can recover, if the run has computed them. */
  readonly windows?: readonly RecoveryWindow[];
}

/**
 * Copies a workload's data and manifests into a store. A database is copied from its leader. Any other workload is
 * copied claim by claim. A failed or cancelled backup leaves nothing in the store.
 * @example await backup({ namespace: 'shop', name: 'db', store: 's3://backups/shop', keep: 14 }, { client });
 * @throws OperationError
 */
export function backup(options: BackupOptions, given: OperationContext): Promise<BackupResult> {
  const context = accepting(lending(contextOf(given, options)), options);
  return takeBackup(context, options, () => findWorkload(context, options));
}

export async function findWorkload(context: Context, options: SourceOptions): Promise<Subject> {
  const workload = await readWorkload(context, options);
  const uid = lastingUid(workload.set);
  const save = async (order: SaveOrder): Promise<Backup> => {
    const unfinished = await unfinishedWork(context, options.namespace, options.name, { unlessRunning: true });
    if (unfinished !== undefined)
      context.harm('wrong-result', `this backup may not have the data that you expect: ${unfinished}`);
    return saveWorkload(context, workload, order, 'backup');
  };
  return { uid, workloadUids: [uid], createdAt: workload.set.metadata.creationTimestamp, save };
}

/** Returns an unused backup name, and the timestamp that the name contains. */
export async function freeName(context: Context, store: BackupStore, subject: string) {
  for (;;) {
    const holdsUntil = rfc3339(context.clock.now());
    const name = nameAt(subject, holdsUntil);
    const taken = await store.list(name).catch(unlessDenied(null));
    const mayCollide = taken === null && (await store.mayReplace?.());
    if (mayCollide) return { name: name + nameSuffix(context.random, RANDOM_LENGTH), holdsUntil };
    if (!taken?.size) return { name, holdsUntil };
    await pause(context, 1000);
  }
}

/** The workload or application that is being backed up. */
export interface Subject {
  readonly uid: string | undefined;
  readonly workloadUids: readonly (string | undefined)[];
  readonly createdAt?: string | undefined;
  save(order: SaveOrder): Promise<Backup>;
}

/**
 * Returns the subject's newest backup that:
 * - has passed its checks and has all its files,
 * - is not dated in the future, and
 * - contains at least one of the subject's current workloads.
 */
export async function newestOf(
  { clock }: Context,
  store: BackupStore,
  { uid, workloadUids }: Subject,
  backups: readonly Backup[],
): Promise<Candidate | undefined> {
  for (const each of byAge(backups)) {
    if (each.spec.uid !== uid || !hasPassed(each) || parseTime(each.status.holdsUntil) > clock.now()) continue;
    const candidate = await candidateOf(store, each);
    if (candidate.isWhole && candidate.workloads?.some(({ spec }) => workloadUids.includes(spec.uid))) return candidate;
  }
  return undefined;
}

/**
 * The retention rules that the options ask for, or undefined if all backups are kept.
 * @throws OperationError if an option is invalid
 */
export function rulesOf(options: RetentionOptions): RetentionRules | undefined {
  const { keep, keepForMs, keepSince, keepUnowned, unlessSince } = options;
  if (keep !== undefined && !(Number.isInteger(keep) && keep >= 1))
    throw new OperationError(`keep must be a positive integer, not ${keep}`);
  if (keepForMs !== undefined && !(keepForMs > 0))
    throw new OperationError(`keepForMs must be positive, not ${keepForMs}`);
  for (const time of [keepSince, unlessSince])
    if (time !== undefined && Number.isNaN(parseTime(time)))
      throw new OperationError(`"${time}" is not a time such as 2026-01-15T12:30:00Z`);
  const acceptChanges = (options.acceptChanges ?? []).map((path) => basename(path));
  return (keep ?? keepForMs) === undefined ? undefined : { keep, keepForMs, keepSince, keepUnowned, acceptChanges };
}

type Order = DestinationOptions &
  SaveOptions &
  RetentionOptions &
  Pick<BackupOptions, 'namespace' | 'name' | 'takeOver'>;

/** Applies retention to the backups that `newest` replaces. */
async function applyRetention(
  context: Context,
  store: BackupStore,
  { existed, ...newest }: Backup & Pick<BackupResult, 'existed'>,
  options: Order,
): Promise<Pruned> {
  const { namespace, name } = options;
  const rules = rulesOf(options)!;
  context.report({ kind: 'step', step: 'prune', description: 'delete old backups' });
  const clusterTime = await clusterTimeOf(context);
  if (clusterTime !== undefined && isFromFuture(newest, clusterTime))
    context.warn(
      'next-step',
      `this host's clock is ahead, so retention uses the API server's time, ${rfc3339(clusterTime)}`,
    );
  // An existing backup may be from an earlier release, and record no owner.
  const pruned = await prune(store, owned(newest, ownershipOf(options.owner)), rules, clusterTime, {
    existed: existed === true,
  });
  for (const warning of retentionWarnings(pruned.retention)) context.warn('guarded', warning);
  for (const wanted of rules.acceptChanges ?? [])
    if (!pruned.retention.backups.some((each) => each.name === wanted))
      context.warn('next-step', `--accept-change ${wanted} has no effect: ${namespace}/${name} has no such backup`);
  await new Records(context).deleted(namespace, pruned.deleted);
  return pruned;
}

/** The backups with this name and owner. They are listed only if an option needs them. */
async function ownBackups(context: Context, store: BackupStore, options: Order): Promise<readonly Backup[]> {
  if ((options.unlessSince ?? rulesOf(options)) === undefined) return [];
  const backups = byAge((await backupsIn(store, options.name).catch(unlessDenied([]))).map((each) => each.backup));
  for (const { metadata } of backups.filter((each) => isFromFuture(each, context.clock.now())))
    context.warn(
      'next-step',
      `${store.address(metadata.name)} is dated in the future, so it neither counts nor is deleted. Check the clocks`,
    );
  return backups.filter(ownedBy(options.owner, backups, options.keepUnowned));
}

/** The backup from which retention counts if no new one is taken. @throws OperationError if there is none */
export async function newestOwn(
  context: Context,
  store: BackupStore,
  subject: Subject,
  options: Order,
): Promise<Candidate> {
  const found = await newestOf(context, store, subject, await ownBackups(context, store, options));
  if (found !== undefined) return { ...found, backup: owned(found.backup, ownershipOf(options.owner)) };
  throw new OperationError(`this owner has no good backup of the present ${options.namespace}/${options.name}`);
}

async function takeOverWith({ clock }: Context, store: BackupStore, saved: Backup): Promise<void> {
  const histories = await readHistories(store, await namesakesOf(store, saved));
  await takeOver(store, saved.spec, histories.predecessorsOf(saved), clock.now());
}

/** Names a backup, saves it, records it in the cluster, and applies retention. */
export async function takeBackup(
  context: Context,
  options: Order,
  find: () => Promise<Subject>,
): Promise<BackupResult> {
  const { namespace, name, unlessSince, pruneOnly } = options;
  const hasRules = rulesOf(options) !== undefined;
  if (!hasRules && pruneOnly) throw new OperationError('--prune-only needs --keep or --keep-for');
  if (!hasRules && options.acceptChanges?.length)
    context.warn('next-step', '--accept-change has no effect without --keep or --keep-for');
  const failed = failedTo(context, pruneOnly ? 'nothing was deleted' : `the backup of ${namespace}/${name} failed`);
  const destination = await openDestination(options).catch(failed);
  const { store } = destination;
  let freed: Pruned | undefined;
  const save = async (): Promise<Backup & Pick<BackupResult, 'existed'>> => {
    // Take the timestamp before querying any member, so that the copy includes every write acknowledged by then.
    const named = await freeName(context, store, name);
    const subject = await find();
    const cluster = await clusterOf(context, namespace);
    const place = { namespace, cluster, createdAt: subject.createdAt };
    if (!options.takeOver) await checkNotReplaced(store, { statefulSet: name, uid: subject.uid }, place);
    if (pruneOnly) return { ...(await newestOwn(context, store, subject, options)).backup, existed: true };
    const own = await ownBackups(context, store, options);
    const recent = own.filter(({ status }) => parseTime(status.holdsUntil) >= parseTime(unlessSince));
    const existing = await newestOf(context, store, subject, recent);
    if (existing !== undefined) return { ...existing.backup, existed: true };
    const ownership = { ...ownershipOf(options.owner, hasRules), ...(cluster && { cluster }) };
    try {
      return await subject.save({ destination, options, ownership, ...named });
    } catch (error) {
      const newest = hasRules && !freed && isStoreFull(error) && (await newestOf(context, store, subject, own));
      if (!newest) throw error;
      freed = await applyRetention(context, store, { ...newest.backup, existed: true }, options).catch(
        failedTo(context, `${(error as Error).message}. Retention then failed too`),
      );
      if (freed.deleted.length + freed.deletedLogPieces === 0) throw error;
      context.warn(
        'next-step',
        `the store was full, so retention first deleted ${counted(freed.deleted.length, 'outdated backup')}`,
      );
      return save();
    }
  };
  const saved = await save().catch(failed);
  const path = store.address(saved.metadata.name);
  await new Records(context).saved(saved, path);
  await recordSuccession(context, store, saved).catch(({ message }: Error) =>
    context.warn('next-step', `if this database was migrated, restore it by the name ${name} only: ${message}`),
  );
  if (options.takeOver)
    await takeOverWith(context, store, saved).catch(failedTo(context, `${path} is saved, but has not taken over`));
  const pruned =
    hasRules &&
    (await applyRetention(context, store, saved, options).catch(
      failedTo(context, `${path} is saved, but retention failed`),
    ));
  return {
    path,
    ...saved,
    ...(pruned && {
      ...pruned,
      deleted: [...(freed?.deleted ?? []), ...pruned.deleted],
      deletedLogPieces: (freed?.deletedLogPieces ?? 0) + pruned.deletedLogPieces,
    }),
    ...(await renewSummary(context, store, saved.spec)),
    ...transfersOf(context),
    warnings: context.warnings,
  };
}
