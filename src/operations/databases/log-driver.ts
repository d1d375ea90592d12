// Point-in-time recovery for a log whose positions are not integers, or that must be parsed to be replayed.
import type { Command } from './backup-profile.ts';

/** A place in the log that only its driver can interpret. It is stored, so every later release must be able to read it. */
export type Cursor = string;

/** The leader's container. */
export interface LogSource {
  text(command: Command): Promise<string>;
  /** Fails at the end unless the command succeeded and all its output arrived. */
  stream(command: Command): AsyncIterable<Buffer>;
}

/** The log cannot be continued from a cursor, however often that is tried. */
export class LogBroken extends Error {}

/** The end of the leader's log. */
export interface LogEnd {
  /** Letters and digits. Logs with different values never continue each other. */
  readonly database: string;
  /** The log up to `cursor` has every write that was acknowledged by then. */
  readonly time: string;
  readonly cursor: Cursor;
  /** Those of the earlier cursors that are not part of the leader's history. */
  readonly diverged: readonly Cursor[];
  /** Yields the log after one of the earlier cursors, and returns the cursor of its end. @throws LogBroken */
  read(from: Cursor): AsyncGenerator<Buffer, Cursor>;
}

/** The loader, after the backup has been loaded. Its commands get `{locations}`. */
export interface ReplayAccess {
  /** From just before the backup. The backup itself has the exact place. */
  readonly from: Cursor;
  /** The end of the last piece. */
  readonly to: Cursor;
  readonly at: string | undefined;
  /** In order. They may overlap each other and the backup. */
  readonly pieces: readonly (() => AsyncIterable<Buffer>)[];
  backup(): AsyncIterable<Buffer>;
  text(command: Command): Promise<string>;
  feed(command: Command, input: AsyncIterable<Buffer>): Promise<void>;
}

export interface Replayed {
  /** Replaces `at` if the log's timestamps are too coarse for it. */
  readonly until?: string | undefined;
  readonly notes?: readonly string[];
  /** What the profile's `count` printed before the replay. */
  readonly counts?: string;
}

export interface LogDriver {
  /** Writes nothing to the database. `unavailable` says how a server that keeps no usable log must be configured. */
  end(
    source: LogSource,
    earlier: readonly Cursor[],
    purpose: 'backup' | 'archive',
  ): Promise<LogEnd | { readonly unavailable: string }>;
  /** Why the log cannot be replayed onto a backup whose `save` wrote this to stderr. */
  whyNoBase?(messages: string): string | null;
  /** Rejects unless it has applied everything up to `at`, or else up to `to`. */
  replay(access: ReplayAccess): Promise<Replayed>;
}

export const isLogDriver = (log: object | undefined): log is LogDriver => log !== undefined && 'replay' in log;
