import { type LockWait, type Service, type Slots, type Symptoms, validityOf } from '../service.ts';

interface Waiting {
  readonly sessions: number;
  readonly seconds: number;
  /** The session at the head of the queue. A prepared transaction has the PID 0. */
  readonly blocker: { readonly pid: number; readonly role: string | null; readonly state: string | null } | null;
}

/** The fields of observe.sql that concern clients. */
export interface ServiceRow {
  readonly connections?: readonly Slots[];
  /** Whether the user may see what other users' sessions wait for. */
  readonly seesSessions?: boolean;
  readonly waiting?: Waiting | null;
  readonly collationMismatch?: string | null;
  readonly ssl?: boolean;
  readonly certificate?: string | null;
  readonly databases: readonly { readonly name: string; readonly age: number }[];
}

function lockWaitOf({ sessions, seconds, blocker }: Waiting): LockWait {
  if (blocker === null) return { sessions, seconds };
  const { pid, role, state } = blocker;
  if (pid === 0) return { sessions, seconds, blocker: 'a prepared transaction (see pg_prepared_xacts)' };
  if (role === null) return { sessions, seconds, blocker: `background process ${pid}` };
  const release = `SELECT pg_terminate_backend(${pid})`;
  return { sessions, seconds, blocker: `process ${pid} (role ${role}, ${state})`, release };
}

export const serviceOf = (row: ServiceRow): Service => ({
  connections: row.connections,
  lockWait: row.waiting ? lockWaitOf(row.waiting) : row.seesSessions ? null : undefined,
  certificate: row.ssl === false ? null : validityOf(row.certificate),
  collationMismatch: row.collationMismatch,
  oldest: row.databases?.toSorted((a, b) => b.age - a.age)[0],
});

export const SYMPTOMS: Symptoms = {
  connectionLimit: 'max_connections',
  login: { full: /FATAL: +(sorry, too many clients already|remaining connection slots are reserved)/ },
  // The message follows the first label, whatever log_line_prefix is. Further lines of a message start with a tab.
  line: /^(?!\t)(?:(?!: {2}).)*?\b(?:LOG|WARNING|ERROR|FATAL|PANIC): {2}(?:[0-9A-Z]{5}: )?(.*)/,
  log: {
    // An untracked child is an orphan, such as a probe, that the server adopted as PID 1.
    ProcessKilled: /^(?!untracked)([A-Za-z ]+|background worker "[^"]*") \(PID \d+\) was terminated by signal \d/,
    SharedMemoryFull: /^could not resize shared memory segment "[^"]*" to \d+ bytes: No space left/,
    LockTableFull: /^out of shared memory/,
    CorruptionLogged:
      /^(invalid page in block \d|page verification failed|missing chunk number \d|could not access status of transaction \d|index "[^"]*" contains (unexpected zero|corrupted) page|could not open file "(base|global|pg_tblspc)\/[^"]*"( \(target block \d+\))?: (No such file|previous segment)|could not read blocks? [\d.]+ in file)/,
    OpenFilesExhausted: /^(out of file descriptors|(could not [a-z ]+("[^"]*")?|\w+ failed): Too many open files)/,
    CollationMismatchLogged: /^collation "[^"]*" has (version mismatch|no actual version)/,
    SequenceExhausted: /^nextval: reached (maximum|minimum) value of sequence/,
    ConnectionsRejected: /^(sorry, too many clients already|remaining connection slots are reserved)/,
    CertificateRejected: /^could not accept SSL connection: \S+ alert certificate expired/,
  },
};
