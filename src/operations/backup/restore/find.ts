import { nameOf } from '../catalog.ts';
import { openBackup, type StoredBackup } from '../stored.ts';
import { type BackupStore, storeOf } from '../stores/index.ts';
import { momentOf } from './moment.ts';

export interface BackupChoice {
  /**
   * The backup to restore: either its path, or its name in a custom store. A full backup name includes a timestamp. If
   * the timestamp is omitted, the workload's newest backup is used, along with the transaction log archived since then.
   */
  readonly backup: string | { readonly store: BackupStore; readonly name: string };
  /** A time with its time zone. Writes after this time are not restored. */
  readonly at?: string | undefined;
  readonly keyFile?: string | undefined;
}

export interface FoundBackup {
  readonly stored: StoredBackup;
  /** The user named one specific backup, including its timestamp. */
  readonly isNamed: boolean;
  readonly at: string | undefined;
}

export async function findBackup({ backup, at: time, keyFile }: BackupChoice): Promise<FoundBackup> {
  const at = time === undefined ? undefined : momentOf(time);
  const { store, name: given } = typeof backup === 'string' ? await storeOf(backup) : backup;
  const name = await nameOf(store, given, at);
  return { stored: await openBackup(store, name, keyFile), isNamed: name === given, at };
}
