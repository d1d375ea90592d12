import { dataFilesOf, describedIn, ENTRY, NAME, snapshotsOf, storedName } from './description.ts';
import type { Backup } from './format.ts';
import type { SetOfLog } from './log-pieces.ts';
import { byAge } from './retention.ts';
import { type BackupStore, DESCRIPTION, isOwnFile, type Listing } from './stores/store.ts';

export interface Listed {
  readonly backup: Backup;
  readonly files: readonly string[];
}

const adviceFor = (error: string): string =>
  /BlobArchived|InvalidObjectState/.test(error)
    ? `Fetch its ${DESCRIPTION} from the archive tier, and keep those files out of your lifecycle rules`
    : 'If that lasts, repair or delete it';

/** Lists the complete backups in a store. With `set`, lists only the backups of StatefulSets with that name. */
export async function backupsIn(store: BackupStore, set?: string): Promise<readonly Listed[]> {
  return (await readBackups(store, await store.list(set ?? ''), set)).found;
}

/**
 * Reads the complete backups in a store's listing. Also returns those that have lost their data or manifests, and an
 * error for each unreadable `backup.yaml`.
 */
export async function readBackups(store: BackupStore, listing: Listing, set: string | undefined) {
  const found: Listed[] = [];
  const incomplete: Backup[] = [];
  const errors: string[] = [];
  for (const [name, files] of listing) {
    const named = NAME.exec(name)?.[1];
    const has = (file: string): boolean => files.includes(file) || files.includes(`${file}.age`);
    if (named === undefined || named !== (set ?? named) || !files.includes(DESCRIPTION)) continue;
    const backup = await describedIn(store, name).catch(({ message }: Error) => {
      // Without manifests either, the entry may be none of Perdure's.
      if (has('manifests.yaml'))
        errors.push(`${store.address(name)} cannot be read (${message}). ${adviceFor(message)}`);
    });
    // Skip an entry whose name differs from the name in its description. Such an entry is a copy that the user made.
    if (backup?.metadata.name !== name) continue;
    if (has('manifests.yaml') && (backup.spec.method !== undefined || has('data'))) found.push({ backup, files });
    else incomplete.push(backup);
  }
  return { found, incomplete, errors };
}

/** The backups of one StatefulSet, newest first. Backups of other sets with the same name are excluded. */
export async function backupsOfSet(store: BackupStore, { statefulSet, uid }: SetOfLog): Promise<readonly Backup[]> {
  const all = (await backupsIn(store, statefulSet)).map(({ backup }) => backup);
  return byAge(all.filter(({ spec }) => spec.uid === uid));
}

const allParts = ({ status: { parts = [], sharedClaims = [] } }: Backup) => [...parts, ...sharedClaims];

/**
 * Whether all of a backup's files still have their recorded size. Their content is not checked; a restore test does
 * that.
 */
export async function hasItsSize(store: BackupStore, backup: Backup): Promise<boolean> {
  for (const { file, bytes } of dataFilesOf(backup))
    if ((await store.sizeOf(backup.metadata.name, storedName(backup, file)).catch(() => null)) !== bytes) return false;
  for (const snapshot of snapshotsOf(backup)) if (!(await store.repository?.has(snapshot))) return false;
  for (const { name } of allParts(backup)) {
    const part = await describedIn(store, name).catch(() => null);
    if (part === null || !(await hasItsSize(store, part))) return false;
  }
  return true;
}

/** Whether a backup's largest file is in an archive tier. Lifecycle rules may leave small files where they are. */
export async function isArchived(store: BackupStore, backup: Backup): Promise<boolean> {
  if (store.isArchived === undefined) return false;
  for (const each of (await workloadsIn(store, backup)) ?? []) {
    const [largest] = dataFilesOf(each).toSorted((a, b) => b.bytes - a.bytes);
    if (largest && (await store.isArchived(each.metadata.name, storedName(each, largest.file)))) return true;
  }
  return false;
}

/** Deletes the parts of an application's backup. */
export async function removeParts(store: BackupStore, name: string): Promise<void> {
  for (const [part, files] of await store.list(`${name}.`))
    if (ENTRY.test(part) && files.every(isOwnFile)) await store.remove(part, files);
}

/** The per-workload backups that make up a backup; null if any cannot be read. */
export async function workloadsIn(store: BackupStore, backup: Backup): Promise<readonly Backup[] | null> {
  return backup.status.parts === undefined
    ? [backup]
    : Promise.all(allParts(backup).map(({ name }) => describedIn(store, name))).catch(() => null);
}
