import type { LogSpan } from './log.ts';
import type { Measured } from './transfer/receipt.ts';

/** Format 1 has no `formatVersion`, and none of the three proofs. */
export const FORMAT_VERSION = 2;

/** The content of `backup.yaml`. A piece of the log is described in the same way. */
export interface Backup {
  readonly apiVersion: 'perdure.dev/v1alpha1';
  readonly kind: 'Backup';
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    readonly formatVersion?: number;
    readonly statefulSet: string;
    /** Of the StatefulSet: another one with the same name has separate backups. */
    readonly uid?: string | undefined;
    readonly profile: string;
    readonly member: string;
    /** How the other files are encrypted. They include a copy of this description. */
    readonly encryption?: 'age';
  };
  readonly status: BackupStatus & TestStatus;
}

export interface BackupStatus extends Measured {
  /** The backup holds every write that the leader had acknowledged by then. */
  readonly holdsUntil: string;
  /** When the copy was complete: it holds no later write. */
  readonly endedAt?: string;
  /** The leader's log position at `holdsUntil`, in the unit of the profile. */
  readonly position: number | null;
  readonly version: string | null;
  /** Of the database's files. */
  readonly format: string | null;
  /** The part of the log that it spans. */
  readonly log?: LogSpan;
  /** Measured in the member. `bytes` and `sha256` are those of the stored file, which may be compressed or encrypted. */
  readonly source?: Measured;
  /** Whether the files were read back from the store, and matched. */
  readonly readBack?: boolean;
  /** Of a backup that is not encrypted. */
  readonly manifestsSha256?: string;
  readonly inventory?: Inventory;
  readonly contents?: Contents;
}

/** What `restore --test` adds later. */
export interface TestStatus {
  /** When a test last proved its contents. */
  readonly verifiedAt?: string;
  /** The checks that passed in that test. */
  readonly verifiedBy?: readonly string[];
  /** From the start of that test to the database's first answer. */
  readonly restoreSeconds?: number;
  /** Set while the latest test has failed. */
  readonly testFailedAt?: string;
}

/** What of a workload is in a backup, and what is not. */
export interface Inventory {
  /** Nothing is missing. */
  readonly complete: boolean;
  readonly saved: readonly string[];
  readonly notSaved: readonly Omission[];
  /** Where the database keeps what was saved; absent if its profile does not say. */
  readonly locations?: readonly Location[];
  /** By volumeClaimTemplate: the largest claim that any member had. */
  readonly claimSizes?: Readonly<Record<string, string>>;
}

export interface Omission {
  readonly name: string;
  readonly reason: string;
}

export interface Location {
  /** The profile's name for it, such as `wal`. */
  readonly role: string;
  /** In the database's container. */
  readonly path: string;
  readonly volume: string;
}

/** What the source held. */
export interface Contents {
  /** The database's own ID, which a restore keeps. */
  readonly identity?: string;
  /** How many databases, tables or keyspaces the source listed, and the sum of their counts. */
  readonly objectCount?: number;
  readonly total?: number;
  /** The largest of them. In an encrypted backup only the encrypted copy of the description has them. */
  readonly objects?: readonly Counted[];
  /** For a profile that cannot count: the output of its `read` before and after the copy. */
  readonly read?: readonly Reading[];
  /** Why nothing was recorded. */
  readonly unknown?: string;
}

export interface Counted {
  readonly name: string;
  /** Rows or keys just after the copy; null if only its existence is known. */
  readonly count: number | null;
  /** How many the backup must hold, given the writes during the copy; null if it may lack the object. */
  readonly atLeast: number | null;
  /** Nothing was written during the copy, so the backup holds exactly `count`. */
  readonly exact?: true;
}

export interface Reading extends Measured {
  readonly lines: number;
}

/** Without the names and counts of tables: for the readable description of an encrypted backup, and for records in the cluster. */
export function withoutObjects(backup: Backup): Backup {
  if (backup.status.contents === undefined) return backup;
  const { objects: _, read: __, ...contents } = backup.status.contents;
  return { ...backup, status: { ...backup.status, contents } };
}

/** "all data" only if the inventory proves it. */
export const scopeOf = ({ status }: Backup): string => (status.inventory?.complete ? 'all data' : 'database contents');
