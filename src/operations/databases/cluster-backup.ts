// The interface for backup drivers, which coordinate a backup across members. A database needs a driver if it has no
// single leader to copy, or if its data is restored through its running servers.
import { type Messages, OperationError } from '../base/context.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { BackupProfile, Command } from './backup-profile.ts';
import type { Session } from './driver.ts';
import type { DataProfile } from './profile.ts';

/** The values that replace placeholder arguments such as `{name}` in a command. */
export type Values = Readonly<Record<string, string | number>>;

/**
 * The count for one database object, such as a table: `NAME [COUNT [AT-LEAST [exact|unread [CHECKSUM]]]]`. The fields
 * are explained under "Count" in docs/backup-profiles.md.
 */
export type CountRow = readonly string[];

/** Access to the running members. Unlike in a `Session`, commands have no time limit. */
export interface ClusterAccess extends Messages {
  readonly set: StatefulSet;
  /** The database's other StatefulSets (see `spansSets`). In every list of members, those of `set` come first. */
  readonly partners: readonly StatefulSet[];
  /**
   * Opens a `Session` with the pods that are running now, so that a backup driver can reuse the profile's query code.
   */
  session(): Promise<Session>;
  /** Queries the members now. */
  facts(): Promise<SetDataFacts>;
  /** Runs a command in a member, and returns its output of up to 64 MiB. */
  text(member: string, command: Command, values?: Values): Promise<string>;
  /**
   * Calls `isDone` until it returns true, and retries after errors. Rejects after `withinMs`, or when the operation is
   * cancelled.
   */
  until(what: string, isDone: () => Promise<boolean>, withinMs: number): Promise<void>;
  progress(text: string): void;
}

export interface SaveAccess extends ClusterAccess {
  /** The name of the backup, for snapshots and other temporary objects. */
  readonly name: string;
  /** What the members reported just before the backup. */
  readonly data: SetDataFacts;
  /** The name of the StatefulSet that runs the `MetadataStore`. Set only if the backup includes that StatefulSet. */
  readonly metadataStore?: string | undefined;
  /** `counts` is false with `--no-counts`. `checksums` is true if checksums are wanted even where they are costly. */
  readonly wants: { readonly counts: boolean; readonly checksums: boolean };
  /**
   * Stores a command's output as a file of the backup. The name `file` may contain only letters, digits, dots and
   * hyphens. The name stays readable even if the backup is encrypted.
   */
  save(file: string, member: string, command: Command, values?: Values): Promise<void>;
  /**
   * Registers a clean-up that runs when `BackupDriver.save` ends, even if it fails or is cancelled. Clean-ups run in
   * reverse order of registration.
   */
  defer(what: string, cleanUp: (access: ClusterAccess) => Promise<unknown>): void;
  /**
   * Until `BackupDriver.save` ends, makes the member run `undo` by itself if Perdure dies or freezes, or if the volume of
   * `directory` is filling up. The driver must notice if that has spoiled its copy.
   */
  lease(member: string, undo: Command, directory: string): Promise<void>;
}

export interface Saved<Index> {
  /** What a restore needs besides the files. It is stored as JSON, so every later release must be able to read it. */
  readonly index: Index;
  /** The name of a member that responded. The profile's `survey` command runs in this member. */
  readonly member: string;
  /** One sentence for the report, which says which parts of the data are consistent with each other. */
  readonly guarantee: string;
  /** False if some data was read while it could change. */
  readonly isConsistent: boolean;
  /** The row or key counts of the source. Omit them only if counts are not wanted. */
  readonly counts?: readonly CountRow[] | undefined;
  /** Present if the backup lacks data that the source has now. The user then has to accept that. */
  readonly lack?: string | undefined;
  /**
   * The data that the backup leaves out. `altered` marks data that a restore would change or drop. If any entry is
   * marked `altered`, the backup never counts as verified.
   */
  readonly missing?: readonly { readonly name: string; readonly reason: string; readonly altered?: true }[];
}

interface Restoring<Index> {
  readonly index: Index;
  readonly isTest: boolean;
  /** Identifies the restore, and stays the same when it resumes. */
  readonly token: string;
  /** The pod names of the restored set, in order. They may differ from the source's in name and number. */
  readonly members: readonly string[];
}

/** One member's new volumes, in a pod that has the database's image and runs no server. */
export interface LoadAccess<Index> extends Restoring<Index> {
  readonly member: string;
  /** Runs a command in this pod. The placeholders `{locations}` and `{host}` are filled in too. */
  text(command: Command, values?: Values): Promise<string>;
  /** Sends a stored file to a command. */
  feed(file: string, command: Command, values?: Values): Promise<void>;
}

export interface RestoreAccess<Index> extends ClusterAccess, Restoring<Index> {
  /** Sends a stored file to a command in a member. */
  feed(file: string, member: string, command: Command, values?: Values): Promise<void>;
}

export interface BackupDriver<Index = unknown> {
  /**
   * Takes the backup. Rejects with the reason if the members cannot prove that the backup has every acknowledged write,
   * apart from the data listed in `missing`.
   */
  save(access: SaveAccess): Promise<Saved<Index>>;
  /**
   * Why the backup cannot be restored into this StatefulSet, for example because the set has too few members. Called
   * before anything is created.
   */
  whyUnfit?(index: Index, set: StatefulSet, members: readonly string[]): string | null;
  /** Runs once for each member, before any member starts. */
  load?(access: LoadAccess<Index>): Promise<void>;
  /** True if members may become Ready only after `restore`. `restore` then starts as soon as their containers run. */
  readonly restoresUnready?: boolean;
  /**
   * Whether this member may be unable to start until `restore` has set up the other members. If so, the driver's
   * `restore` is responsible for waiting until the member has started.
   */
  startsLate?(index: Index, member: string): boolean;
  /**
   * Called after all members have started, and resolves when the database serves the data. An implementation must:
   * - Prove, before writing anything, that the members have not joined another cluster, such as the source.
   * - Be safe to call again after an interruption, when clients may already have written to the database.
   */
  restore(access: RestoreAccess<Index>): Promise<void>;
  /** Reads all data of the restored database. `checksums` is true if the backup recorded checksums. */
  count(access: RestoreAccess<Index>, checksums: boolean): Promise<readonly CountRow[]>;
}

/**
 * A separate server in which the database may keep its metadata, such as ZooKeeper for Kafka. A restored database gets
 * its own empty instance of that server.
 */
interface MetadataStore {
  /** The server's name in messages. */
  readonly title: string;
  readonly profile: DataProfile;
  /** The host names at which the database's members reach the server. Empty if no member that responds uses it. */
  hosts(database: ClusterAccess): Promise<readonly string[]>;
  /** Rejects with the reason if a copy of the server's StatefulSet could join the original. */
  check(store: ClusterAccess): Promise<void>;
}

/** What a partial backup holds and omits. Both fields are plural nouns, such as `definitions` and `messages`. */
export interface PartialScope {
  readonly has: string;
  readonly lacks: string;
}

/**
 * Describes how a database is backed up by a `BackupDriver`. A driver is code, so built-in profiles can have one but
 * user-defined profiles cannot. A driver's backups use version 4 of the backup format, and restoring or testing one
 * starts every member.
 */
export interface ClusterBackup
  extends Omit<BackupProfile, 'save' | 'load' | 'read' | 'count' | 'files' | 'loadsEveryMember' | 'log'> {
  readonly survey: Command;
  readonly driver: BackupDriver;
  /** True if the driver saves and restores all StatefulSets of a cluster together. */
  readonly spansSets?: boolean;
  readonly metadataStore?: MetadataStore;
  /**
   * True if the database may hold data in memory that its files lack. A restore in place then backs up the running
   * database first.
   */
  readonly isInMemory?: boolean;
  /**
   * Set if the backup leaves out the database's main data. Such a backup cannot be used to roll back a change, and is
   * not restored in place.
   */
  readonly partial?: PartialScope;
}

/**
 * Describes how a sharded cluster is backed up. The same profile matches a database with or without sharding, so
 * `isSharded` decides whether this backup applies.
 */
export interface ShardedBackup extends ClusterBackup {
  /** Whether the session's members run as a part of a sharded cluster. False if no member can be asked. */
  isSharded(session: Session): Promise<boolean>;
  /** Asks the database for the names of the cluster's StatefulSets. `access.partners` holds the candidates. */
  findSets(access: ClusterAccess): Promise<readonly string[]>;
}

/** A driver throws this error if the restored members have joined another cluster. The restore then stops them. */
export class JoinedOtherCluster extends OperationError {}
