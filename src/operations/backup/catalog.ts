import { parseTime } from '../../base/time.ts';
import { OperationError } from '../base/context.ts';
import { dataFilesOf, describedIn, isReadable, NAME, snapshotsOf, storedName } from './description.ts';
import type { Backup } from './format.ts';
import { pruneLog, type SetOfLog } from './log-pieces.ts';
import { replaces } from './replaces.ts';
import { byAge, hasPassed, newestBefore, retentionOf } from './retention.ts';
import { type BackupStore, DESCRIPTION, isOwnFile } from './stores/store.ts';

/** A backup or a part of one: its subject, date, and what follows the time. */
const ENTRY = /^(.+)-(\d{4})(\d\d)(\d\d)t\d{6}z(\.(?:sts|deploy)\..+)?$/;
/** Files without a description that are this much older than a complete backup belong to none that is still running. */
const ABANDONED_MS = 7 * 24 * 3_600_000;

export interface Listed {
  readonly backup: Backup;
  readonly files: readonly string[];
}

/** The complete backups in a store: of all StatefulSets, or of those with one name. */
export async function backupsIn(store: BackupStore, set?: string): Promise<readonly Listed[]> {
  const found: Listed[] = [];
  for (const [name, files] of await store.list(set ?? '')) {
    const named = NAME.exec(name)?.[1];
    const has = (file: string): boolean => files.includes(file) || files.includes(`${file}.age`);
    if (named === undefined || named !== (set ?? named) || !files.includes(DESCRIPTION) || !has('manifests.yaml'))
      continue;
    const backup = await describedIn(store, name).catch(() => null);
    // A copy under another name belongs to the user.
    if (backup?.metadata.name === name && (backup.spec.method !== undefined || has('data')))
      found.push({ backup, files });
  }
  return found;
}

/**
 * The name of a backup: the one given if it exists, else the newest of the StatefulSet with this name; with a time (RFC 3339, UTC),
 * the newest that holds no later write.
 */
export async function nameOf(store: BackupStore, given: string, moment?: string): Promise<string> {
  if ((await store.list(given)).has(given)) {
    if (moment === undefined) return given;
    if (newestBefore([await describedIn(store, given)], moment) !== undefined) return given;
    throw new OperationError(
      `${store.address(given)} has data from after ${moment}. Omit the time from its name, or omit --at.`,
    );
  }
  const backups = byAge((await backupsIn(store, given)).map(({ backup }) => backup));
  const namespaces = [...new Set(backups.map(({ metadata }) => metadata.namespace))];
  if (namespaces.length > 1)
    throw new OperationError(
      `${store.address('')} has backups of ${namespaces.map((namespace) => `${namespace}/${given}`).join(' and ')}: name one, such as ${store.address(backups[0]!.metadata.name)}`,
    );
  if (new Set(backups.map(({ spec }) => spec.method === 'application')).size > 1)
    throw new OperationError(
      `${store.address('')} has backups of both an application and a workload named ${given}: name one, such as ${store.address(backups[0]!.metadata.name)}`,
    );
  const [newest] = backups;
  if (moment === undefined || newest === undefined) return newest?.metadata.name ?? given;
  const found = newestBefore(backups, moment);
  if (found !== undefined) return found.metadata.name;
  const { metadata, status } = backups.at(-1)!;
  throw new OperationError(
    `${store.address('')} has no backup of ${given} from before ${moment}: the oldest is ${metadata.name}, with data until ${status.endedAt ?? status.holdsUntil}.`,
  );
}

/** The backups of one StatefulSet, not of another with its name; the newest first. */
export async function backupsOfSet(store: BackupStore, { statefulSet, uid }: SetOfLog): Promise<readonly Backup[]> {
  const all = (await backupsIn(store, statefulSet)).map(({ backup }) => backup);
  return byAge(all.filter(({ spec }) => spec.uid === uid));
}

/** Whether all its files still exist with the size that was written. Only a test reads them again. */
export async function hasItsSize(store: BackupStore, backup: Backup): Promise<boolean> {
  for (const { file, bytes } of dataFilesOf(backup))
    if ((await store.sizeOf(backup.metadata.name, storedName(backup, file)).catch(() => null)) !== bytes) return false;
  for (const snapshot of snapshotsOf(backup)) if (!(await store.repository?.has(snapshot))) return false;
  for (const { name } of backup.status.parts ?? []) {
    const part = await describedIn(store, name).catch(() => null);
    if (part === null || !(await hasItsSize(store, part))) return false;
  }
  return true;
}

/** Deletes the parts of an application's backup. */
export async function removeParts(store: BackupStore, name: string): Promise<void> {
  for (const [part, files] of await store.list(`${name}.`))
    if (ENTRY.test(part) && files.every(isOwnFile)) await store.remove(part, files);
}

/** Deletes what killed backups have left. Returns whether there was any. */
async function removeAbandoned(store: BackupStore, { spec, status }: Backup): Promise<boolean> {
  const entries = await store.list(spec.statefulSet);
  const abandoned = [...entries].filter(([name, files]) => {
    const [, subject, year, month, day, part = ''] = ENTRY.exec(name) ?? [];
    const isOld = parseTime(`${year}-${month}-${day}T23:59:59Z`) < parseTime(status.holdsUntil) - ABANDONED_MS;
    const isComplete = entries.get(name.slice(0, name.length - part.length))?.includes(DESCRIPTION);
    // Other stores clean up by themselves, and their unfinished backups may be a user's.
    const isOurs = part !== '' || store.repository !== undefined;
    return subject === spec.statefulSet && isOld && !isComplete && isOurs && files.every(isOwnFile);
  });
  for (const [name, files] of abandoned) await store.remove(name, files);
  return abandoned.length > 0;
}

export interface Pruned {
  readonly deleted: readonly string[];
  /** Outdated, but kept because they hold files that Perdure did not write. */
  readonly left: readonly string[];
  /** Old, but kept because they have data that the newer backups lack. */
  readonly unreplaced: readonly string[];
  readonly deletedLogPieces: number;
}

/** The backup of each workload that it has; null if one cannot be read. */
async function workloadsIn(store: BackupStore, backup: Backup): Promise<readonly Backup[] | null> {
  const { parts } = backup.status;
  return parts === undefined
    ? [backup]
    : Promise.all(parts.map(({ name }) => describedIn(store, name))).catch(() => null);
}

/** Deletes the outdated backups of the workload that this backup is of. Those that a restore to `since` or later needs stay. */
export async function prune(
  store: BackupStore,
  newest: Backup,
  keep: number,
  since = Number.POSITIVE_INFINITY,
): Promise<Pruned> {
  const { metadata, spec } = newest;
  const same = (await backupsIn(store, spec.statefulSet)).filter(
    ({ backup }) =>
      backup.spec.uid === spec.uid && backup.metadata.namespace === metadata.namespace && isReadable(backup),
  );
  const backups = same.map(({ backup }) => backup);
  const good = new Set<Backup>();
  const workloads = new Map<Backup, readonly Backup[] | null>();
  for (const backup of backups) {
    workloads.set(backup, await workloadsIn(store, backup));
    if (hasPassed(backup) && (await hasItsSize(store, backup))) good.add(backup);
  }
  const fates = retentionOf(backups, {
    taken: newest,
    keep,
    since,
    isGood: (backup) => good.has(backup),
    replaces(newer, older) {
      const parts = workloads.get(older) ?? null;
      return parts !== null && replaces(workloads.get(newer) ?? [], parts);
    },
  });
  const [deleted, left]: [string[], string[]] = [[], []];
  for (const { backup, files } of same) {
    if (fates.get(backup) !== 'outdated') continue;
    const { name } = backup.metadata;
    const isOwn = files.every(isOwnFile);
    if (isOwn) await store.remove(name, files);
    if (isOwn && backup.status.parts !== undefined) await removeParts(store, name);
    (isOwn ? deleted : left).push(store.address(name));
  }
  const unreplaced = backups.filter((backup) => fates.get(backup) === 'unreplaced');
  // An old backup holds back no log of the current database, which would grow without limit.
  const needLog = [
    ...backups.filter((backup) => fates.get(backup) === 'recent'),
    ...unreplaced.filter(({ status }) => status.log?.database !== newest.status.log?.database),
  ];
  const deletedLogPieces = await pruneLog(store, spec, needLog);
  if ((await removeAbandoned(store, newest)) || deleted.length + deletedLogPieces > 0) await store.repository?.prune();
  return { deleted, left, unreplaced: unreplaced.map((each) => store.address(each.metadata.name)), deletedLogPieces };
}
