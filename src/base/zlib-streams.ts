import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import * as zlib from 'node:zlib';
import { overlapped } from './promises.ts';
import { type Frame, zstdFrames } from './zstd-frames.ts';

/** How many blocks are worked on in parallel. One thread of Node.js's pool is left free for files and DNS. */
export const BLOCKS_AT_ONCE = 3;
/** A zstd frame with at most this much content is decoded in one call, and so beside others. */
export const FRAME_BYTES = 4 * 1024 * 1024;

type Codec = (input: Buffer, options: object, done: (error: Error | null, output: Buffer) => void) => void;

interface Zstd {
  readonly zstdCompress: Codec;
  readonly zstdDecompress: Codec;
  createZstdDecompress(options: object): NodeJS.ReadWriteStream;
}

const zstd = zlib as unknown as Zstd;
const ZSTD_LEVEL = 100;
const ZSTD_CHECKSUM = 201;
const ZSTD_END = 2;

/** Node.js has zstd since 22.15. */
export const hasBuiltInZstd: boolean = 'zstdCompress' in zlib;

/** A buffer of this size takes all the output for a block, whether that is compressed or decompressed. */
const roomFor = (bytes: number): number => bytes + (bytes >> 7) + 1024;

/**
 * Compresses a block as one frame, with its size and a checksum. Ending the frame with the first write lets zstd work in
 * one pass, which saves a third of its time. Node.js may then append an empty frame.
 */
export const zstdFrame = (block: Buffer, level: number): Promise<Buffer> =>
  promisify(zstd.zstdCompress)(block, {
    params: { [ZSTD_LEVEL]: level, [ZSTD_CHECKSUM]: 1 },
    flush: ZSTD_END,
    pledgedSrcSize: block.length,
    chunkSize: roomFor(block.length),
  });

export async function* through(
  source: AsyncIterable<Buffer>,
  transform: NodeJS.ReadWriteStream,
): AsyncGenerator<Buffer> {
  const input = Readable.from(source, { objectMode: false, highWaterMark: 1 << 18 });
  input.on('error', (error) => (transform as unknown as Readable).destroy(error));
  try {
    yield* input.pipe(transform) as unknown as AsyncIterable<Buffer>;
  } finally {
    input.destroy();
  }
}

async function gather({ chunks }: Frame): Promise<Buffer> {
  const all: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > 8 * FRAME_BYTES) throw new Error('the zstd stream is corrupt: a frame is longer than its header says');
    all.push(chunk);
  }
  return all.length === 1 ? all[0]! : Buffer.concat(all);
}

/** The built-in decoder of Node.js 22 and 24 stops after the first frame, so each frame gets a new one. */
async function* decodeFrames(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const frames = zstdFrames(source);
  let large: Frame | undefined;
  async function* untilLarge(): AsyncGenerator<readonly [Buffer, number]> {
    for (large = undefined; large === undefined; ) {
      const { done, value: frame } = await frames.next();
      if (done) return;
      const { contentBytes = Number.POSITIVE_INFINITY } = frame;
      if (contentBytes > FRAME_BYTES) large = frame;
      else if (contentBytes === 0) await gather(frame);
      else yield [await gather(frame), roomFor(contentBytes)];
    }
  }
  const decode = ([frame, room]: readonly [Buffer, number]): Promise<Buffer> =>
    promisify(zstd.zstdDecompress)(frame, { chunkSize: room, maxOutputLength: room });
  try {
    for (;;) {
      yield* overlapped(untilLarge(), BLOCKS_AT_ONCE, decode);
      if (large === undefined) return;
      yield* through(large.chunks, zstd.createZstdDecompress({ chunkSize: 1 << 20 }));
    }
  } finally {
    await frames.return(undefined);
  }
}

/** Decompresses zstd with the decoder built into Node.js, or with the fzstd package if this Node.js version has none. */
export async function* unzstd(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  if (hasBuiltInZstd) return yield* decodeFrames(source);
  const { Decompress } = await import('fzstd');
  const ready: Buffer[] = [];
  const stream = new Decompress((chunk) => {
    if (chunk.length > 0) ready.push(Buffer.from(chunk));
  });
  for await (const chunk of source) {
    stream.push(chunk);
    yield* ready.splice(0);
  }
  stream.push(new Uint8Array(0), true);
  yield* ready.splice(0);
}
