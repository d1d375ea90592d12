import { OperationError } from '../base/context.ts';
import { dataFileOf, describedIn, isReadable } from './description.ts';
import type { Backup } from './format.ts';
import { pruneLog, type SetOfLog } from './log-pieces.ts';
import { byAge, hasPassed, newestBefore, retentionOf } from './retention.ts';
import { type BackupStore, DESCRIPTION, isOwnFile } from './stores/store.ts';

/** Each of these, as it is or encrypted. */
const CONTENT = ['data', 'manifests.yaml'];
/** The name of the set, and the time. */
const NAME = /^(.+)-\d{8}t\d{6}z$/;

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
    if (named === undefined || named !== (set ?? named) || !files.includes(DESCRIPTION) || !CONTENT.every(has))
      continue;
    const backup = await describedIn(store, name).catch(() => null);
    // A copy under another name belongs to the user.
    if (backup?.metadata.name === name) found.push({ backup, files });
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

/** Whether the data file still has the size that was written. Only a test reads all of it again. */
export async function hasItsSize(store: BackupStore, backup: Backup): Promise<boolean> {
  return (await store.sizeOf(backup.metadata.name, dataFileOf(backup)).catch(() => null)) === backup.status.bytes;
}

export interface Pruned {
  readonly deleted: readonly string[];
  /** Outdated, but kept because they hold files that Perdure did not write. */
  readonly left: readonly string[];
  readonly deletedLogPieces: number;
}

/** Deletes the outdated backups of the StatefulSet that this backup is of. */
export async function prune(store: BackupStore, { metadata, spec }: Backup, keep: number): Promise<Pruned> {
  const same = (await backupsIn(store, spec.statefulSet)).filter(
    ({ backup }) =>
      backup.spec.uid === spec.uid && backup.metadata.namespace === metadata.namespace && isReadable(backup),
  );
  const backups = same.map(({ backup }) => backup);
  const good = new Set<Backup>();
  for (const backup of byAge(backups))
    if (good.size < keep && hasPassed(backup) && (await hasItsSize(store, backup))) good.add(backup);
  const { recent, outdated } = retentionOf(backups, keep, (backup) => good.has(backup));
  const [deleted, left]: [string[], string[]] = [[], []];
  for (const { backup, files } of same) {
    if (!outdated.includes(backup)) continue;
    const { name } = backup.metadata;
    const isOwn = files.every(isOwnFile);
    if (isOwn) await store.remove(name, files);
    (isOwn ? deleted : left).push(store.address(name));
  }
  // A backup that stays only because it was verified holds back no log: that would grow for as long as tests fail.
  return { deleted, left, deletedLogPieces: await pruneLog(store, spec, recent) };
}
