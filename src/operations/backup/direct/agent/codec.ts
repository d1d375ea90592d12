// Node.js has zstd since 22.15. An older one uses the image's `zstd` program, if there is one.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { pipeline } from 'node:stream/promises';
import { hasBuiltInZstd } from '../../../../base/zlib-streams.ts';
import { hasZstdChecksum } from '../../../../base/zstd-frames.ts';
import type { Compression } from '../../../workload/transfer/filters.ts';
import { compressed, decompressed } from '../../compression.ts';

/** The agent runs on the database's node, so it spends the least CPU time. */
const ZSTD_LEVEL = 1;

const usesProgram = (): boolean => !hasBuiltInZstd && spawnSync('zstd', ['-V']).status === 0;

export const hasZstd = (): boolean => hasBuiltInZstd || usesProgram();

async function* throughProgram(content: AsyncIterable<Buffer>, ...args: readonly string[]): AsyncGenerator<Buffer> {
  const child = spawn('zstd', ['-qc', ...args], { stdio: ['pipe', 'pipe', 'ignore'] });
  const exited = once(child, 'exit');
  const sent = pipeline(content, child.stdin).catch((error: NodeJS.ErrnoException) => error);
  yield* child.stdout;
  const [[status], failure] = [await exited, await sent];
  if (failure && failure.code === undefined) throw failure;
  if (failure || status !== 0) throw new Error('zstd rejected the data');
}

export const encode = (content: AsyncIterable<Buffer>, method: Compression | undefined): AsyncIterable<Buffer> =>
  method === 'zstd' && !hasBuiltInZstd
    ? throughProgram(content, `-${ZSTD_LEVEL}`, '--single-thread')
    : compressed(content, method, ZSTD_LEVEL);

export const decode = (content: AsyncIterable<Buffer>, method: Compression | undefined): AsyncIterable<Buffer> =>
  method === 'zstd' && usesProgram() ? throughProgram(content, '-d') : decompressed(content, method);

/** Whether `decode` verifies a checksum of the original data, for a file that begins with `start`. */
export const checksItself = (start: Buffer, method: Compression | undefined): boolean =>
  method === 'gzip' || (method === 'zstd' && hasZstdChecksum(start) && hasZstd());
