import { parseTime } from '../../base/time.ts';
import { verifiedAtOf } from '../base/verified.ts';
import { backupsIn, hasItsSize, isArchived, readBackups } from './catalog.ts';
import { type Backup, withoutObjects } from './format.ts';
import { type BackupHistory, hasSameSource, historiesOf, RECENT_PIECES, readReaches } from './history/histories.ts';
import type { SetOfLog } from './log-pieces.ts';
import { lastBeforeLoss } from './restore/after-loss.ts';
import { byAge, hasPassed } from './retention.ts';
import { type BackupStore, openStore } from './stores/index.ts';

/**
 * - `Verified`: a restore test confirmed the backup's contents.
 * - `Stored`: the checksums were confirmed, but not yet the contents.
 * - `Unproven`: neither was confirmed.
 * - `TestFailed`: the latest restore test failed.
 * - `Damaged`: a file is missing, or no longer has the size that was written.
 * - `Archived`: its data is in an archive tier, and must be fetched from there before a restore.
 */
export type BackupState = 'Verified' | 'Stored' | 'Unproven' | 'TestFailed' | 'Damaged' | 'Archived';

export interface ListedBackup extends Backup {
  readonly path: string;
  readonly state: BackupState;
  /**
   * Set if the number of rows or keys has dropped by more than half, which suggests data loss. The value is the name of
   * the last backup before the drop.
   */
  readonly shrunkSince?: string;
  /** The latest time that the archived log can restore. Set only on the newest backup that the log continues. */
  readonly logUntil?: string;
  /** The first piece of the archived log that is damaged, follows a gap or cannot be replayed. */
  readonly logBrokenAt?: string;
}

async function stateOf(store: BackupStore, backup: Backup): Promise<BackupState> {
  const { status } = backup;
  if (!(await hasItsSize(store, backup))) return 'Damaged';
  if (status.testFailedAt !== undefined) return 'TestFailed';
  if (await isArchived(store, backup)) return 'Archived';
  if (verifiedAtOf(status) !== undefined) return 'Verified';
  return hasPassed(backup) ? 'Stored' : 'Unproven';
}

/** How many of the latest pieces of each log have their size checked. */
const CHECKED_PIECES = 400;

const opened = (address: string | BackupStore): BackupStore | Promise<BackupStore> =>
  typeof address === 'string' ? openStore(address) : address;

/** The backups in a store, the newest first. Needs neither a cluster nor a key. */
export const listBackups = async (address: string | BackupStore): Promise<readonly ListedBackup[]> =>
  (await listStore(address)).backups;

/** The history of the workload with this name and UID. */
export async function historyOf(address: string | BackupStore, spec: SetOfLog): Promise<BackupHistory | undefined> {
  const store = await opened(address);
  const all = (await backupsIn(store, spec.statefulSet)).map(({ backup }) => backup);
  const own = all.find((each) => each.spec.uid === spec.uid)?.metadata.name ?? '';
  const histories = await historiesOf(store, all, await readReaches(store, all, RECENT_PIECES));
  return histories.find(({ backups }) => backups.includes(own));
}

/** Like `listBackups`, with the histories that the backups belong to, and the times that each can recover. */
export async function listStore(address: string | BackupStore): Promise<{
  readonly backups: readonly ListedBackup[];
  readonly histories: readonly BackupHistory[];
  /** An error for each backup whose description cannot be read. */
  readonly unreadable?: readonly string[];
}> {
  const store = await opened(address);
  const listed: ListedBackup[] = [];
  const seen = new Set<string>();
  const { found: all, incomplete, errors } = await readBackups(store, await store.list(''), undefined);
  const sorted = byAge(all.map((each) => each.backup));
  const reaches = await readReaches(store, sorted, CHECKED_PIECES);
  for (const [index, backup] of sorted.entries()) {
    const earlier = sorted.slice(index + 1).filter((each) => hasSameSource(each, backup));
    const larger = lastBeforeLoss(backup, earlier, all);
    const log = `${backup.spec.uid} ${backup.status.log?.database}`;
    const reach = seen.has(log) ? undefined : reaches.find(({ base }) => base === backup);
    const logUntil = reach?.until !== backup.status.holdsUntil && reach?.until;
    const brokenAt = reach?.reason !== 'Unread' && reach?.piece?.name;
    if (reach !== undefined) seen.add(log);
    listed.push({
      path: store.address(backup.metadata.name),
      state: await stateOf(store, backup),
      ...(larger && { shrunkSince: larger.metadata.name }),
      ...(logUntil && { logUntil }),
      ...(brokenAt && { logBrokenAt: store.address(brokenAt) }),
      ...withoutObjects(backup),
    });
  }
  for (const backup of incomplete)
    listed.push({ path: store.address(backup.metadata.name), state: 'Damaged', ...withoutObjects(backup) });
  listed.sort((a, b) => parseTime(b.status.holdsUntil) - parseTime(a.status.holdsUntil));
  return {
    backups: listed,
    histories: await historiesOf(store, sorted, reaches),
    ...(errors.length > 0 && { unreadable: errors }),
  };
}
