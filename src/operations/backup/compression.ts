import { promisify } from 'node:util';
import * as zlib from 'node:zlib';
import { through, unzstd } from '../../base/zlib-streams.ts';
import { OperationError } from '../base/context.ts';
import type { Compression } from '../workload/transfer/filters.ts';
import { piecesOf } from './stores/pieces.ts';
import type { BackupStore } from './stores/store.ts';

const BLOCK_BYTES = 1024 * 1024;
/**
 * How many blocks are compressed in parallel. One thread of Node.js's pool is left free, so that the store can write
 * meanwhile.
 */
const BLOCKS_AT_ONCE = 3;
const SAMPLE_BYTES = 4096;
const OUTPUT = { chunkSize: 256 * 1024 };

const gzip = promisify(zlib.gzip);
/** Undefined before Node.js 22.15. */
const { createZstdCompress } = zlib as { createZstdCompress?: (options: object) => NodeJS.ReadWriteStream };

/** @throws OperationError if the requested compression method is not available */
export function chooseCompression(store: BackupStore, wanted?: Compression | 'none'): Compression | undefined {
  if (store.repository !== undefined && wanted !== undefined && wanted !== 'none')
    throw new OperationError('restic compresses by itself, and cannot deduplicate compressed data. Omit --compress');
  if (wanted === 'none' || store.repository !== undefined || (wanted === undefined && store.prefersPlain))
    return undefined;
  if (wanted === 'zstd' && createZstdCompress === undefined)
    throw new OperationError('writing zstd needs Node.js 22.15 or later. Use --compress gzip');
  return wanted ?? (createZstdCompress === undefined ? 'gzip' : 'zstd');
}

/**
 * Chooses a block's gzip level by compressing four samples of it. If none shrinks, the level is 0 (no compression),
 * because gzip is slowest on incompressible data.
 */
function levelFor(block: Buffer): number {
  const shrinks = (quarter: number): boolean => {
    const sample = block.subarray(Math.floor((block.length * quarter) / 4)).subarray(0, SAMPLE_BYTES);
    return zlib.deflateRawSync(sample, { level: 1 }).length < sample.length * 0.97;
  };
  return [0, 1, 2, 3].some(shrinks) ? 1 : 0;
}

/**
 * Compresses each block as a separate gzip stream, so that several cores can work at once. Any gunzip can read the
 * concatenated result.
 */
async function* gzipBlocks(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const running: Promise<Buffer>[] = [];
  for await (const { bytes } of piecesOf(content, () => BLOCK_BYTES)) {
    running.push(gzip(bytes, { ...OUTPUT, level: levelFor(bytes) }));
    if (running.length === BLOCKS_AT_ONCE) yield await running.shift()!;
  }
  for (const block of running) yield await block;
}

async function* inBlocks(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const { bytes } of piecesOf(content, () => BLOCK_BYTES)) yield bytes;
}

/**
 * Wraps data in a zstd frame without compressing it (RFC 8878). All files of a backup use the same compression method.
 * So if the pods compress their data with zstd, the small files that Perdure adds must be valid zstd too, even on a
 * Node.js version that has no zstd compressor.
 */
export async function* rawZstdFrame(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  // The magic number, no optional fields, and a window of 128 KiB.
  yield Buffer.from('28b52ffd0038', 'hex');
  for await (const { bytes, isLast } of piecesOf(content, () => 128 * 1024)) {
    const header = Buffer.alloc(3);
    header.writeUIntLE((bytes.length << 3) | Number(isLast), 0, 3);
    yield Buffer.concat([header, bytes]);
  }
}

export function compressed(content: AsyncIterable<Buffer>, method: Compression | undefined): AsyncIterable<Buffer> {
  if (method === undefined) return content;
  if (method === 'zstd' && createZstdCompress === undefined) return rawZstdFrame(content);
  // Write zstd as a single frame, because Node.js stops reading after the first frame.
  return method === 'gzip' ? gzipBlocks(content) : through(inBlocks(content), createZstdCompress!(OUTPUT));
}

export function decompressed(content: AsyncIterable<Buffer>, method: Compression | undefined): AsyncIterable<Buffer> {
  if (method === undefined) return content;
  return method === 'gzip' ? through(content, zlib.createGunzip(OUTPUT)) : unzstd(content);
}
