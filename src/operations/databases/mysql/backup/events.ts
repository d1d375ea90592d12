// Parses the events of a binary log in format version 4. Each event starts with: time (4 bytes), type (1), server ID
// (4), size (4), end offset (4), flags (2).
import { crc32, inflateSync } from 'node:zlib';
import { LogBroken } from '../../log-driver.ts';
import { recordsIn } from '../../records.ts';
import { type GtidSet, parseGtidSet } from '../gtid-set.ts';

export const HEADER_BYTES = 19;
export const ROTATE = 4;
export const FORMAT = 15;
const MYSQL_GTID = 33;
export const MARIADB_GTID = 162;
/**
 * These event types describe the log file, and belong to no transaction: stop, rotate, previous GTIDs, checkpoint and
 * GTID list.
 */
const OF_FILE = [3, ROTATE, 35, 161, 163];
const IN_USE = 1;

export interface Transaction {
  /** A server UUID, or MariaDB's `domain-server`. */
  readonly source: string;
  readonly number: bigint;
  /**
   * The transaction's time on the server that first committed it, in microseconds since the epoch. MariaDB records only
   * whole seconds, and the start of the committing statement; see commit-times.ts.
   */
  readonly microseconds: number;
}

export interface LogEvent {
  readonly type: number;
  readonly bytes: Buffer;
  readonly hasChecksum: boolean;
  /** Set on the first event of a transaction. */
  readonly begins: Transaction | undefined;
}

/**
 * Parses a MySQL GTID set or a MariaDB GTID list. A MariaDB GTID, such as 0-1-5, is read as transactions 1 to 5 of
 * domain 0 and server 1. Each server gets its own entry in the set, so that a failover to another server is visible.
 */
export const parseGtids = (text: string): GtidSet =>
  parseGtidSet(text.includes(':') ? text : text.replace(/(\d+-\d+)-(\d+)/g, '$1:1-$2'));

export const has = (set: GtidSet, { source, number }: Transaction): boolean =>
  set.get(source)?.some(([first, last]) => first <= number && number <= last) === true;

export const setOf = ({ source, number }: Transaction): GtidSet =>
  new Map([[source, [[/^\d+-\d+$/.test(source) ? 1n : number, number]]]]);

function transactionOf(type: number, event: Buffer): Transaction | undefined {
  if (type !== MYSQL_GTID && type !== MARIADB_GTID) return undefined;
  const body = event.subarray(HEADER_BYTES);
  if (type === MARIADB_GTID)
    return {
      source: `${body.readUInt32LE(8)}-${event.readUInt32LE(5)}`,
      number: body.readBigUInt64LE(0),
      microseconds: event.readUInt32LE(0) * 1e6,
    };
  // The commit timestamp has 55 bits. If the next bit is set, the timestamp from the original server follows.
  const time = body.readUInt8(48) & 0x80 ? 49 : 42;
  return {
    source: body.toString('hex', 1, 17).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    number: body.readBigUInt64LE(17),
    microseconds: body.readUIntLE(time, 6) + body.readUInt8(time + 6) * 2 ** 48,
  };
}

const QUERY = 2;
const LOAD_QUERY = 18;
const COMPRESSED_QUERY = 165;
/** The length of a query event's fixed fields: thread (4 bytes), duration (4), schema length (1), error (2), status length (2). */
const QUERY_FIELDS_BYTES = 13;
/** Only statements that carry rows are longer, and their first word decides. */
const MAX_STATEMENT_BYTES = 2 ** 20;

export interface Query {
  /** The session's default schema. */
  readonly schema: string;
  readonly sql: string;
  /** The error that the statement gave on the source, or 0. */
  readonly error: number;
}

export function queryOf({ type, bytes, hasChecksum }: LogEvent): Query | undefined {
  if (type === LOAD_QUERY) return { schema: '', sql: 'LOAD DATA', error: 0 };
  if (type !== QUERY && type !== COMPRESSED_QUERY) return undefined;
  const body = bytes.subarray(HEADER_BYTES, hasChecksum ? -4 : undefined);
  const rest = body.subarray(QUERY_FIELDS_BYTES + body.readUInt16LE(11));
  const text = rest.subarray(body.readUInt8(8) + 1);
  // The low bits of the first byte say how many bytes of length precede the compressed text.
  const plain = type === QUERY ? text : inflateSync(text.subarray(1 + (text.readUInt8(0) & 7)));
  return {
    schema: rest.toString('utf8', 0, body.readUInt8(8)),
    sql: plain.toString('utf8', 0, MAX_STATEMENT_BYTES),
    error: body.readUInt16LE(9),
  };
}

/** When a logged statement ended, in microseconds since the epoch. Undefined for other events, which have no duration. */
export function endOfStatement({ type, bytes }: LogEvent): number | undefined {
  if (![QUERY, LOAD_QUERY, COMPRESSED_QUERY].includes(type)) return undefined;
  return (bytes.readUInt32LE(0) + bytes.readInt32LE(HEADER_BYTES + 4)) * 1e6;
}

const damaged = (): Error => new LogBroken('a binary log is damaged or encrypted');

/**
 * Yields the format description events and the transactions' events from a binary log stream. The stream must start
 * with a format description event. @throws LogBroken
 */
export async function* eventsIn(stream: AsyncIterable<Buffer>): AsyncGenerator<LogEvent> {
  let hasChecksum: boolean | undefined;
  for await (const bytes of recordsIn(stream, HEADER_BYTES, (start) => start.readUInt32LE(9), damaged)) {
    const type = bytes.readUInt8(4);
    if (type === FORMAT) {
      hasChecksum = bytes.at(-5) === 1;
      bytes.writeUInt8(bytes.readUInt8(17) & ~IN_USE, 17);
    }
    if (hasChecksum === undefined) throw damaged();
    if (hasChecksum && crc32(bytes.subarray(0, -4)) !== bytes.readUInt32LE(bytes.length - 4)) throw damaged();
    if (!OF_FILE.includes(type)) yield { type, bytes, hasChecksum, begins: transactionOf(type, bytes) };
  }
}
