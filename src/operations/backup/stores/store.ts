import type { MoverAccess } from '../../movers/mover.ts';
import type { Measured } from '../../workload/transfer/receipt.ts';
import type { CommandCalls, Parting, Probe, SentPart } from '../direct/protocol.ts';

/** The name of the file that describes a backup. A backup counts as complete once it has this file. */
export const DESCRIPTION = 'backup.yaml';
/**
 * Retention keeps an old backup if it has data that newer backups lack. The user can lift that protection with
 * `--accept-change`, which adds this file to the old backup.
 */
export const ACCEPTED = 'accepted';

/** The number of a file such as `backup.yaml.2`, which replaces a description that is locked. 0 for any other file. */
export const revisionOf = (file: string): number => Number(/^backup\.yaml\.([1-9]\d*)$/.exec(file)?.[1] ?? 0);
/** Whether a file was added after its backup was finished. In a locked bucket, it is locked for longer than the rest. */
export const isAddedLater = (file: string): boolean => file === ACCEPTED || revisionOf(file) > 0;

/** Maps the name of each entry in a store, such as a backup, to the names of its files. */
export type Listing = ReadonlyMap<string, readonly string[]>;

/**
 * Whether a file in a backup has a name that Perdure writes. This includes `.tmp` files and `writer.json`, which a
 * killed process leaves behind.
 */
export const isOwnFile = (file: string): boolean =>
  /^((data|data\.file\.[A-Za-z0-9.-]+|manifests\.yaml|volume\.[a-z0-9.-]+\.tar)(\.age)?|snapshot\.[a-z0-9.-]+|(backup\.yaml|accepted)(\.tmp)?|backup\.yaml\.[1-9]\d*|writer\.json)$/.test(
    file,
  );

/** The store refused access: the credentials lack a permission. */
export class AccessDenied extends Error {}
/** A retention policy or a hold of the bucket keeps the object from being replaced or deleted. */
export class ObjectLocked extends Error {}
export class ObjectMissing extends Error {}

/** GCS reports a lock with the same status as a missing permission. */
export const LOCKED_IN_GCS = /cannot be deleted(,| or) overwritten/;

export const isRefusal = (error: unknown): error is Error =>
  error instanceof AccessDenied || error instanceof ObjectLocked;

/** Where backups are kept. A failed read or write throws an Error that names the file. */
export interface BackupStore {
  /** Returns the address by which a user refers to a backup on the command line. */
  address(name: string): string;
  /**
   * The files under each name with this prefix, including incomplete backups. With `most`, a store may return only that
   * many files, which must be the first in ascending order of `NAME/FILE`. The last name may then lack some files.
   */
  list(prefix: string, most?: number): Promise<Listing>;
  /** `list` can succeed but miss entries. If that may have happened, this method returns the reason. */
  listingError?(): string | undefined;
  read(name: string, file: string): AsyncIterable<Buffer>;
  /** In bytes. */
  sizeOf(name: string, file: string): Promise<number>;
  /** Whether a file is in an archive tier, where it cannot be read. */
  isArchived?(name: string, file: string): Promise<boolean>;
  begin(name: string): Promise<Draft>;
  /** Writes a small file of a complete backup. Atomic: any old text stays until the new one is stored. */
  replace(name: string, file: string, text: string): Promise<void>;
  /** Deletes these files, the description first, so that a failure leaves nothing that looks like a backup. */
  remove(name: string, files: readonly string[]): Promise<void>;
  /** Whether a new file may replace one of the same name. Only a listing then keeps two backups apart. */
  mayReplace?(): Promise<boolean>;
  /**
   * Creates an entry with this description, unless it exists. Of concurrent calls, one returns true.
   * Undefined, with nothing written, if the store is not seen to enforce that.
   */
  createOnce?(name: string, description: string): Promise<boolean | undefined>;
  /** Whether the store has shown that it refuses to create an object that exists. */
  enforcesConditions?(): Promise<boolean>;
  /** If true, backups in this store are compressed only on request. */
  readonly prefersPlain?: boolean;
  /** Set if the store is a restic repository, which compresses and encrypts by itself. */
  readonly repository?: Repository;
  /** Set if pods may be able to reach the store themselves. Its drafts then have `upload`. */
  readonly remote?: Remote | undefined;
  /** Set if pods mount the store. It ends them, and the next access starts one again. */
  readonly unmount?: (() => Promise<void>) | undefined;
  /** Measures a file where it is stored. */
  digest?(name: string, file: string): Promise<Measured>;
  /** The store as it was at this time, in ms. New entries are still written to the present store. */
  asOf?(time: number): BackupStore;
  /** Set on a result of `asOf`: the store as it is now. */
  readonly present?: BackupStore | undefined;
  /** If entries with these prefixes were deleted or overwritten, returns the first time for `asOf` that shows the last of them. */
  timeBeforeLoss?(prefixes: readonly string[]): Promise<number | undefined>;
}

export const presentOf = (store: BackupStore): BackupStore => store.present ?? store;

export interface Remote {
  readonly hasTls: boolean;
  /** Lets a pod read these files until `close` is called. */
  open(
    files: readonly { readonly name: string; readonly file: string }[],
  ): Promise<{ readonly sign: CommandCalls['signRange']; close(): void }>;
}

/** A file of a draft that a pod writes itself. */
export interface Upload {
  readonly parting: Parting;
  readonly sign: CommandCalls['signPart'];
  /** A request that shows whether a pod can upload. Default: an empty first part. */
  readonly probe?: (() => Promise<Probe>) | undefined;
  /** Returns whether the store's own checksums prove that it holds these parts. */
  complete(parts: readonly SentPart[]): Promise<boolean>;
  /** Cancels the upload unless it is complete. Never rejects. */
  close(): Promise<void>;
}

/** What a restic repository offers beyond a store. */
export interface Repository {
  /**
   * The variables and files with which restic reaches the repository from a pod. Null if pods cannot reach the
   * repository, in which case the data must pass through this process.
   */
  moverAccess(): Promise<MoverAccess | null>;
  /** Returns the restic tags that identify a snapshot as this file of this backup. */
  tagsOf(name: string, file: string): readonly string[];
  has(snapshot: string): Promise<boolean>;
  /**
   * Finds the latest finished backup that has a snapshot with this restic host name, and returns all snapshots that its
   * mover pods wrote. Those snapshots have already been verified by reading them back. The search uses the listing from
   * before the current backup began.
   */
  lastFinishedSnapshots(host: string): readonly string[];
  /** Reads and checks all data of a snapshot. */
  verify(snapshot: string): Promise<void>;
  /** Restores one path of a snapshot below a local directory. */
  extract(snapshot: string, path: string, directory: string): Promise<void>;
  /** Frees the space that removed snapshots occupied. */
  prune(): Promise<void>;
}

/** A backup that is being written. It is not treated as a backup until `finish` has completed. */
export interface Draft {
  /** `expectedBytes` is a rough estimate, if there is one. */
  write(file: string, content: AsyncIterable<Buffer>, expectedBytes?: number): Promise<void>;
  /** Reads back what was written. @throws AccessDenied if the credentials are write-only */
  read(file: string): AsyncIterable<Buffer>;
  /** Reads back what was written where it is stored, and measures it. */
  digest?(file: string): Promise<Measured>;
  upload?(file: string, expectedBytes?: number): Promise<Upload>;
  finish(description: string): Promise<void>;
  discard(): Promise<void>;
}

const rankOf = (file: string): number => (file === DESCRIPTION ? 0 : isAddedLater(file) ? 2 : 1);

export const descriptionFirst = (files: readonly string[]): readonly string[] =>
  [...files].sort((a, b) => rankOf(a) - rankOf(b));

/** What file systems, S3 servers and restic say when a store is full. A ResourceQuota says "exceeded quota". */
const FULL = /ENOSPC|EDQUOT|no space left|quota.?exceeded|insufficient.?storage|storage.?full|free drive threshold/i;

class StoreFull extends Error {}

/** Marks an error that came from the store, if it says that the store is full. A full source uses the same words. */
export const fromStore = (error: Error): Error =>
  FULL.test(`${error.name} ${error.message}`) ? new StoreFull(error.message, { cause: error }) : error;

export const isStoreFull = (error: unknown): boolean =>
  error instanceof StoreFull || (error instanceof Error && isStoreFull(error.cause));
