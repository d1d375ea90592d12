import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { LogBroken } from '../../log-driver.ts';
import { array, document, fieldsOf, int32, string, TRUE, textOf } from './bson.ts';
import { pieceOf } from './log.ts';
import { changesIn } from './oplog.ts';

const object = (fields) => document(Object.entries(fields));
const long = (n: number) => ({ type: 0x12, bytes: Buffer.concat([int32(n), int32(0)]) });
const insert = (name: string) => ({ op: string('i'), ns: string(name), o: object({}) });
const command = (fields) => ({ op: string('c'), ns: string('admin.$cmd'), lsid: object({}), o: object(fields) });
const part = (name: string, more = {}) => command({ applyOps: array([object(insert(name))]), ...more });
const LOG = [
  insert('a'),
  part('b', { partialTxn: TRUE }),
  part('c'),
  insert('config.x'),
  insert('d'),
  command({ novel: TRUE }),
].map((fields, at) => object({ ...fields, ts: long(at + 1), t: long(1), wall: long(at + 1) }).bytes);
const entries = (first: number, last: number) => Readable.from(LOG.slice(first - 1, last));

it.each([
  ['everything once', 0n, undefined, 'abcd'],
  ['no part of a later transaction', 0n, 2, 'a'],
  ['a transaction that commits at the time', 1n, 3, 'bc'],
  ['all of a transaction that the dump ends in', 2n, undefined, 'bcd'],
])('replays %s', async (_, from, at, names) => {
  const changes = await Readable.from(changesIn([() => entries(1, 3), () => entries(2, 5)], from, 5n, at)).toArray();
  expect(changes.map(({ write }) => textOf(fieldsOf(write.bytes).get('ns'))).join('')).toBe(names);
});

it.each([
  ['a truncated oplog', 2, 5, '0:5:1', LogBroken],
  ['an unknown command', 1, 6, '0:6:1', LogBroken],
  ['an end from another term', 1, 5, '0:5:2', 'changed'],
])('does not save %s', async (_, first, last, to, error) => {
  await expect(Readable.from(pieceOf(entries(first, last), '0:1:1', to)).toArray()).rejects.toThrow(error);
});
