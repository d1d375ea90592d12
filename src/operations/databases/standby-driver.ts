// What failover needs from a database whose commits can wait for a named standby.
// src/operations/failover/README.md has the protocol.
import type { LogMark } from '../base/failover.ts';
import type { Reason } from '../base/reason.ts';
import type { ExecOptions } from './driver.ts';

/** No standby has this name, so a server that waits for it acknowledges nothing. */
export const NO_STANDBY = 'perdure_nobody';

/** Runs a command in one member's database container. */
export type Exec = (command: readonly string[], options?: ExecOptions) => Promise<string>;

interface CommonReport {
  /** Identifies the database, and is the same on all its copies. */
  readonly identity: string;
  /** The term of the latest step that this server has run, or 0. */
  readonly term: number;
  /** The end of its durable log, in bytes. */
  readonly position: number;
  readonly directory: string;
  /** A digest of a leader's own settings, or of the copy that a standby keeps. Null if it keeps none. */
  readonly settings: string | null;
  /** What rules out a failover from this leader, or to this standby. */
  readonly obstacle: Reason | null;
}

export interface LeaderReport extends CommonReport {
  readonly role: 'leader';
  readonly timeline: number;
  /** Of the last bytes of its log. Null if they cannot be read. */
  readonly digest: string | null;
  /** The position of the mark in the question, if the log before it has changed since. */
  readonly rewrittenBefore: number | null;
  readonly port: number;
  /** A commit waits for one of these standbys. Empty if it waits only as the user's own settings say. */
  readonly waitsFor: readonly string[];
  /** The standbys for which the user's own settings make a commit wait. */
  readonly ownWait: readonly string[];
  /** The standbys that are connected, and how much of the log each has made durable. */
  readonly followers: readonly { readonly name: string; readonly position: number }[];
  readonly hasWaitingCommits: boolean;
  /** A session is waiting for the disk to take the log. */
  readonly isWritingLog: boolean;
  /** The database was created within the last minutes. */
  readonly isNew: boolean;
  /** When the database was created, by the clock of its node. It is rounded down to a second. */
  readonly createdAt: number;
  /** False only if it is known to have committed nothing since its start. */
  readonly hasCommitted: boolean;
  /** It retains log for other servers, and would go on doing so as a standby. */
  readonly retainsLog: boolean;
  /** A configuration file with edits that the next reload would apply. */
  readonly unloadedFile: string | null;
}

export interface StandbyReport extends CommonReport {
  readonly role: 'follower';
  /** The name that `attach` has given it. It keeps the name while it is detached. */
  readonly name: string | null;
  /** The name that it has by the user's own settings. */
  readonly ownName: string;
  /** It is attached, under its name and with the present form of the user's own settings. */
  readonly isAttached: boolean;
  readonly isStreaming: boolean;
  /** At each connection, it replaces its log from this position on with its source's. */
  readonly resumesAt: number;
  /** Its replay has stopped before the end of its log, and not at an incomplete last record. */
  readonly hasUnreplayedLog: boolean;
  /** It has replayed nothing since `markOverwritten`. */
  readonly isOverwritten: boolean;
  /** The time since its source last sent anything. Null if it is not connected. */
  readonly silentMs: number | null;
  /** What it met when it tried the leader's address. */
  readonly leader: 'answers' | 'starting' | 'silent' | 'unknown';
  /** What its source must provide for it, such as a replication slot. */
  readonly slot: string | null;
  readonly freeBytes: number;
}

export type ServerReport = LeaderReport | StandbyReport;

/** A server refuses a step whose term is older than that of a step that it has run. */
export interface Term {
  readonly term: number;
}

/** `keepBytes` is how much log a server may keep for its standbys, if its own settings keep none. */
interface Retention {
  readonly keepBytes: number;
}

export interface Question {
  /** A standby also tries this address. */
  readonly leader?: { readonly address: string; readonly port: number } | undefined;
  /** A leader of that database and timeline also compares its log with this. */
  readonly mark?: LogMark | undefined;
}

export interface StandbyDriver {
  /** Changes nothing. */
  report(exec: Exec, question?: Question): Promise<ServerReport>;
  /**
   * True if the directory has no database, or another that was created at or after `since`. False only if it is seen to
   * have this one. It needs no server.
   */
  startsEmpty(
    exec: Exec,
    expected: { readonly directory: string; readonly identity: string; readonly since: number },
  ): Promise<boolean | undefined>;
  /** Whether the leader's log on this timeline is known to differ from what the standby has replayed. It only reads. */
  hasDiverged(leader: Exec, standby: Exec, on: { readonly timeline: number }): Promise<boolean>;
  /** Makes a server's commits wait for `NO_STANDBY`, as soon as it has started. `waitFor` takes that back. */
  silence(exec: Exec, step: Term & { readonly directory: string }): Promise<void>;
  /** Records on a standby that the end of its log may be another server's. */
  markOverwritten(exec: Exec, step: Term): Promise<void>;
  /** Makes the leader's commits wait for one of these standbys. An empty list returns to the user's own settings. */
  waitFor(exec: Exec, step: Term & Retention & { readonly names: readonly string[] }): Promise<void>;
  /** Whether only these standbys can acknowledge a commit now, and one of them has every earlier commit. */
  prove(exec: Exec, step: Term & { readonly names: readonly string[] }): Promise<boolean>;
  /**
   * Makes a standby follow its configured source under this name, or under its own if that is null.
   * @throws Error if the source's host name still resolves to the address `avoid`
   */
  attach(
    exec: Exec,
    step: Term & Retention & { readonly name: string | null; readonly avoid: string | undefined },
  ): Promise<void>;
  /**
   * Disconnects a standby, also across restarts, and returns the final end of its log.
   * @throws Error unless it has this name
   */
  detach(exec: Exec, step: Term & { readonly name: string }): Promise<number>;
  /** Gives a standby a copy of the leader's settings, which the log does not carry. */
  copySettings(leader: Exec, standby: Exec, step: Term): Promise<void>;
  /**
   * Promotes a standby that was detached in this term, and gives it the copied settings for its next start. It waits
   * for `NO_STANDBY`, also after a restart. The step can be repeated.
   */
  promote(exec: Exec, step: Term & { readonly slots: readonly string[] }): Promise<void>;
  /** Makes the leader's files those of a standby like this one, from its next start on. */
  demote(leader: Exec, standby: Exec, step: Term): Promise<void>;
  /** Makes a server lead that has started as a standby on the leader's claim. */
  resume(exec: Exec, step: Term): Promise<void>;
  /** Writes the changed pages, so that a shutdown has little left to do. */
  flush(exec: Exec): Promise<void>;
  /** Shuts the server down without waiting for its clients. The command may fail, because it ends with the container. */
  stop(exec: Exec, directory: string): Promise<void>;
  /** Whether a detached standby's log ends with a clean shutdown of the leader, after the position `since`. */
  hasSeenShutdown(exec: Exec, step: Term & { readonly since: number }): Promise<boolean>;
  /** How many milliseconds a commit would wait for the quickest standby. Null if none has replied. */
  measureWait(exec: Exec): Promise<number | null>;
}
