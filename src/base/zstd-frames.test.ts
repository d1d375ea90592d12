import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { unzstd } from './zlib-streams.ts';
import { zstdFrames } from './zstd-frames.ts';

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
/** A raw block of "abc" with its size in the header, a run of five "x" after a raw "y", and a skippable frame. */
const RAW = hex('28b52ffd 20 03 190000 616263');
const RUN = hex('28b52ffd 00 58 080000 79 2b0000 78');
const SKIPPABLE = hex('5a2a4d18 02000000 ffff');

const inPieces = (bytes: Buffer, size: number): AsyncIterable<Buffer> =>
  Readable.from(
    Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size)),
  );

async function split(source: AsyncIterable<Buffer>): Promise<Buffer[]> {
  const frames: Buffer[] = [];
  for await (const { chunks } of zstdFrames(source)) frames.push(await buffer(chunks));
  return frames;
}

it.each([1, 5, 100])('finds and decodes every frame in pieces of %i bytes', async (size) => {
  const stream = Buffer.concat([SKIPPABLE, RAW, RUN, SKIPPABLE, RAW]);
  expect(await split(inPieces(stream, size))).toEqual([RAW, RUN, RAW]);
  expect(String(await buffer(unzstd(inPieces(stream, size))))).toBe('abcyxxxxxabc');
});

it('refuses a stream that ends within a frame, or continues with something else', async () => {
  for (let length = 1; length < RUN.length; length++)
    await expect(split(inPieces(RUN.subarray(0, length), 4))).rejects.toThrow('truncated');
  await expect(split(inPieces(Buffer.concat([RAW, hex('00000000')]), 4))).rejects.toThrow('corrupt');
});
