// How well a member serves its clients. Drivers measure this, and members/service.ts and members/logs.ts judge it.
import { X509Certificate } from 'node:crypto';

/** A limit on the connections of ordinary clients. */
export interface Slots {
  /** Whom the limit applies to, such as `role app`. Absent for the limit of the whole server. */
  readonly scope?: string | null;
  /** Excludes Perdure's own connection. */
  readonly used: number;
  /** Excludes the slots that are reserved for administrators. */
  readonly limit: number;
  readonly setting: string;
}

/** The sessions that have waited at least 30 s for a lock. It never includes the text of a statement. */
export interface LockWait {
  readonly sessions: number;
  readonly seconds: number;
  readonly blocker?: string | undefined;
  /** The statement that ends the blocker. */
  readonly release?: string | undefined;
}

/** In milliseconds since the epoch. */
export interface Validity {
  readonly from?: number;
  readonly until: number;
}

/** Undefined means that a value could not be read, and null that there is nothing to report. */
export interface Service {
  readonly connections?: readonly Slots[] | undefined;
  readonly lockWait?: LockWait | null | undefined;
  readonly certificate?: Validity | null | undefined;
  /** The database whose oldest unfrozen transaction is closest to wraparound. */
  readonly oldest?: { readonly name: string; readonly age: number } | undefined;
  /** A database whose indexes were built with another version of the library that sorts its text. */
  readonly collationMismatch?: string | null | undefined;
  /** Why Perdure could not log in, if the member's other facts come from a supervisor. */
  readonly loginError?: string;
}

export type LoggedTrouble =
  | 'ProcessKilled'
  | 'SharedMemoryFull'
  | 'LockTableFull'
  | 'CorruptionLogged'
  | 'OpenFilesExhausted'
  | 'CollationMismatchLogged'
  | 'SequenceExhausted'
  | 'ConnectionsRejected'
  | 'CertificateRejected';

/** The messages by which a database shows that it fails its clients. */
export interface Symptoms {
  /** The setting that limits the server's connections. */
  readonly connectionLimit: string;
  /** Patterns for the error of Perdure's own login. */
  readonly login: { readonly full?: RegExp; readonly busy?: RegExp };
  /** Matches a log line that the server began. Group 1 is the message. */
  readonly line: RegExp;
  /** Patterns for that message. Anchor them at its start, because the rest may quote a client. */
  readonly log: Readonly<Partial<Record<LoggedTrouble, RegExp>>>;
}

/** Reads a certificate from the base64 text between its PEM markers. Returns undefined if it cannot be parsed. */
export function validityOf(base64: string | null | undefined): Validity | undefined {
  if (!base64) return undefined;
  try {
    const { validFrom, validTo } = new X509Certificate(Buffer.from(base64, 'base64'));
    return { from: Date.parse(validFrom), until: Date.parse(validTo) };
  } catch {
    return undefined;
  }
}
