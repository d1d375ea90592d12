// How `why` tries a database as a client does: over the network, with the database's own client program.
import type { AccountDriver } from './account-driver.ts';
import type { Peer, Session } from './driver.ts';
import attempt from './shell/attempt.sh?raw' with { type: 'text' };
import { shell } from './shell/script.ts';

/** An account that does not exist, so a failed login with it locks nothing. */
export const PROBE_USER = 'perdure_probe';
/** Longer than the limit in attempt.sh, so that the script can report a server that does not answer. */
export const ATTEMPT_TIMEOUT_MS = 12_000;

/** Begins the line with which an attempt that succeeded says why its session cannot write. */
export const READ_ONLY = 'read-only: ';

export interface Attempt {
  readonly host: string;
  readonly port: number;
  /** Empty for the database's default user. */
  readonly user: string;
  /** Empty to send none. */
  readonly password: string;
  readonly database: string;
  /** The client refuses a connection without TLS. */
  readonly needsTls?: boolean;
}

/** Why an account must not be tried, or why no password opens it. */
export type Restriction = 'lockable' | 'delayed' | 'local' | 'expired';

export interface ClientDriver {
  readonly port: number;
  /** The port on which members connect to each other, if it is not that of clients. */
  readonly peerPort?: number;
  /** Matches the schemes of connection URLs. */
  readonly schemes: RegExp;
  /** The variables that give the server its accounts. */
  readonly conventions: AccountDriver['conventions'];
  /** The variables that name the database which the image creates. */
  readonly databases?: readonly string[];
  /** A server may have no accounts, so an attempt without one can succeed. */
  readonly mayBeOpen?: true;
  /** The server blocks a host that keeps connecting without a handshake, so its port is never just opened and closed. */
  readonly needsHandshake?: true;
  /** The server treats clients by their address, and `attempt` needs nothing from a member but the client program. */
  readonly triesFromClients?: true;
  /** Logs in and reads. Resolves with the client's error, a `READ_ONLY` line, or null. Rejects if the client could not be run. */
  attempt(session: Session, from: Peer, attempt: Attempt): Promise<string | null>;
  /**
   * Present if failed logins can lock an account. It logs in as the administrator, and prints a `Restriction` and a
   * user name on each line. The name `*` stands for all users.
   */
  readonly restrictions?: readonly string[];
  /** Prints a name and a count on each line, for the errors that the server returns to clients without logging them. */
  readonly errorCounts?: readonly string[];
  /** Patterns for the client's error. They are tested in this order. */
  readonly errors: {
    /** The probe lacks something that real clients may have, such as a certificate. */
    readonly inconclusive: RegExp;
    /** The server does not accept this account or password. */
    readonly rejected: RegExp;
    /** Any other error that comes from the server. */
    readonly server: RegExp;
  };
  /** Matches the errors that an account of the server's own variables can get although no client uses it that way. */
  readonly mayBeUnused?: RegExp;
  /** Matches a rejection that depends on the client's address, and captures that address. */
  readonly rejectsAddress?: RegExp;
  /** Matches what the server logs or counts when a read-only session tries to write. */
  readonly refusesWrite?: RegExp;
}

/** The form that `printf %b` reads, so that a value with a newline fits on one line. */
const escaped = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');

/**
 * Runs scripts that call `report` with the client's command line. The account travels on standard input, because the
 * arguments of an exec request end up in audit logs.
 */
export async function attemptWith(
  scripts: readonly string[],
  session: Session,
  from: Peer,
  { host, port, user, password, database }: Attempt,
  ...args: readonly string[]
): Promise<string | null> {
  const input = [user, password, database].map((each) => `${escaped(each)}\n`).join('');
  const command = shell([attempt, ...scripts], host, `${port}`, ...args);
  const output = await session.exec(from, command, { input, timeoutMs: ATTEMPT_TIMEOUT_MS });
  const [, status, text = ''] = /^status (\d+)\n([\s\S]*)/.exec(output) ?? [];
  if (status === undefined) throw new Error('the client gave no result');
  if (status === '124' || status === '143') return 'timed out without an answer';
  return status === '0' ? (text.split('\n').find((line) => line.startsWith(READ_ONLY)) ?? null) : text.trim();
}
