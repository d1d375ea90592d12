// The interface that a database implements for point-in-time recovery if its log positions are not integers, or if its
// log must be parsed to be replayed.
import type { Command } from './backup-profile.ts';

/**
 * A position in the log, in a format that is private to the log driver. Cursors are stored, so every later release of
 * Perdure must be able to read them.
 */
export type Cursor = string;

/** Runs commands in the leader's container. */
export interface LogSource {
  text(command: Command): Promise<string>;
  /** Streams a command's output. The stream ends with an error if the command failed or some of its output was lost. */
  stream(command: Command): AsyncIterable<Buffer>;
}

/** The log cannot be continued from a cursor, and retrying will not help. */
export class LogBroken extends Error {}

/** The end of the leader's log. */
export interface LogEnd {
  /** The database's ID, in letters and digits. Archived log pieces apply only to a backup with the same ID. */
  readonly database: string;
  /** The log up to `cursor` has every write that was acknowledged by this time. */
  readonly time: string;
  readonly cursor: Cursor;
  /**
   * The cursors that are not in the leader's history. This is a subset of the `earlier` argument of `LogDriver.end`.
   */
  readonly diverged: readonly Cursor[];
  /**
   * Yields the log after `from`, which is one of the `earlier` cursors passed to `LogDriver.end`. Returns the cursor at
   * which the read ended.
   * @throws LogBroken
   */
  read(from: Cursor): AsyncGenerator<Buffer, Cursor>;
  /** Call it after `read`. Describes each thing in that part of the log that a replay would not reproduce faithfully. */
  unreplayable?(): readonly string[];
}

/**
 * Access to the loader pod, which has just loaded the backup onto the restored volumes. The `{locations}` placeholder
 * is filled in for commands that run there.
 */
export interface ReplayAccess {
  /** The cursor from just before the backup. The exact start position is recorded in the backup's data. */
  readonly from: Cursor;
  /** The cursor at the end of the last log piece in `pieces`. */
  readonly to: Cursor;
  /** Set if the volumes have more than a backup. They then have exactly the log up to `from`. See `Replayed.own`. */
  readonly own?: Cursor | undefined;
  readonly at: string | undefined;
  /** The cursor of a `Measurement`. If the replay reaches it, it measures the restored database there. */
  readonly marker?: Cursor | undefined;
  /** The log pieces, in order. They may overlap each other and the backup. */
  readonly pieces: readonly (() => AsyncIterable<Buffer>)[];
  backup(): AsyncIterable<Buffer>;
  text(command: Command): Promise<string>;
  feed(command: Command, input: AsyncIterable<Buffer>): Promise<void>;
}

export interface Replayed {
  /**
   * The time up to which the log was actually replayed. It can differ from the requested time if the log's timestamps
   * are coarse.
   */
  readonly until?: string | undefined;
  readonly notes?: readonly string[];
  /** Reasons why the replayed data may differ from the source's. With any of them, the restore is not verified. */
  readonly doubts?: readonly string[];
  /** What the profile's `count` printed before the replay. */
  readonly counts?: string;
  /** The restored database's `Measurement.counts` at `marker`. */
  readonly markerCounts?: string | undefined;
  /** Where a later replay continues. Only a driver that has `readStopped` reports it, and only without `at`. */
  readonly progress?: {
    /** How far the data has got in the source's log. */
    readonly reached: Cursor;
    /** The end of the log that the restored server has written itself. */
    readonly own: Cursor;
  };
}

/** Access to a loader pod on the volumes of a server that has stopped. */
export type StoppedAccess = LogSource & Pick<ReplayAccess, 'backup' | 'feed'>;

/** What a database held at one place in its log. */
export interface Measurement {
  readonly cursor: Cursor;
  /** Rows like those of the profile's `count`. */
  readonly counts: string;
}

/** The configuration files in the data directory, which no log has. A standby gets them with each piece. */
export interface SettingsFiles {
  /** Prints them on the running server. */
  readonly read: Command;
  /** Prints where they are, if the server may store a password in them. */
  readonly directory?: Command;
  /** Reads that output from stdin, and gives loaded files the same. */
  readonly write: Command;
}

/** A client can write without the log. Before a standby replaces its source, this shows whether it has such writes. */
export interface Audit {
  /** Like `LogDriver.measure`, but it may take a brief lock. Undefined if the database changed too much meanwhile. */
  measure(source: LogSource): Promise<Measurement | undefined>;
  /**
   * They print the rows of a profile's `logins.read` and the definitions of all objects, for the running server and for
   * the files after a replay.
   */
  readonly catalog: Readonly<Record<'running' | 'replayed', Command>>;
  /** By the kind and name of each object. */
  definitionsIn(catalog: string): ReadonlyMap<string, string>;
}

export interface LogDriver {
  readonly settings?: SettingsFiles | undefined;
  readonly audit?: Audit | undefined;
  /**
   * Finds the end of the log, without writing to the database. If the server keeps no usable log, `unavailable` says
   * how to configure it.
   */
  end(
    source: LogSource,
    earlier: readonly Cursor[],
    purpose: 'backup' | 'archive',
  ): Promise<LogEnd | { readonly unavailable: string }>;
  /**
   * Measures the source at an exact place in its log, just before `end` is called. If a driver lacks this, or returns
   * undefined, the profile's `survey` and `count` run before and after `end`, which proves less about a busy database.
   */
  measure?(source: LogSource): Promise<Measurement | undefined>;
  /**
   * Returns a reason if the log cannot be replayed onto a backup. `messages` is the stderr of that backup's `save`
   * command.
   */
  whyNoBase?(messages: string): string | null;
  /**
   * Like `end`, for a server that has stopped since its log was read up to `from`. A standby needs it.
   * @throws LogBroken unless the server has shut down cleanly
   */
  readStopped?(access: StoppedAccess, from: Cursor): Promise<Omit<LogEnd, 'database' | 'diverged'>>;
  /** Replays the log up to `at` if that is set, and otherwise up to `to`. Rejects if the replay ends early. */
  replay(access: ReplayAccess): Promise<Replayed>;
}
