import type { Peer, Session } from '../../operations/databases/driver.ts';
import type { Reply } from '../history.ts';

/** The port and credentials that a client logs in with. They are discovered inside a member's container. */
export interface Login {
  /** The port on which members serve clients. */
  readonly port: number;
  /** Variables for the client. They are sent on its standard input, so that no password is in a command line. */
  readonly env: Readonly<Record<string, string>>;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** All hosts that the client may connect to, for clients that find the leader themselves. */
  readonly hosts: readonly string[];
  /** True if the client runs inside `member`. Such a client must write to that member only. */
  readonly isBeside: boolean;
  /** The member that the client runs in. If the client runs in a separate pod, the member whose settings it uses. */
  readonly member: Peer;
  readonly login: Login;
}

/** One request to a running client. */
export interface Exchange {
  readonly send: string;
  /**
   * Parses the reply from the non-empty lines of stdout and stderr so far. Returns undefined while the reply is
   * incomplete.
   */
  readonly reply: (lines: readonly string[]) => Reply | undefined;
}

/** A client that keeps its connection, and reads requests from its standard input. */
export interface DialogClient {
  readonly kind: 'dialog';
  readonly command: readonly string[];
  /** A probe that writes nothing. It is acknowledged if the server accepts writes, and refused by a follower. */
  readonly hello?: Exchange;
  readonly write: (value: number) => Exchange;
  /** True if the client reconnects by itself. Such a client is kept running after an error. */
  readonly reconnects?: boolean;
}

/** A client that runs once per write. If it succeeds, the write is acknowledged. Otherwise the outcome is unknown. */
export interface CommandClient {
  readonly kind: 'command';
  readonly command: (value: number) => readonly string[];
}

/** A client that numbers its writes from 0, paces them itself, and prints their outcomes. */
export interface StreamClient {
  readonly kind: 'stream';
  /** Builds the client's command. `batch` differs for each run, which keeps the values unique (see BATCH_SIZE). */
  readonly command: (batch: number, writesPerSecond: number) => readonly string[];
  readonly reply: (line: string) => (Reply & { readonly index: number }) | undefined;
}

type WorkloadClient = DialogClient | CommandClient | StreamClient;

/** A stream client's write has the value `batch * BATCH_SIZE + index`. */
export const BATCH_SIZE = 1_000_000;

export type Settings = Readonly<Record<string, string>>;

/** A setting under which the database acknowledges a write that it can still lose. */
export interface SettingRule {
  readonly setting: string;
  /**
   * The event that can lose the write: a `crash` before the write is on disk, or a `failover` before it has reached
   * another member.
   */
  readonly risk: 'crash' | 'failover';
  readonly isUnsafe: (value: string, settings: Settings) => boolean;
  readonly fix: string;
}

/** Adds unique numbers to a database and reads them back, with the client in the database's own image. */
export interface Workload {
  /** True if only a leader acknowledges writes. False if followers accept writes too, or forward them to the leader. */
  readonly singleLeader: boolean | ((settings: Settings) => boolean);
  /** The combined rate of all writers. */
  readonly writesPerSecond: number;
  /** How long the workload's client may take to start and connect. Default: 3 s. */
  readonly startMs?: number;
  /**
   * If set, no writers run inside members. They would test nothing extra, because this workload's client always sends
   * its writes to the leader.
   */
  readonly onlyClientPods?: true;
  /** The command that keeps a client pod running. It is needed for images that have no shell. */
  readonly idle?: readonly string[];
  /**
   * Creates the objects that the writers need, such as a table. Runs on the leader if there is one. The drill retries
   * this call until it succeeds.
   */
  prepare(session: Session, member: Peer): Promise<Login>;
  client(endpoint: Endpoint): WorkloadClient;
  /**
   * Returns every value that the member holds, including duplicates. Returns null for a member without data, such as an
   * arbiter.
   */
  read(session: Session, member: Peer, login: Login): Promise<readonly number[] | null>;
  /** The running server's values of the settings in `rules`. */
  settings(session: Session, member: Peer): Promise<Settings>;
  readonly rules: readonly SettingRule[];
}
