import type { BackupStore } from '../../backup/stores/store.ts';
import type { ChangeOptions } from '../change.ts';
import type { CopyOptions } from '../volumes/relocate.ts';

export interface UpgradeOptions extends ChangeOptions, CopyOptions {
  /** Every container that runs the database's image gets this one. */
  readonly image: string;
  /** The database's version in that image. Default: what its tag says. */
  readonly toVersion?: string | undefined;
  /** Where the backup goes. False: no backup, and so no rehearsal. */
  readonly store: string | BackupStore | false;
  /** Encrypts the backup for the age keys in this file. The rehearsal needs a private key. */
  readonly keyFile?: string | undefined;
  /** False: does not try the upgrade on a restored copy first. */
  readonly rehearsal?: boolean | undefined;
  /** False: leaves out the last step, after which the former version cannot read the data. A later call runs it. */
  readonly finalize?: boolean | undefined;
  /** Where a new major version of PostgreSQL keeps its data. */
  readonly pgdata?: string | undefined;
}
