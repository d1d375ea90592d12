import type { Context } from '../../base/context.ts';
import { adviceAfterLoss, storeAsOf } from '../as-of.ts';
import { readBackups } from '../catalog.ts';
import { hasSameSource, historyIdOf, RECENT_PIECES, readReaches } from '../history/histories.ts';
import { clusterOf } from '../history/lineage.ts';
import { Histories } from '../history/rivals.ts';
import { takeoversIn } from '../history/takeovers.ts';
import { isLater } from '../history/windows.ts';
import { lostEndOf } from '../log-summary/recall.ts';
import { nameOf, type SourceChoice } from '../select.ts';
import { NotABackup, openBackup, type StoredBackup } from '../stored.ts';
import { type BackupStore, storeOf } from '../stores/index.ts';
import { whyMayFollowLoss } from './after-loss.ts';
import { momentOf } from './moment.ts';

export interface BackupChoice extends SourceChoice {
  /**
   * The backup to restore: either its path, or its name in a custom store. A full backup name includes a timestamp. If
   * the timestamp is omitted, the workload's newest backup is used, along with the transaction log archived since then.
   */
  readonly backup: string | { readonly store: BackupStore; readonly name: string };
  /** A time with its time zone. Writes after this time are not restored. */
  readonly at?: string | undefined;
  /** A time with its time zone. A versioned bucket is read as it was then, such as before its objects were deleted. */
  readonly asOf?: string | undefined;
  readonly keyFile?: string | undefined;
  /** The full name that a plan has chosen for `backup`, so that a newer backup does not replace it. */
  readonly chosen?: string | undefined;
}

export interface FoundBackup {
  readonly stored: StoredBackup;
  /** The user named one specific backup, including its timestamp. */
  readonly isNamed: boolean;
  readonly at: string | undefined;
}

/** Chooses the backup, which needs no key. */
export async function locateBackup({ backup, at: time, asOf, chosen, ...source }: BackupChoice, context?: Context) {
  const at = time === undefined ? undefined : momentOf(time);
  const { store: present, name: given } = typeof backup === 'string' ? await storeOf(backup) : backup;
  const store = storeAsOf(present, asOf);
  // The backup's namespace may have been deleted.
  const cluster =
    context && (async (namespace: string) => (await clusterOf(context, namespace)) ?? clusterOf(context, 'default'));
  const name = chosen ?? (await nameOf(store, given, at, source, cluster));
  return { store, name, isNamed: name === given, at };
}

export async function findBackup(choice: BackupChoice, context?: Context): Promise<FoundBackup> {
  const { store, name, ...found } = await locateBackup(choice, context);
  const stored = await openBackup(store, name, choice.keyFile).catch(async (error: Error) => {
    const advice = error instanceof NotABackup && (await adviceAfterLoss(store, name));
    throw advice ? new NotABackup(`${error.message}\n${advice}`) : error;
  });
  return { stored, ...found };
}

export interface Doubts {
  /** Why the store had later data than the restore would return. */
  readonly shortfalls: readonly string[];
  /** Other backups with the same name. */
  readonly alternatives: readonly string[];
  /** Why the backup may have been taken after the loss that the user wants to undo. */
  readonly loss: string | undefined;
}

/** Reasons why the user may have meant another backup than the one that was chosen for them. */
export async function doubtsAbout(
  { stored: { store, backup }, at }: FoundBackup,
  { sourceNamespace, history }: SourceChoice,
  reach: string,
): Promise<Doubts> {
  const { metadata, spec } = backup;
  const listing = await store.list(spec.statefulSet);
  const { found: all, incomplete } = await readBackups(store, listing, spec.statefulSet);
  // Names end with their time.
  const later = new Map([...listing].filter(([name]) => name > metadata.name));
  const { errors } = await readBackups(store, later, spec.statefulSet);
  const other = all.map((each) => each.backup.metadata.namespace).find((each) => each !== metadata.namespace);
  const namesakes = all.map((each) => each.backup).filter((each) => hasSameSource(each, backup));
  const hasSeveral = namesakes.some((each) => each.spec.uid !== spec.uid);
  const reaches = hasSeveral ? await readReaches(store, namesakes, RECENT_PIECES) : [];
  const histories = new Histories(namesakes, reaches, await takeoversIn(store, spec.statefulSet), at);
  const own = histories.having((each) => each.metadata.name === metadata.name);
  const rival = own && histories.rivalsOf(own)[0]?.[0];
  const takeover = own && histories.replacementOf(own);
  const replacement =
    takeover && `another database replaced this one at ${takeover.time}, and its writes are not restored`;
  const damaged = incomplete.find(
    (each) =>
      hasSameSource(each, backup) && isLater(each.status.holdsUntil, reach) && !isLater(each.status.holdsUntil, at),
  );
  const verified = own?.find(({ status }) => status.verifiedAt !== undefined && status.testFailedAt === undefined);
  // A summary that cannot be read must not hold up a restore.
  const lostEnd = at === undefined && (await lostEndOf(store, backup).catch(() => undefined));
  const shortfalls = [
    errors.length > 0 && `a backup was passed over, and may be newer: ${errors.at(-1)}`,
    lostEnd &&
      `the log was shipped until ${lostEnd}, but its end has been deleted from the store. In a versioned bucket, try --as-of`,
    backup.status.testFailedAt &&
      verified &&
      `the last backup that passed a test is ${verified.metadata.name}. To restore that one, name it`,
    damaged && `the newer backup ${damaged.metadata.name} has lost some of its files, and cannot be used`,
    history === undefined && replacement,
  ];
  const alternatives = [
    history !== undefined && replacement,
    rival &&
      history === undefined &&
      `another workload, probably in another cluster, has backups under this name too, such as ${rival.metadata.name}. For those, pass --history ${historyIdOf(rival)}`,
    other &&
      sourceNamespace === undefined &&
      `this is the backup of ${metadata.namespace}/${spec.statefulSet}. For that of its namesake, pass --source-namespace ${other}`,
  ];
  return {
    shortfalls: shortfalls.flatMap((each) => each || []),
    alternatives: alternatives.flatMap((each) => each || []),
    loss: at === undefined ? whyMayFollowLoss(backup, all) : undefined,
  };
}
