import type { BackupStore } from '../../backup/stores/store.ts';
import type { ChangeOptions } from '../change.ts';
import type { CopyOptions } from '../volumes/relocate.ts';

export interface UpgradeOptions extends ChangeOptions, CopyOptions {
  /** The new image. It replaces the database's image in every container that uses it. */
  readonly image: string;
  /** The database's version in that image. Default: the version in the image's tag. */
  readonly toVersion?: string | undefined;
  /**
   * The store for the backup that is taken before the upgrade. `false` skips the backup, and also the rehearsal, which
   * needs that backup.
   */
  readonly store: string | BackupStore | false;
  /** Encrypts the backup for the age keys in this file. The rehearsal needs a private key. */
  readonly keyFile?: string | undefined;
  /** Whether an encrypted backup includes the pods' Secrets. */
  readonly withSecrets?: boolean | undefined;
  /** If false, skips the rehearsal, which tries the upgrade on a restored copy of the database first. */
  readonly rehearsal?: boolean | undefined;
  /**
   * If false, the finalization step is left for a later call. Finalizing makes the data unreadable for the former
   * version.
   */
  readonly finalize?: boolean | undefined;
  /** Where a new major version of PostgreSQL keeps its data. */
  readonly pgdata?: string | undefined;
}
