import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import * as zlib from 'node:zlib';
import { expect, it } from 'vitest';
import { FRAME_BYTES } from '../../base/zlib-streams.ts';
import { zstdFrames } from '../../base/zstd-frames.ts';
import { chooseCompression, compressed, decompressed, rawZstdFrame } from './compression.ts';

const noise = createHash('shake128', { outputLength: 1_100_000 }).digest();
const content = Buffer.concat([Buffer.alloc(3_000_000, 'row '), noise, noise.subarray(5), Buffer.from('end')]);
const stream = (bytes: Buffer) => Readable.from([bytes.subarray(0, 7), bytes.subarray(7)]);
const run = (program, args, input) => execFileSync(program, args, { input, maxBuffer: 2 ** 26 });
const hasZstd = spawnSync('zstd', ['--version']).status === 0;

it.each([[content], [Buffer.alloc(0)]])('writes gzip that gzip reads, and reads it back', async (plain) => {
  const packed = await buffer(compressed(stream(plain), 'gzip'));
  expect(packed.length).toBeLessThan(plain.length / 2 + 100);
  expect(run('gzip', ['-dc'], packed).equals(plain)).toBe(true);
  expect((await buffer(decompressed(stream(packed), 'gzip'))).equals(plain)).toBe(true);
});

it.skipIf(!hasZstd)('reads zstd on every Node.js', async () => {
  expect((await buffer(decompressed(stream(run('zstd', ['-c'], content)), 'zstd'))).equals(content)).toBe(true);
});

it.skipIf(!hasZstd || !('createZstdCompress' in zlib))('writes zstd that zstd reads', async () => {
  expect(run('zstd', ['-dc'], await buffer(compressed(stream(content), 'zstd'))).equals(content)).toBe(true);
});

it.skipIf(!hasZstd || !('createZstdCompress' in zlib))('writes zstd in frames that detect damage', async () => {
  const packed = await buffer(compressed(stream(content), 'zstd'));
  const sizes = [];
  for await (const { contentBytes, chunks } of zstdFrames(stream(packed)))
    sizes.push(await buffer(chunks).then(() => contentBytes));
  expect(sizes.filter((size) => size !== 0)).toEqual([FRAME_BYTES, content.length - FRAME_BYTES]);
  packed[packed.length - 1000] ^= 1;
  await expect(buffer(decompressed(stream(packed), 'zstd'))).rejects.toThrow(/checksum/);
});

it.skipIf(!hasZstd)('reads frames of known and unknown size in their order', async () => {
  const parts = [noise, content, noise.subarray(0, 300), Buffer.alloc(0), content, noise.subarray(9), noise, noise];
  const packed = parts.map((part, at) =>
    run('zstd', ['-c', ...(at === 4 ? [] : [`--stream-size=${part.length}`])], part),
  );
  expect((await buffer(decompressed(stream(Buffer.concat(packed)), 'zstd'))).equals(Buffer.concat(parts))).toBe(true);
});

it.skipIf(!hasZstd).each([0, 128 * 1024, content.length])('frames %d bytes as zstd on every Node.js', async (size) => {
  const plain = content.subarray(0, size);
  const packed = await buffer(rawZstdFrame(stream(plain)));
  expect(run('zstd', ['-dc'], packed).equals(plain)).toBe(true);
  expect((await buffer(decompressed(stream(packed), 'zstd'))).equals(plain)).toBe(true);
});

it('passes on the error of its source', async () => {
  async function* broken() {
    yield content;
    throw new Error('the connection broke');
  }
  await expect(buffer(compressed(broken(), chooseCompression({})))).rejects.toThrow('the connection broke');
});

it('leaves compression to restic', () => {
  expect(chooseCompression({ repository: {} })).toBeUndefined();
  expect(() => chooseCompression({ repository: {} }, 'gzip')).toThrow('--compress');
});
