// The engine's view of a database's log. positions.ts implements it for `LogCommands`, and cursors.ts for a `LogDriver`.
import { type Context, type Messages, OperationError } from '../../base/context.ts';
import type { Command } from '../backup-profile.ts';
import type { Values } from '../cluster-backup.ts';
import type { LogDriver, LogSource, ReplayAccess, Replayed, StoppedAccess } from '../log-driver.ts';
import type { LogMembers, LogNeeds } from './settings.ts';
import type { LogPlace, LogSpan } from './span.ts';

/** The log cannot be continued until there is a new backup. */
export class NeedsBackup extends OperationError {
  readonly needsBackup = true;
}

/** The server keeps no log that can be shipped. */
export class LogUnavailable extends OperationError {}

export const RESTART = 'Take a backup without --log';
export const gapBefore = (base: string): string =>
  `the log has a gap before ${base}: no point in time within it can be restored`;

/** Runs commands in the leader's container. */
export interface LogLeader extends LogSource {
  readonly name: string;
  text(command: Command, values?: Values): Promise<string>;
  rows(command: Command, values: Values): Promise<readonly (readonly string[])[]>;
  json(command: Command): Promise<Record<string, unknown>>;
}

/** The end of a backup or a piece in the store. */
export interface StoredEnd extends LogPlace {
  readonly name: string;
  readonly database: string;
}

/** Reads the span of a stored backup or piece. Undefined if it cannot be read. */
export type ReadSpan = (name: string) => Promise<LogSpan | undefined>;

/**
 * Returns the range of the log that a backup covers. Call it after the data has been copied. `messages` is what the
 * profile's `save` command wrote to stderr.
 */
export type FinishSpan = (copy: {
  readonly messages: string;
  readonly isConsistent: boolean;
}) => Promise<LogSpan | undefined>;

export interface CopiedLog {
  readonly log: LogSpan;
  /** What a replay of the whole piece would not reproduce. */
  readonly reasons: readonly string[];
  /** The same for the part after the newest backup. */
  reasonsSinceBase(): Promise<readonly string[]>;
}

export interface Piece {
  readonly span: LogSpan;
  /** The bytes, or the command that prints them on the leader. */
  readonly content:
    | AsyncIterable<Buffer>
    | { readonly command: Command; readonly values: Values; readonly expectedBytes: number };
  /** Called once the content is stored. */
  finish(): Promise<CopiedLog>;
}

/** The time at which a replay would begin, and the data locations of the backup that it would continue. */
export type Origin = { readonly since: string; readonly locations: string };

/** What the store has of a database's log. */
export interface LogArchive<Saved> {
  /** The name of the newest backup. */
  readonly base: string;
  /** The range of the log that the newest backup covers. */
  readonly span: LogSpan;
  /** Newest first. */
  readonly backups: readonly (LogSpan & StoredEnd)[];
  readonly pieces: readonly StoredEnd[];
  /** The span of the last piece, if it could be read. */
  readonly previous: LogSpan | undefined;
  readonly origins: { readonly piece: Origin; readonly base: Origin };
  /** The unit of positions. */
  readonly unit: string;
  readonly readSpan: ReadSpan;
  /** The time since the reading of the store began. */
  ageMs(): number;
  readonly note: Messages['note'];
  readonly warn: Messages['warn'];
  write(piece: Piece): Promise<Saved>;
}

/** The loader pod of a restore, and the log to apply there. */
export interface LogTarget extends Omit<ReplayAccess, 'from' | 'to' | 'pieces'>, Pick<Context, 'signal' | 'report'> {
  /** The span of the loaded backup, or the place that a standby has reached. */
  readonly base: LogSpan;
  /** The last piece is replayed too, in such a way that more can follow. */
  readonly pauses?: boolean | undefined;
  readonly pieces: readonly (LogSpan & { readonly bytes: number; data(): AsyncIterable<Buffer> })[];
  run(command: Command, values: Values): Promise<unknown>;
  /** Sends a slice of `pieces` to a command unchanged, directly from the store if possible. */
  feedPieces(command: Command, start: number, end: number): Promise<void>;
}

export interface LogMethod extends Pick<LogDriver, 'measure' | 'settings' | 'audit'> {
  /** False if a replay computes values, so that only checksums prove it. */
  readonly isVerbatim: boolean;
  /** The log can be continued after a piece only if that piece's description is readable. */
  readonly needsLastPiece: boolean;
  /** `apply` leaves the rest of the replay to the profile's `recover` command. */
  readonly needsRecover: boolean;
  /** `whyUnusable` writes a mark to the log. */
  readonly checkWrites: boolean;
  /** Only reads. A log has this if a running server can be given the settings that it needs. */
  readonly needs?: ((members: LogMembers) => Promise<LogNeeds>) | undefined;
  /** Why the leader's settings keep its log from being shipped, or undefined if they allow it. */
  whyUnusable(member: LogLeader): Promise<string | undefined>;
  /** Call it before a backup is copied. `readEnds` lists the stored backups, newest first, and then the pieces. */
  beginSpan(
    member: LogLeader,
    readEnds: () => Promise<readonly StoredEnd[]>,
    readSpan: ReadSpan,
  ): Promise<FinishSpan | undefined>;
  /** Rejects if it knows why the log has no backup to start from. `advice` says how to avoid a live copy. */
  explainNoBase?(
    member: LogLeader,
    newest: { readonly name: string; readonly isLive: boolean } | undefined,
    advice: string,
  ): Promise<void>;
  /** Writes the next piece. @throws NeedsBackup, LogUnavailable */
  ship<Saved>(member: LogLeader, archive: LogArchive<Saved>): Promise<Saved>;
  /**
   * The last piece of a server that has stopped, read from its volumes. Only a log that has this can have a standby.
   * Rejects unless the server has shut down cleanly.
   */
  readonly finalPiece?: ((volumes: LogLeader & StoppedAccess, previous: LogSpan) => Promise<Piece>) | undefined;
  /** Rejects unless another member that has stopped can have taken no writes since this span. */
  readonly checkFollowed?: ((volumes: Pick<LogLeader, 'text'>, last: LogSpan) => Promise<unknown>) | undefined;
  /** Applies the pieces to a loaded backup. Returns the result, unless it `needsRecover`. */
  apply(target: LogTarget): Promise<Replayed | undefined>;
}
