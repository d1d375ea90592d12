import { type Backup, byAge, newestBefore, outdated } from '../../operations/backup/index.ts';
import { type BackupStore, DESCRIPTION } from '../../operations/backup/stores/index.ts';
import { UserError } from '../output.ts';
import { describedIn } from './description.ts';
import { pruneLog, type SetOfLog } from './log-pieces.ts';

/** Each of these, as it is or encrypted. */
const CONTENT = ['data', 'manifests.yaml'];
const ENCRYPTED = '.age';
/** What `perdure backup` puts behind the name of a set. */
const TIME = /^-\d{8}t\d{6}z$/;

interface Found {
  readonly backup: Backup;
  /** Somebody put something beside it. */
  readonly isShared: boolean;
  readonly files: readonly string[];
}

/** The whole backups of sets of a name. */
async function backupsOf(store: BackupStore, set: string): Promise<readonly Found[]> {
  const found: Found[] = [];
  for (const [name, files] of await store.list(set)) {
    const content = files.filter((file) => CONTENT.includes(file.replace(ENCRYPTED, '')));
    if (!TIME.test(name.slice(set.length)) || !files.includes(DESCRIPTION) || content.length < CONTENT.length) continue;
    const backup = await describedIn(store, name).catch(() => null);
    // A copy under another name is somebody's own.
    if (backup?.metadata.name === name) found.push({ backup, files, isShared: files.length > content.length + 1 });
  }
  return found;
}

/**
 * The name of a backup: the one given where there is such, else that of the newest one of a set of this name; with a moment (RFC 3339,
 * UTC) the newest that has nothing of after it.
 */
export async function nameOf(store: BackupStore, given: string, moment?: string): Promise<string> {
  if ((await store.list(given)).has(given)) {
    if (moment === undefined) return given;
    if (newestBefore([await describedIn(store, given)], moment) !== undefined) return given;
    throw new UserError(`${store.address(given)} has data from after ${moment}: leave out its time, or --at.`);
  }
  const backups = byAge((await backupsOf(store, given)).map(({ backup }) => backup));
  const namespaces = [...new Set(backups.map(({ metadata }) => metadata.namespace))];
  if (namespaces.length > 1)
    throw new UserError(
      `${store.address('')} has backups of ${namespaces.map((namespace) => `${namespace}/${given}`).join(' and ')}: name one, such as ${store.address(backups[0]!.metadata.name)}`,
    );
  const [newest] = backups;
  if (moment === undefined || newest === undefined) return newest?.metadata.name ?? given;
  const found = newestBefore(backups, moment);
  if (found !== undefined) return found.metadata.name;
  const { metadata, status } = backups.at(-1)!;
  throw new UserError(
    `${store.address('')} has no backup of ${given} from before ${moment}: the oldest is ${metadata.name}, with data until ${status.endedAt ?? status.holdsUntil}.`,
  );
}

/** The backups of one set, and not of another of its name; the newest first. */
export async function backupsOfVery(store: BackupStore, { statefulSet, uid }: SetOfLog): Promise<readonly Backup[]> {
  return byAge(
    (await backupsOf(store, statefulSet)).map(({ backup }) => backup).filter(({ spec }) => spec.uid === uid),
  );
}

export interface Pruned {
  readonly deleted: readonly string[];
  /** Would have gone, but for files that are not ours. */
  readonly left: readonly string[];
  readonly deletedLogPieces: number;
}

/** Deletes what is outdated of the very set that this backup is of. */
export async function prune(store: BackupStore, { metadata, spec }: Backup, keep: number): Promise<Pruned> {
  const all = await backupsOf(store, spec.statefulSet);
  const same = all.filter(
    ({ backup }) => backup.spec.uid === spec.uid && backup.metadata.namespace === metadata.namespace,
  );
  const old = outdated(
    same.map(({ backup }) => backup),
    keep,
  );
  const [deleted, left]: [string[], string[]] = [[], []];
  for (const { backup, files, isShared } of same) {
    if (!old.includes(backup)) continue;
    const { name } = backup.metadata;
    if (!isShared) await store.remove(name, files);
    (isShared ? left : deleted).push(store.address(name));
  }
  // One that stays only for having been proved holds back no log: that would grow for as long as tests fail.
  const newest = byAge(same.map(({ backup }) => backup)).slice(0, keep);
  return { deleted, left, deletedLogPieces: await pruneLog(store, spec, newest) };
}
