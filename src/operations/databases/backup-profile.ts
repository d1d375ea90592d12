import type { Container } from '../base/observed.ts';
import type { AccountDriver } from './account-driver.ts';
import type { Session } from './driver.ts';
import type { LogMembers, LogNeeds } from './log/settings.ts';
import type { LogDriver, SettingsFiles } from './log-driver.ts';

/**
 * A command that runs in the database's container. A placeholder argument such as `{state}` is replaced by its value,
 * which may be empty.
 */
export type Command = readonly string[];

/** A backup whose files restic copies straight from the volumes. */
export interface FileBackup {
  /**
   * Enters backup mode and prints `started`. After reading a line from stdin, leaves backup mode and prints `stopped
   * STATE`. Exits when stdin closes.
   */
  readonly hold: Command;
  /** Prints the rest of the backup: what `load` needs besides the files. `{state}` is the STATE from `hold`. */
  readonly rest: Command;
  /**
   * The data locations that restic skips, because the `rest` command saves them. Each is named by the role that
   * `survey` prints for it, such as `wal`.
   */
  readonly exceptRoles: readonly string[];
  /** The top-level entries to skip in each location, keyed by the location's role. */
  readonly exclude: Readonly<Record<string, readonly string[]>>;
  /** Patterns for file names to skip at any depth. */
  readonly excludeNames: readonly string[];
}

export interface LogCommands {
  /** Writes a timestamped record to the database's transaction log, and prints the record's position as JSON. */
  readonly mark: Command;
  /** Prints the log from position `{from}` in term `{fromTerm}` to position `{to}` in term `{term}`. */
  readonly save: Command;
  /** Reads the pieces that `save` printed, in order. They may overlap. */
  readonly load: Command;
  /** The setting that controls how much log a member retains. */
  readonly keptBy?: string;
  /** Built-in profiles only: the settings that the members lack for shipping the log. */
  readonly needs?: (members: LogMembers) => Promise<LogNeeds>;
  /** Prints a checksum of the log just before the positions `{marked}` and `{to}`, or nothing if that log is gone. */
  readonly digest?: Command;
  /**
   * Prints a line for each thing in the range of `save` that cannot be replayed onto a backup
   * with these `{locations}`. The range begins at about the time `{since}`.
   */
  readonly unreplayable?: Command;
  /**
   * For a log that does not fit on the volume. `room` prints the free bytes. `replay` replays the
   * loaded log of `{term}` up to the time `{at}` and deletes it, so that more can be loaded.
   */
  readonly batches?: { readonly room: Command; readonly replay: Command };
  /**
   * Built-in profiles only, for a standby. They run on the volumes of a stopped server. `end` prints the `term` and the
   * `position` at which a clean shutdown has ended the log, as JSON. `save` is like the one above. `follows` fails unless
   * the server has been a follower in `{term}` until it stopped, or has no data.
   */
  readonly stopped?: { readonly end: Command; readonly save: Command; readonly follows: Command };
  /** Built-in profiles only. */
  readonly settings?: SettingsFiles;
}

/** How a database is backed up, restored, verified, and isolated from its source. See docs/backup-profiles.md. */
export interface BackupProfile {
  /** Prints where the running database keeps its data, and what `save` leaves out. */
  readonly survey?: Command;
  /**
   * Built-in profiles only: checks `leader` against the external service that elects leaders, such as Redis Sentinel.
   * Rejects if the service names another member. Returns a warning if the service cannot confirm any leader.
   */
  readonly confirmLeader?: (session: Session, leader: string) => Promise<string | undefined>;
  /**
   * Built-in profiles only: prints the survey's `state` row without reading or locking a table. A log run notes that
   * before it stores its piece, and surveys afterwards.
   */
  readonly state?: Command;
  /** Prints the data. */
  readonly save: Command;
  /** Used instead of `save` if a mover (a helper pod that mounts the volumes) can reach the backup store. */
  readonly files?: FileBackup;
  /**
   * True if `save` prints the values exactly as the database stores them, and `load` does not convert them. Matching
   * backup checksums then prove that the restored values equal the source's.
   */
  readonly verbatim?: boolean;
  /**
   * Prints how much data the database holds. The command runs at two points:
   * - On the source, after `save`. `{state}` is the state that `survey` printed.
   * - On the restored database, without `{state}`.
   * If `{checksums}` is `true`, the command should add checksums of the values, even if they are costly to compute.
   */
  readonly count?: Command;
  /** Loads the output of `save` onto new volumes, at the `{locations}` that the survey reported. */
  readonly load: Command;
  /** Built-in profiles only: the least memory limit of a loader, which otherwise has its member's. */
  readonly loaderMemory?: string;
  /**
   * Built-in profiles only: for the `volatile` data of the survey. `save` prints all of it as text, or fails. A line with
   * the fields `\.` and NAME precedes each object that has data. `load` reads that text after a `recover` without a log.
   */
  readonly volatile?: { readonly save: Command; readonly load: Command } | undefined;
  /**
   * True if `load` must run for each member, because the members cannot copy the restored data from the first member.
   * All members then start together. `load` gets two more placeholders: `{members}` has the pod names, and `{token}`
   * identifies the restore.
   */
  readonly loadsEveryMember?: boolean;
  /**
   * Set this if `load` needs to resolve the member's own DNS name. Cluster DNS has no such record yet, so the loader
   * pod gets a `hostAliases` entry for it.
   */
  readonly resolvesOwnName?: boolean;
  /**
   * Replays the loaded log up to the time `{at}`, and prints the result as JSON. Runs before any member starts.
   * `{term}` selects the branch of the log to replay, such as a PostgreSQL timeline.
   */
  readonly recover?: Command;
  /**
   * Reads a user name and a password, one line each. If the loaded files have that account, and it has a password, it
   * gets this one instead. Only built-in profiles have it.
   */
  readonly adoptPassword?: Command;
  /** Carries the logins of a running database over to loaded files. Only built-in profiles have it. */
  readonly logins?: {
    /**
     * Prints a row for each account: `account`, its name in hex, 00 and its host or database in hex, 1 if it may log in,
     * and its credentials as one word. A row `identity` has the database's own ID. Anything but that and the
     * following rows is only for `write`.
     * - `object`, its ID, and its name if that lasts longer: something that a privilege or a safeguard can concern.
     * - `privilege`, its holder's name in hex, what it allows as one word, and the IDs and names of its objects.
     * - `safeguard`, its description, and optionally the IDs and names of its objects, and its value.
     */
    readonly read: Command;
    /**
     * Reads a line that says whether to `lock` or `keep` all other accounts, and then the output of `read`. Absent if the
     * server's configuration has the accounts, and its data does not.
     */
    readonly write?: Command;
  };
  /** The accounts that `adoptPassword` is run for, besides those that the database's `AccountDriver` finds. */
  readonly accounts?: AccountDriver['conventions'];
  /** Removes the files that only the first start needed. */
  readonly finish?: Command;
  /** Reads and prints all data of a running database. */
  readonly read: Command;
  /**
   * The database's own integrity checks. `stage` says whether a check runs on the files right after `load`, or on the
   * restored server.
   */
  readonly checks?: readonly { readonly name: string; readonly stage: 'files' | 'server'; readonly command: Command }[];
  /**
   * Makes the restored server write to its volume and sync that write, without changing the user's data. Prints a
   * `detail` row if that is proved, `skipped` if the server persists nothing, or `unknown`. A `failed` row means that
   * the server tried and could not. Any other ending proves nothing.
   */
  readonly durableWrite?: Command;
  /** Prints the result of a user's `{query}` in `{database}`. */
  readonly query?: Command;
  /** False if a restored database does not report the position that its source had. */
  readonly keepsPosition?: boolean;
  /**
   * How the log is archived and replayed. A user-defined profile gives commands. A built-in profile may give a
   * `LogDriver` instead, which makes the `recover` command unnecessary.
   */
  readonly log?: LogCommands | LogDriver;
  /** Replacements to apply to the commands, variables and configuration of a restored set. */
  readonly rewrite?: readonly { readonly match: string; readonly to: string }[];
  /** If one of these patterns matches a restored set's settings, the set would connect to its source. */
  readonly shares?: readonly { readonly match: string; readonly says: string }[];
  /**
   * Built-in profiles only: whether this line tells members where their peers are. The line comes from a script, a file
   * or a variable (`NAME=VALUE`).
   */
  readonly namesPeers?: (line: string) => boolean;
  /** A warning for a restore that creates the workload. `settings` has the lines of the workload's configuration. */
  readonly restoreWarning?: (containers: readonly Container[], settings: readonly string[]) => string | undefined;
  /** Whether a server with these surveyed settings archives its own log. `recover` keeps that on if they have `archived_term`. */
  readonly archivesItself?: (settings: Readonly<Record<string, string>>) => boolean;
  /** The variable that names the namespace in which a member looks for its peers. */
  readonly namespaceVariable?: string;
  /**
   * The annotations that mark a ConfigMap or Endpoints object as holding the leader state. The object must also have
   * the members' labels.
   */
  readonly stateAnnotations?: readonly string[];
}
