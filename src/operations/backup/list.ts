import { backupsIn, hasItsSize } from './catalog.ts';
import { describedIn } from './description.ts';
import { type Backup, withoutObjects } from './format.ts';
import { piecesOfLog } from './log-pieces.ts';
import { byAge, hasPassed } from './retention.ts';
import { type BackupStore, openStore } from './stores/index.ts';

/**
 * `Verified`: a restore test proved its contents. `Stored`: its bytes were proved, its contents not yet. `Unproven`: neither, as in
 * format 1. `TestFailed`: its latest test failed. `Damaged`: a file is missing, or no longer has the size that was written.
 */
export type BackupState = 'Verified' | 'Stored' | 'Unproven' | 'TestFailed' | 'Damaged';

export interface ListedBackup extends Backup {
  readonly path: string;
  readonly state: BackupState;
  /** Of the newest backup of a StatefulSet: when its log was last saved. */
  readonly logUntil?: string;
}

function stateOf(backup: Backup, isWhole: boolean): BackupState {
  const { status } = backup;
  if (!isWhole) return 'Damaged';
  if (status.testFailedAt !== undefined) return 'TestFailed';
  // Tests of earlier releases set verifiedAt without looking at the contents.
  if (status.verifiedAt !== undefined && status.verifiedBy !== undefined) return 'Verified';
  return hasPassed(backup) ? 'Stored' : 'Unproven';
}

/** The backups in a store, the newest first. Needs neither a cluster nor a key. */
export async function listBackups(address: string | BackupStore): Promise<readonly ListedBackup[]> {
  const store = typeof address === 'string' ? await openStore(address) : address;
  const listed: ListedBackup[] = [];
  const seen = new Set<string | undefined>();
  for (const backup of byAge((await backupsIn(store)).map((each) => each.backup))) {
    const last = seen.has(backup.spec.uid) ? undefined : (await piecesOfLog(store, backup)).at(-1);
    seen.add(backup.spec.uid);
    const logUntil = last && (await describedIn(store, last.name).catch(() => null))?.status.holdsUntil;
    listed.push({
      path: store.address(backup.metadata.name),
      state: stateOf(backup, await hasItsSize(store, backup)),
      ...(logUntil && { logUntil }),
      ...withoutObjects(backup),
    });
  }
  return listed;
}
