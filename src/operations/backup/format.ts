import type { PartialScope } from '../databases/cluster-backup.ts';
import type { LogSpan } from '../databases/log/span.ts';
import type { Omission } from '../workload/survey.ts';
import type { Compression } from '../workload/transfer/filters.ts';
import type { Measured } from '../workload/transfer/receipt.ts';

/** The version of the backup format. old-formats.ts has the earlier ones. */
export const FORMAT_VERSION = 3;
/**
 * Format 4 adds `status.files` and `spec.physical`. It is used only for backups that need one of these fields, so
 * earlier releases can read all other backups.
 */
export const LATEST_FORMAT = 4;

/** A backup's description, stored as `backup.yaml`. Each archived piece of a database's log has one too. */
export interface Backup {
  readonly apiVersion: 'perdure.dev/v1alpha1';
  readonly kind: 'Backup';
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    readonly formatVersion?: number;
    /** The name of the StatefulSet or Deployment, or of an application (several workloads backed up together). */
    readonly statefulSet: string;
    /** The StatefulSet's UID. A different StatefulSet with the same name has separate backups. */
    readonly uid?: string | undefined;
    /** Absent for a database-native backup, which is in the file `data`. The other methods have no such file. */
    readonly method?: 'volumes' | 'application';
    /** The backup was taken with `--physical`. */
    readonly physical?: true;
    /** The name of the database's profile, or empty if the workload has no profile. */
    readonly profile: string;
    /** The pod that the file `data` was copied from, or empty. */
    readonly member: string;
    /** Whose retention may delete the backup: `command-line`, `schedule/NAME` or `--owner`. Absent in earlier releases. */
    readonly owner?: string;
    /** The retention of other owners keeps the log that follows this backup. */
    readonly keepsLog?: true;
    /** A digest of the cluster's root certificate. Absent if that could not be read, and in earlier releases. */
    readonly cluster?: string;
    /** The compression of `data` and of the volume archives. */
    readonly compression?: Compression;
    /** How the backup's other files are encrypted. The encrypted files include a copy of this description. */
    readonly encryption?: 'age';
    /** Digests of the public keys that it is encrypted for. Absent in earlier releases. */
    readonly keyIds?: readonly string[];
  };
  readonly status: BackupStatus & PieceStatus & TestStatus;
}

/**
 * `bytes` and `sha256` (from `Measured`) normally describe the `data` file. Volume and application backups have no such
 * file. For them, the two fields are the total length and combined checksum of `volumes` or `parts`.
 */
export interface BackupStatus extends Measured {
  /** The backup holds every write that the leader had acknowledged by this time. */
  readonly holdsUntil: string;
  /** When the copy was complete. The backup holds no later write. */
  readonly endedAt?: string;
  /** The leader's log position at `holdsUntil`, in the unit of the profile. */
  readonly position: number | null;
  readonly version: string | null;
  /** The on-disk format of the database's files. */
  readonly format: string | null;
  /** The range of the database's log that this backup or log piece covers. */
  readonly log?: LogSpan;
  /** Set if a restore created the workload in place of its source. */
  readonly lineage?: Lineage;
  /**
   * The length and checksum of the data as measured in the member's pod. In contrast, `bytes` and `sha256` are those of
   * the stored file, which may be compressed or encrypted.
   */
  readonly source?: Measured;
  /** Whether the files were read back from the store after writing, and matched what was written. */
  readonly readBack?: boolean;
  /** Set only if the backup is not encrypted. */
  readonly manifestsSha256?: string;
  readonly inventory?: Inventory;
  readonly contents?: Contents;
  /** The weakest consistency level of anything in the backup. Absent before format 3. */
  readonly consistency?: Consistency;
  /** Rows that `data` lacks, and that were saved beside it. */
  readonly volatile?: VolatileRows;
  /** The files that a backup driver saved. `data` then has the driver's index, as JSON. */
  readonly files?: readonly StoredFile[];
  /**
   * If the database spans several StatefulSets, these are the ones other than `spec.statefulSet`. `files`, `volumes`
   * and the manifests cover them too.
   */
  readonly partners?: readonly Partner[];
  /**
   * The StatefulSet that holds the database's metadata, such as Kafka's ZooKeeper. Only its manifests are saved, and a
   * restore starts it empty.
   */
  readonly metadataStore?: { readonly name: string; readonly profile: string };
  /** A sentence from the backup driver that says which parts of the data are consistent with each other. */
  readonly guarantee?: string;
  /**
   * True if the source database may have lost data before this backup was taken. Older backups could still hold that
   * data, so retention does not let this backup replace them.
   */
  readonly mayLackData?: true;
  /**
   * Identifies the loss behind `mayLackData`. If this ID differs between two backups, the database may have lost data
   * again between them.
   */
  readonly lossId?: string;
  /** Set if the backup, or a part of it, leaves out a database's main data. */
  readonly partial?: PartialScope;
  readonly volumes?: readonly SavedVolume[];
  /**
   * Set if restic copied the database's files directly from its volumes. The file `data` then holds only the extra
   * files that make that copy consistent.
   */
  readonly databaseFiles?: ResticSnapshot & { readonly volumes: readonly string[] };
  /** For an application, this lists the backup of each workload, in restore order. */
  readonly parts?: readonly Part[];
  /**
   * Extra copies of claims that both a database and another workload of the application mount. They preserve the other
   * workload's files, and are restored only when requested by name.
   */
  readonly sharedClaims?: readonly Part[];
}

export interface Lineage {
  readonly restoredAt: string;
  /** When the restore began. It has nothing that the source stored later. Absent in earlier releases. */
  readonly readAt?: string;
  /** Maps the UIDs of the restored workload and its claims to those with which their history began. */
  readonly origins: Readonly<Record<string, string>>;
  /** Maps the IDs that the database had before its major upgrades to the one that the last of them gave it. */
  readonly conversions?: Readonly<Record<string, string>> | undefined;
}

/** The status fields that only log pieces have. `contents` and `marker` are stored as history/measurement-file.ts describes. */
export interface PieceStatus {
  /** A digest of the names of the unbroken run of pieces that ends with this one. See history/links.ts. */
  readonly chain?: string;
  /** The log driver's cursor at which `contents` were measured. */
  readonly marker?: string;
  /** What a replay would not reproduce. A backup that began at position `before` or later already has its effects. */
  readonly unreplayable?: { readonly reasons: readonly string[]; readonly before: number };
  readonly claimSizes?: Inventory['claimSizes'];
  /** Set on the empty piece with which a promoted standby begins its log. See standby/pieces.ts. */
  readonly opensLog?: boolean;
  /** The server's configuration files, in a piece that was saved for a standby. */
  readonly settings?: StoredFile;
}

const CONSISTENCIES = ['live', 'crash-consistent', 'application-consistent'] as const;
export type Consistency = (typeof CONSISTENCIES)[number];

export interface StoredFile extends Measured {
  /** The file name, without the `.age` suffix. */
  readonly file: string;
  /** Measured in the pod, before compression and encryption. */
  readonly source: Measured;
}

export interface VolatileRows {
  readonly file: StoredFile;
  /** The tables and sequences, as the survey names them. */
  readonly names: readonly string[];
  /** Those of them that had data. */
  readonly filled: readonly string[];
}

export interface ResticSnapshot {
  readonly snapshot: string;
  /** The number of bytes that were added to the repository. */
  readonly addedBytes: number;
  readonly fileBytes: number;
}

/** The saved contents of one claim. Either `archive` or `restic` is set, depending on how the claim was copied. */
export interface SavedVolume {
  readonly claim: string;
  /** The name of the volume in the pod spec. */
  readonly volume: string;
  /** Absent if the pod template refers to the claim by name, so that the claim belongs to no single member. */
  readonly ordinal?: number;
  readonly mounts: readonly { readonly path: string; readonly subPath?: string }[];
  readonly copiedFrom: 'snapshot' | 'unused-volume' | 'live-volume';
  readonly consistency: Consistency;
  /** The number of files, directories and links. */
  readonly entries: number;
  /** The size of the files in `archive`, without its headers and padding. */
  readonly fileBytes?: number;
  readonly archive?: StoredFile;
  readonly restic?: ResticSnapshot;
}

export interface Partner {
  readonly name: string;
  readonly inventory: Inventory;
  /** The claims in `status.volumes` that belong to this StatefulSet. */
  readonly claims: readonly string[];
}

export interface Part {
  /** The part's name in the store. */
  readonly name: string;
  /** The workload, as kubectl abbreviates it: `sts/db`. */
  readonly workload: string;
  readonly sha256: string;
}

/** The status fields that `restore --test` adds to a backup later. */
export interface TestStatus {
  /** When a restore test last verified the backup's contents. */
  readonly verifiedAt?: string;
  /** The checks that passed in the restore test that set `verifiedAt`. */
  readonly verifiedBy?: readonly string[];
  /** The time from the start of the verifying restore test to the database's first answer. */
  readonly restoreSeconds?: number;
  /** When the latest restore test failed. Absent if that test did not fail. */
  readonly testFailedAt?: string;
  /** A restore test replayed the log up to this time, and found what the source had held then. */
  readonly logVerifiedUntil?: string;
  /** When the log could not be replayed onto this backup, or gave other data than the source had. */
  readonly logTestFailedAt?: string;
}

/** Which parts of a workload a backup includes, and which it omits. */
export interface Inventory {
  /** True if the backup omits nothing. */
  readonly complete: boolean;
  readonly saved: readonly string[];
  readonly notSaved: readonly Omission[];
  /** The paths at which the database keeps the saved data. Absent if its profile does not report them. */
  readonly locations?: readonly Location[];
  /** The user and group that the database ran as, in the form `UID:GID`. Absent if its profile does not report them. */
  readonly owner?: string;
  /** The server's settings that a restore needs. Absent if its profile does not report any. */
  readonly settings?: Readonly<Record<string, string>>;
  /** The paths of the files in which start scripts record that they have set the database up. */
  readonly markers?: readonly string[];
  /** The size of the largest claim that any member had, keyed by volumeClaimTemplate. */
  readonly claimSizes?: Readonly<Record<string, string>>;
  /** The UIDs of all the workload's claims, keyed by claim name. Absent in backups of earlier releases. */
  readonly claimUids?: Readonly<Record<string, string>>;
}

export interface Location {
  /** The profile's name for this location, such as `wal`. */
  readonly role: string;
  /** The path in the database's container. */
  readonly path: string;
  readonly volume: string;
}

/** A summary of the source database's contents, against which a restore is checked. */
export interface Contents {
  /** The database's own ID, which a restore keeps. */
  readonly identity?: string;
  /** How many databases, tables or keyspaces the source listed, and the sum of their counts. */
  readonly objectCount?: number;
  readonly total?: number;
  /** How many of those objects the source could not read. */
  readonly unreadCount?: number;
  /** The largest databases, tables or keyspaces. An encrypted backup lists them only in its encrypted description. */
  readonly objects?: readonly Counted[];
  /**
   * The output of the profile's `read` command before and after the copy. It is recorded if the profile cannot count
   * rows or keys.
   */
  readonly read?: readonly Reading[];
  /** Describes the data that a restore changes or drops. If this is set, the backup never counts as verified. */
  readonly altered?: string;
  /** The reason why the database's contents were not recorded. */
  readonly unknown?: string;
}

export interface Counted {
  readonly name: string;
  /** The number of rows or keys just after the copy. Null if the object exists but its count is unknown. */
  readonly count: number | null;
  /**
   * The minimum count that the backup must hold, given the writes during the copy. Null if the backup may lack the
   * object altogether.
   */
  readonly atLeast: number | null;
  /** Nothing was written during the copy, so the backup holds exactly `count`. */
  readonly exact?: true;
  /** The source could not read this object, which may be corrupt or may only have been locked. */
  readonly unread?: true;
  /** A checksum over the values of the rows or keys that `atLeast` counts. */
  readonly checksum?: string;
}

export interface Reading extends Measured {
  readonly lines: number;
}

/**
 * Removes the names and counts of tables from a backup's description. They should not be revealed in the unencrypted
 * `backup.yaml` of an encrypted backup, or in Backup objects in the cluster.
 */
export function withoutObjects(backup: Backup): Backup {
  if (backup.status.contents === undefined) return backup;
  const { objects: _, read: __, ...contents } = backup.status.contents;
  return { ...backup, status: { ...backup.status, contents } };
}

/** Describes what a backup covers. Says "all data" only if the inventory proves it. */
export function scopeOf({ spec, status }: Backup): string {
  const { partial, parts } = status;
  if (partial !== undefined) return `${parts ? "the workloads' data" : partial.has} (no ${partial.lacks})`;
  if (status.inventory?.complete) return 'all data';
  if (spec.method !== undefined) return spec.method === 'volumes' ? 'volume contents' : "the workloads' data";
  return status.volumes?.length ? 'database and volume contents' : 'database contents';
}

/** The value of the placeholder `{locations}` in a profile's commands: the role and path of each data location. */
export const locationsIn = ({ status }: Backup): string =>
  (status.inventory?.locations ?? []).map(({ role, path }) => `${role}\t${path}`).join('\n');

export const weakest = (all: readonly (Consistency | undefined)[]): Consistency =>
  CONSISTENCIES.find((each) => all.includes(each)) ?? 'application-consistent';

/** How many bytes a volume adds to the store. */
export const bytesOf = ({ archive, restic }: SavedVolume): number => archive?.bytes ?? restic?.addedBytes ?? 0;

/** How many bytes the whole backup adds to the store. */
export function storedBytes({ spec, status }: Backup): number {
  const { volumes = [], files = [], databaseFiles } = status;
  const bytes = files.reduce((sum, each) => sum + each.bytes, status.bytes + (status.volatile?.file.bytes ?? 0));
  if (spec.method !== undefined) return bytes;
  return volumes.reduce((sum, each) => sum + bytesOf(each), bytes + (databaseFiles?.addedBytes ?? 0));
}

/** The size of the database's own backup before compression. */
export const sourceBytesOf = ({ status }: Backup): number =>
  (status.files ?? []).reduce((sum, { source }) => sum + source.bytes, (status.source ?? status).bytes);
