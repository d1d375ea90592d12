import * as zlib from 'node:zlib';
import { through, unzstd } from '../../../base/zlib-streams.ts';

const ZSTD = 0xfd2fb528;

/** What was compressed with gzip or zstd, or not at all, by its first bytes. */
export async function* decompress(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const pieces = source[Symbol.asyncIterator]();
  let head: Buffer = Buffer.alloc(0);
  while (head.length < 4) {
    const next = await pieces.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const all = (async function* () {
    if (head.length > 0) yield head;
    for (;;) {
      const next = await pieces.next();
      if (next.done === true) return;
      yield next.value;
    }
  })();
  if (head.length >= 2 && head[0] === 0x1f && head[1] === 0x8b)
    yield* through(all, zlib.createGunzip({ chunkSize: 1 << 20 }));
  else if (head.length >= 4 && head.readUInt32LE(0) === ZSTD) yield* unzstd(all);
  else yield* all;
}
