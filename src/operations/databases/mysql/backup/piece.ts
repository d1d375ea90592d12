// Extracts new transactions from a server's binary logs. They form the next increment (piece) of the log archive.
import { shortened } from '../../../base/text.ts';
import { LogBroken } from '../../log-driver.ts';
import { formatGtidSet, type GtidSet, subtract, union } from '../gtid-set.ts';
import { eventsIn, FORMAT, has, setOf } from './events.ts';

interface LogFile {
  readonly file: string;
  readonly content: () => AsyncIterable<Buffer>;
}

/**
 * The events that cannot be replayed, by event type. They may lack an ordinary GTID, so selecting transactions by GTID
 * could silently skip them. `pieceOf` therefore throws if one appears anywhere in the new part of the logs, even
 * outside a selected transaction.
 */
const UNREPLAYABLE: Readonly<Record<number, string>> = {
  26: 'an incident, which means that changes were not logged',
  34: 'a transaction without a GTID',
  40: 'a compressed transaction',
  42: 'a tagged GTID',
};

interface Place {
  readonly file: string;
  readonly offset: number;
}

/**
 * Yields the transactions that are in the GTID set `to` but not in `from`. `known` is the log position that corresponds
 * to `from`. Omit it if `from` was read on another server.
 *
 * The logs may continue with transactions that committed after `to` was read. If so, returns the position of the first
 * one, where the next piece must begin.
 * @throws LogBroken if a wanted transaction is missing from the logs
 */
export async function* pieceOf(
  files: readonly LogFile[],
  from: GtidSet,
  to: GtidSet,
  known?: Place,
): AsyncGenerator<Buffer, Place | undefined> {
  let [seen, isWanted] = [from, false];
  let pending: Place | undefined;
  for (const { file, content } of files)
    for await (const { type, bytes, begins } of eventsIn(content())) {
      const offset = bytes.readUInt32LE(13) - bytes.length;
      if (begins !== undefined) {
        isWanted = has(to, begins) && !has(from, begins);
        if (isWanted) seen = union(seen, setOf(begins));
        else if (!has(to, begins)) pending ??= { file, offset };
      }
      if (type in UNREPLAYABLE && (isWanted || file !== known?.file || offset >= known.offset))
        throw new LogBroken(`${file} has ${UNREPLAYABLE[type]}`);
      if (isWanted || type === FORMAT) yield bytes;
    }
  const missing = subtract(to, seen);
  if (missing.size > 0)
    throw new LogBroken(
      `it has not logged the transactions ${shortened(formatGtidSet(missing))}. Replicas need log_replica_updates (log_slave_updates in MariaDB)`,
    );
  return pending;
}
