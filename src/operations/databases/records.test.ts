import fc from 'fast-check';
import { expect, it } from 'vitest';
import { inChunks, recordsIn } from './records.ts';

const recordOf = (body: Uint8Array) => Buffer.concat([Buffer.from([0, body.length + 2]), body]);
const truncated = () => new Error('truncated');

async function* cut(whole: Buffer, size: number) {
  for (let at = 0; at < whole.length; at += size) yield whole.subarray(at, at + size);
}

async function all(stream) {
  const found = [];
  for await (const each of stream) found.push(each);
  return found;
}

it('finds the same records wherever the chunks end, and notices a cut in the last', () =>
  fc.assert(
    fc.asyncProperty(fc.array(fc.uint8Array({ maxLength: 40 }), { minLength: 1 }), fc.nat(50), async (bodies, size) => {
      const records = bodies.map(recordOf);
      const read = (whole) => all(recordsIn(cut(whole, size + 1), 2, (start) => start.readUInt16BE(), truncated));
      expect(await read(Buffer.concat(records))).toEqual(records);
      await expect(read(Buffer.concat(records).subarray(0, -1))).rejects.toThrow('truncated');
    }),
    { seed: 1 },
  ));

it('passes a large record on in parts', async () => {
  const record = Buffer.alloc(3_000_000, 'abc');
  const chunks = await all(inChunks(cut(record, record.length)));
  expect(Buffer.concat(chunks).equals(record)).toBe(true);
  expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(1_000_000);
});
