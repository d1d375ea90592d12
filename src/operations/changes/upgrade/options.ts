import type { BackupStore } from '../../backup/stores/store.ts';
import type { ChangeOptions } from '../change.ts';
import type { CopyOptions } from '../volumes/relocate.ts';

export interface UpgradeOptions extends ChangeOptions, CopyOptions {
  /** The new image. It replaces the database's image in every container that uses it. */
  readonly image: string;
  /** The database's version in that image. Default: the version in the image's tag. */
  readonly toVersion?: string | undefined;
  /** Where the backup goes. False: no backup, and so no rehearsal. */
  readonly store: string | BackupStore | false;
  /** Encrypts the backup for the age keys in this file. The rehearsal needs a private key. */
  readonly keyFile?: string | undefined;
  /** False: does not try the upgrade on a restored copy first. */
  readonly rehearsal?: boolean | undefined;
  /**
   * If false, skips the finalization step, which makes the data unreadable for the former version. A later call runs
   * that step.
   */
  readonly finalize?: boolean | undefined;
  /** Where a new major version of PostgreSQL keeps its data. */
  readonly pgdata?: string | undefined;
}
