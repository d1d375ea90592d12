import type { BackendEntry, BackendEvent, BackendWrite } from '../store.ts';

/** One revision as stored on disk: removal flag, key length, previous revision, key, value bytes. */
export interface LogRecord {
  readonly revision: number;
  readonly previous: number;
  readonly removed: boolean;
  readonly key: string;
  readonly bytes: Buffer;
}

const HEADER = 1 + 2 + 8;

/**
 * Encodes a write as a log record. If the record fits in `scratch`, the result shares that buffer's memory, and the
 * caller must copy it before reusing `scratch`.
 */
export function encodeRecord(write: BackendWrite, scratch?: Buffer): Buffer {
  const bytes = write.bytes ?? write.last ?? Buffer.alloc(0);
  const keyLength = Buffer.byteLength(write.key);
  const size = HEADER + keyLength + bytes.length;
  const record = scratch !== undefined && size <= scratch.length ? scratch.subarray(0, size) : Buffer.allocUnsafe(size);
  record[0] = write.bytes === null ? 1 : 0;
  record.writeUInt16LE(keyLength, 1);
  record.writeDoubleLE(write.previous, 3);
  record.write(write.key, HEADER, keyLength, 'utf8');
  bytes.copy(record, HEADER + keyLength);
  return record;
}

export function decodeRecord(revision: number, record: Buffer): LogRecord {
  const end = HEADER + record.readUInt16LE(1);
  return {
    revision,
    removed: record[0] === 1,
    previous: record.readDoubleLE(3),
    key: record.toString('utf8', HEADER, end),
    bytes: record.subarray(end),
  };
}

/**
 * Replays the log. Returns the latest value of each key, and all events newer than revision `oldest`. Each event
 * includes the key's previous entry.
 */
export function replay(
  records: Iterable<LogRecord>,
  oldest: number,
): { revision: number; entries: BackendEntry[]; events: BackendEvent[] } {
  const current = new Map<string, BackendEntry>();
  const events: BackendEvent[] = [];
  let revision = 0;
  for (const record of records) {
    revision = record.revision;
    const previous = record.previous === 0 ? null : (current.get(record.key) ?? null);
    if (record.removed) current.delete(record.key);
    else current.set(record.key, record);
    if (record.revision > oldest) {
      const { key, bytes } = record;
      events.push({ type: record.removed ? 'delete' : 'put', key, bytes, revision, previous });
    }
  }
  return { revision, entries: [...current.values()], events };
}
