// The framing of zstd (RFC 8878, section 3.1), without decoding.

const FRAME = 0xfd2fb528;
const isSkippable = (magic: number): boolean => magic >>> 4 === 0x184d2a5;

export const isZstdMagic = (magic: number): boolean => magic === FRAME || isSkippable(magic);

/** Whether the frame that begins with these bytes ends with a checksum of its content. */
export const hasZstdChecksum = (start: Buffer): boolean =>
  start.length > 4 && start.readUInt32LE(0) === FRAME && (start.readUInt8(4) & 4) !== 0;

/** Reads exact byte counts from a stream. */
class Bytes {
  readonly #source: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(source: AsyncIterator<Buffer>) {
    this.#source = source;
  }

  async hasMore(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const next = await this.#source.next();
      if (next.done === true) return false;
      this.#rest = next.value;
    }
    return true;
  }

  async *pieces(count: number): AsyncGenerator<Buffer> {
    for (let left = count; left > 0; ) {
      if (!(await this.hasMore())) throw new Error('the zstd stream is truncated');
      const piece = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(piece.length);
      left -= piece.length;
      yield piece;
    }
  }

  async take(count: number): Promise<Buffer> {
    const pieces: Buffer[] = [];
    for await (const piece of this.pieces(count)) pieces.push(piece);
    return Buffer.concat(pieces);
  }
}

const RUN_LENGTH_BLOCK = 1;
/** Blocks are passed on in batches, so that a small frame is copied only once. */
const BATCH_BYTES = 4 * 1024 * 1024;

export interface Frame {
  /** The size of its content, if the header states that. */
  readonly contentBytes: number | undefined;
  /** The whole frame, starting with the magic number. */
  readonly chunks: AsyncIterable<Buffer>;
}

/** The checksum is yielded in the same chunk as the last block, because a decoder may stop reading after that block. */
async function* chunksOf(header: Buffer, bytes: Bytes): AsyncGenerator<Buffer> {
  const checksumBytes = hasZstdChecksum(header) ? 4 : 0;
  const batch = [header];
  for (let isLast = false, batched = 0; !isLast; ) {
    const head = await bytes.take(3);
    const block = head.readUIntLE(0, 3);
    isLast = (block & 1) === 1;
    const size = ((block >> 1) & 3) === RUN_LENGTH_BLOCK ? 1 : block >> 3;
    batch.push(head);
    for await (const piece of bytes.pieces(size + (isLast ? checksumBytes : 0))) batch.push(piece);
    batched += head.length + size;
    if (!isLast && batched < BATCH_BYTES) continue;
    yield Buffer.concat(batch.splice(0));
    batched = 0;
  }
}

function contentSizeIn(field: Buffer): number | undefined {
  if (field.length === 0) return undefined;
  if (field.length === 8) return Number(field.readBigUInt64LE());
  return field.readUIntLE(0, field.length) + (field.length === 2 ? 256 : 0);
}

async function frame(magic: Buffer, bytes: Bytes): Promise<Frame> {
  const descriptor = await bytes.take(1);
  const flags = descriptor.readUInt8(0);
  const isSingleSegment = (flags & 0x20) !== 0;
  const windowAndDictionary = await bytes.take((isSingleSegment ? 0 : 1) + [0, 1, 2, 4][flags & 3]!);
  const size = await bytes.take([isSingleSegment ? 1 : 0, 2, 4, 8][flags >> 6]!);
  const header = Buffer.concat([magic, descriptor, windowAndDictionary, size]);
  return { contentBytes: contentSizeIn(size), chunks: chunksOf(header, bytes) };
}

/**
 * Yields the frames of a stream, except skippable ones. Read each frame fully before requesting the next. Throws if the
 * stream ends inside a frame or contains data that is not a frame.
 */
export async function* zstdFrames(source: AsyncIterable<Buffer>): AsyncGenerator<Frame> {
  const iterator = source[Symbol.asyncIterator]();
  const bytes = new Bytes(iterator);
  try {
    while (await bytes.hasMore()) {
      const magic = await bytes.take(4);
      if (!isZstdMagic(magic.readUInt32LE(0)))
        throw new Error('the zstd stream is corrupt: a frame has no magic number');
      if (magic.readUInt32LE(0) === FRAME) yield await frame(magic, bytes);
      else for await (const _ of bytes.pieces((await bytes.take(4)).readUInt32LE(0)));
    }
  } finally {
    // Close the source without waiting, because `return()` does not resolve while a read is pending.
    void iterator.return?.().catch(() => undefined);
  }
}
