// Streams of binary records that start with their length.

/**
 * Splits a byte stream into whole records. `sizeOf` returns a record's total size, including its header. It is called
 * with a buffer that begins at the record and holds at least `headerBytes` bytes.
 *
 * @throws the error from `truncated` if the stream ends inside a record, or a size is less than `headerBytes`
 */
export async function* recordsIn(
  stream: AsyncIterable<Buffer>,
  headerBytes: number,
  sizeOf: (start: Buffer) => number,
  truncated: () => Error,
): AsyncGenerator<Buffer> {
  /** The start of a header. */
  let rest: Buffer = Buffer.alloc(0);
  /** A record that spans chunks. It is filled in place, so that a large one is in memory only once. */
  let record: Buffer | undefined;
  let filled = 0;
  for await (let chunk of stream) {
    if (record !== undefined) {
      const copied = chunk.copy(record, filled);
      filled += copied;
      if (filled < record.length) continue;
      yield record;
      record = undefined;
      chunk = chunk.subarray(copied);
    }
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= headerBytes) {
      const size = sizeOf(rest);
      if (size < headerBytes) throw truncated();
      if (size <= rest.length) yield rest.subarray(0, size);
      else {
        record = Buffer.allocUnsafe(size);
        filled = rest.copy(record);
      }
      rest = rest.subarray(size);
    }
  }
  if (record !== undefined || rest.length > 0) throw truncated();
}

const CHUNK_BYTES = 256 * 1024;

/** Joins small records, each of which would otherwise be compressed or sent by itself, and splits large ones. */
export async function* inChunks(records: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let [waiting, bytes]: [Buffer[], number] = [[], 0];
  for await (const record of records) {
    for (let at = 0; at < record.length; at += CHUNK_BYTES) {
      const part = record.subarray(at, at + CHUNK_BYTES);
      waiting.push(part);
      bytes += part.length;
      if (bytes < CHUNK_BYTES) continue;
      yield Buffer.concat(waiting);
      [waiting, bytes] = [[], 0];
    }
  }
  if (bytes > 0) yield Buffer.concat(waiting);
}
