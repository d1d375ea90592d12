// MariaDB gives every event of a transaction the time at which a statement began. For a slow statement in autocommit mode,
// that is long before the commit. These functions use the two kinds of evidence that a transaction committed later.
import { crc32 } from 'node:zlib';
import { endOfStatement, FORMAT, type LogEvent, MARIADB_GTID } from './events.ts';

/** A transaction with more events than this is passed on before its end has been read. */
const MAX_HELD_BYTES = 16 * 2 ** 20;

/** The newest transaction in a log file, whose commit gave the file its modification time. */
export interface LastWrite {
  readonly file: string;
  readonly gtid: string;
  readonly seconds: number;
}

/** Writes the time of the commit into the first event of that transaction, so that the archive keeps it. */
export function stampCommit({ bytes, hasChecksum, begins }: LogEvent, { gtid, seconds }: LastWrite): void {
  const isIt = begins !== undefined && `${begins.source}-${begins.number}` === gtid;
  if (!isIt || seconds <= bytes.readUInt32LE(0)) return;
  bytes.writeUInt32LE(seconds, 0);
  if (hasChecksum) bytes.writeUInt32LE(crc32(bytes.subarray(0, -4)), bytes.length - 4);
}

function dated([first, ...rest]: readonly LogEvent[]): readonly LogEvent[] {
  if (first?.begins === undefined) return [];
  const microseconds = rest.reduce(
    (latest, event) => Math.max(latest, endOfStatement(event) ?? 0),
    first.begins.microseconds,
  );
  return [{ ...first, begins: { ...first.begins, microseconds } }, ...rest];
}

/** Dates each transaction by the end of its statements, as far as they are logged with their duration. */
export async function* withDurations(events: AsyncIterable<LogEvent>): AsyncGenerator<LogEvent> {
  let held: LogEvent[] = [];
  let heldBytes = 0;
  for await (const event of events) {
    const begins = event.type === MARIADB_GTID;
    if (begins || event.type === FORMAT || heldBytes > MAX_HELD_BYTES) {
      yield* dated(held);
      held = [];
      heldBytes = 0;
    }
    if (begins || held.length > 0) {
      held.push(event);
      heldBytes += event.bytes.length;
    } else yield event;
  }
  yield* dated(held);
}
