// Extracts new transactions from a server's binary logs. They form the next increment (piece) of the log archive.
import { shortened } from '../../../base/text.ts';
import { LogBroken } from '../../log-driver.ts';
import { formatGtidSet, type GtidSet, subtract, union } from '../gtid-set.ts';
import { type LastWrite, stampCommit } from './commit-times.ts';
import { eventsIn, FORMAT, has, setOf } from './events.ts';
import { TouchedTables } from './touched-tables.ts';
import { whyUnreplayable } from './unreplayable.ts';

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

export const MAX_REASONS = 5;

interface Extracted {
  /** The first transaction that committed after `to` was read, if the logs have one. The next piece must begin there. */
  readonly pending: Place | undefined;
  /** The first few reasons why a replay of the piece may fail, or give other data than the source has. */
  readonly unreplayable: readonly string[];
  readonly touched: TouchedTables;
}

/**
 * Yields the transactions that are in the GTID set `to` but not in `from`. `known` is the log position that corresponds
 * to `from`. Omit it if `from` was read on another server.
 * @throws LogBroken if a wanted transaction is missing from the logs
 */
export async function* pieceOf(
  files: readonly LogFile[],
  from: GtidSet,
  to: GtidSet,
  known?: Place,
  lastWrite?: LastWrite,
): AsyncGenerator<Buffer, Extracted> {
  let [seen, isWanted] = [from, false];
  let pending: Place | undefined;
  const touched = new TouchedTables();
  const unreplayable = new Set<string>();
  for (const { file, content } of files)
    for await (const event of eventsIn(content())) {
      const { type, bytes, begins } = event;
      const offset = bytes.readUInt32LE(13) - bytes.length;
      if (begins !== undefined) {
        isWanted = has(to, begins) && !has(from, begins);
        if (isWanted) seen = union(seen, setOf(begins));
        else if (!has(to, begins)) pending ??= { file, offset };
      }
      if (type in UNREPLAYABLE && (isWanted || file !== known?.file || offset >= known.offset))
        throw new LogBroken(`${file} has ${UNREPLAYABLE[type]}`);
      const reason = isWanted && unreplayable.size < MAX_REASONS ? whyUnreplayable(event) : undefined;
      if (reason !== undefined) unreplayable.add(reason);
      if (isWanted) touched.add(event);
      if (file === lastWrite?.file) stampCommit(event, lastWrite);
      if (isWanted || type === FORMAT) yield bytes;
    }
  const missing = subtract(to, seen);
  if (missing.size > 0)
    throw new LogBroken(
      `it has not logged the transactions ${shortened(formatGtidSet(missing))}. Replicas need log_replica_updates (log_slave_updates in MariaDB)`,
    );
  return { pending, unreplayable: [...unreplayable], touched };
}
