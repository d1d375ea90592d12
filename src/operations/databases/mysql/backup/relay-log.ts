// Joins the archived pieces of a binary log into relay logs of a bounded size, which the restored server applies.
import { crc32 } from 'node:zlib';
import { parseTime } from '../../../../base/time.ts';
import { formatGtidSet, type GtidSet, isWithin, subtract, union } from '../gtid-set.ts';
import { withDurations } from './commit-times.ts';
import {
  eventsIn,
  FORMAT,
  HEADER_BYTES,
  has,
  type LogEvent,
  MARIADB_GTID,
  ROTATE,
  setOf,
  type Transaction,
} from './events.ts';
import { doubtfulStatement } from './unreplayable.ts';

const MAGIC = Buffer.from('fe62696e', 'hex');
/**
 * Every replayed event gets this server ID, which temporary-server.sh also uses. The events cannot keep their original
 * IDs: a restored replica may have one of those IDs, and would skip the events as its own.
 */
const SERVER_ID = 4294967294;
/**
 * How far out of order the log's timestamps may normally be. MariaDB logs the time at which a statement began, so a
 * slow statement appears after transactions with later timestamps.
 */
const USUAL_DISORDER_MICROSECONDS = 60e6;
/** A relay log ends with the transaction that takes it past this size. */
const BATCH_BYTES = 16 * 2 ** 20;

/** Bytes of a relay log, or an instruction to apply the bytes so far or to measure the database. */
export type Step = Buffer | 'apply' | 'measure';

export interface Replay {
  readonly pieces: readonly (() => AsyncIterable<Buffer>)[];
  /** The transactions that are already in the backup, as GTIDs of the source server. */
  readonly restored: GtidSet;
  /** The source's transactions at the end of the last piece. */
  readonly archived: GtidSet;
  /**
   * The last GTID of the restored server. Replayed transactions are renumbered to follow this GTID, so the restored
   * server has none of the source's GTIDs.
   */
  readonly last: { readonly source: string; readonly number: bigint };
  readonly at: string | undefined;
  /** The database is measured as soon as it has these transactions. */
  readonly marker?: GtidSet | undefined;
}

export interface Relayed {
  readonly count: number;
  /**
   * True if the timestamps go backwards at the point where the replay stops. It is then unclear which transactions
   * precede `at`.
   */
  readonly isUnordered: boolean;
  /** The first replayed statement that may give other data than it gave on the source. */
  readonly doubtful: string | undefined;
}

function sealed(bytes: Buffer, hasChecksum: boolean): Buffer {
  bytes.writeUInt32LE(SERVER_ID, 5);
  if (hasChecksum) bytes.writeUInt32LE(crc32(bytes.subarray(0, -4)), bytes.length - 4);
  return bytes;
}

/**
 * Builds a rotate event, which sets the position that the server reports as applied. replay.sh waits until that
 * position reaches the file perdure.000002.
 */
function rotation(file: string, { hasChecksum }: LogEvent): Buffer {
  const bytes = Buffer.alloc(HEADER_BYTES + 8 + file.length + (hasChecksum ? 4 : 0));
  bytes.writeUInt8(ROTATE, 4);
  bytes.writeUInt32LE(bytes.length, 9);
  bytes.writeUInt32LE(bytes.length, 13);
  bytes.writeUInt32LE(MAGIC.length, HEADER_BYTES);
  bytes.write(file, HEADER_BYTES + 8);
  return sealed(bytes, hasChecksum);
}

function renumber({ type, bytes }: LogEvent, { source, number }: Replay['last'], count: bigint): void {
  const body = bytes.subarray(HEADER_BYTES);
  if (type === MARIADB_GTID) {
    body.writeBigUInt64LE(number + count, 0);
    body.writeUInt32LE(0, 8);
    return;
  }
  body.write(source.replaceAll('-', ''), 1, 'hex');
  body.writeBigUInt64LE(number + count, 17);
  // Set the logical clock so that each transaction depends on the previous transaction.
  body.writeBigUInt64LE(count - 1n, 26);
  body.writeBigUInt64LE(count, 34);
}

export const wholeSecond = (time: string): string => time.replace(/\.\d+/, '');
const microsecondsOf = (time: string): number =>
  parseTime(wholeSecond(time)) * 1000 + Number((/\.(\d{1,6})/.exec(time)?.[1] ?? '').padEnd(6, '0'));

/**
 * Yields each transaction that follows the backup, without duplicates. Stops at the first transaction that may be later
 * than `at`.
 */
export async function* relayLog({
  pieces,
  restored,
  archived,
  last,
  at,
  marker,
}: Replay): AsyncGenerator<Step, Relayed> {
  const limit = at === undefined ? Number.POSITIVE_INFINITY : microsecondsOf(at);
  let [applied, count, isWanted, isReached] = [restored, 0n, false, false];
  let [latest, isUnordered] = [0, false];
  const goesBack = ({ microseconds }: Transaction): boolean => microseconds < latest - USUAL_DISORDER_MICROSECONDS;
  let format: LogEvent | undefined;
  let doubtful: string | undefined;
  let [batchBytes, unmeasured] = [0, marker];
  function* betweenTransactions(isLast: boolean): Generator<Step> {
    const isMarker = unmeasured !== undefined && isWithin(unmeasured, applied);
    if (batchBytes > 0 && (isLast || isMarker || batchBytes >= BATCH_BYTES)) {
      yield* [rotation('perdure.000002', format!), 'apply' as const];
      batchBytes = 0;
    }
    if (!isMarker) return;
    unmeasured = undefined;
    yield 'measure';
  }
  // Keep reading even after `at` is reached, because a piece's checksum is verified only at the end of the piece.
  for (const piece of pieces)
    for await (const event of withDurations(eventsIn(piece()))) {
      const { type, bytes, hasChecksum, begins } = event;
      if (isReached) {
        isUnordered ||=
          begins !== undefined && !has(applied, begins) && begins.microseconds <= limit && goesBack(begins);
        continue;
      }
      if (type === FORMAT) {
        // Skip a repeated format description. The server would take it for a restart of the source, and would drop
        // temporary tables.
        sealed(bytes, true);
        if (batchBytes > 0 && !format?.bytes.equals(bytes)) yield bytes;
        format = event;
        // The timestamp of a format description event is the time at which the server opened the log file.
        latest = Math.max(latest, bytes.readUInt32LE(0) * 1e6);
        continue;
      }
      if (begins !== undefined) {
        isWanted = !has(applied, begins);
        isReached = isWanted && begins.microseconds + (type === MARIADB_GTID ? 999_999 : 0) > limit;
        latest = Math.max(latest, begins.microseconds);
        if (!isWanted || isReached) continue;
        isUnordered = at !== undefined && goesBack(begins);
        yield* betweenTransactions(false);
        if (batchBytes === 0) yield* [MAGIC, format!.bytes, rotation('perdure.000001', format!)];
        applied = union(applied, setOf(begins));
        renumber(event, last, ++count);
      }
      if (!isWanted) continue;
      doubtful ??= doubtfulStatement(event);
      batchBytes += bytes.length;
      yield sealed(bytes, hasChecksum);
    }
  const missing = subtract(archived, applied);
  if (!isReached && missing.size > 0) throw new Error(`it lacks the transactions ${formatGtidSet(missing)}`);
  yield* betweenTransactions(true);
  return { count: Number(count), isUnordered, doubtful };
}
