import { promisify } from 'node:util';
import * as zlib from 'node:zlib';
import { overlapped } from '../../base/promises.ts';
import { BLOCKS_AT_ONCE, FRAME_BYTES, hasBuiltInZstd, through, unzstd, zstdFrame } from '../../base/zlib-streams.ts';
import { OperationError } from '../base/context.ts';
import type { Compression } from '../workload/transfer/filters.ts';
import { piecesOf } from './stores/pieces.ts';
import type { BackupStore } from './stores/store.ts';

const GZIP_BLOCK_BYTES = 1024 * 1024;
const ZSTD_LEVEL = 3;
const SAMPLE_BYTES = 4096;
const OUTPUT = { chunkSize: 256 * 1024 };

const gzip = promisify(zlib.gzip);

/** @throws OperationError if the requested compression method is not available */
export function chooseCompression(store: BackupStore, wanted?: Compression | 'none'): Compression | undefined {
  if (store.repository !== undefined && wanted !== undefined && wanted !== 'none')
    throw new OperationError('restic compresses by itself, and cannot deduplicate compressed data. Omit --compress');
  if (wanted === 'none' || store.repository !== undefined || (wanted === undefined && store.prefersPlain))
    return undefined;
  if (wanted === 'zstd' && !hasBuiltInZstd)
    throw new OperationError('writing zstd needs Node.js 22.15 or later. Use --compress gzip');
  return wanted ?? (hasBuiltInZstd ? 'zstd' : 'gzip');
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

/** Compresses each block separately, so that several cores can work at once. gzip and zstd read the concatenation. */
const inBlocks = (content: AsyncIterable<Buffer>, size: number, compress: (block: Buffer) => Promise<Buffer>) =>
  overlapped(
    piecesOf(content, () => size),
    BLOCKS_AT_ONCE,
    ({ bytes }) => compress(bytes),
  );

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

export function compressed(
  content: AsyncIterable<Buffer>,
  method: Compression | undefined,
  zstdLevel = ZSTD_LEVEL,
): AsyncIterable<Buffer> {
  if (method === undefined) return content;
  if (method === 'gzip')
    return inBlocks(content, GZIP_BLOCK_BYTES, (block) => gzip(block, { ...OUTPUT, level: levelFor(block) }));
  return hasBuiltInZstd
    ? inBlocks(content, FRAME_BYTES, (block) => zstdFrame(block, zstdLevel))
    : rawZstdFrame(content);
}

export function decompressed(content: AsyncIterable<Buffer>, method: Compression | undefined): AsyncIterable<Buffer> {
  if (method === undefined) return content;
  return method === 'gzip' ? through(content, zlib.createGunzip(OUTPUT)) : unzstd(content);
}
