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
  let [chunks, bytes, needed]: [Buffer[], number, number] = [[], 0, headerBytes];
  for await (const chunk of stream) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes < needed) continue;
    let rest = Buffer.concat(chunks);
    for (;;) {
      needed = rest.length < headerBytes ? headerBytes : sizeOf(rest);
      if (needed < headerBytes) throw truncated();
      if (rest.length < needed) break;
      yield rest.subarray(0, needed);
      rest = rest.subarray(needed);
    }
    [chunks, bytes] = [[rest], rest.length];
  }
  if (bytes > 0) throw truncated();
}

const CHUNK_BYTES = 256 * 1024;

/** Joins small records, each of which would otherwise be compressed or sent by itself. */
export async function* inChunks(records: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let [waiting, bytes]: [Buffer[], number] = [[], 0];
  for await (const record of records) {
    waiting.push(record);
    bytes += record.length;
    if (bytes < CHUNK_BYTES) continue;
    yield Buffer.concat(waiting);
    [waiting, bytes] = [[], 0];
  }
  if (bytes > 0) yield Buffer.concat(waiting);
}
