import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { FORMAT, MARIADB_GTID, parseGtids } from './events.ts';
import { pieceOf } from './piece.ts';
import { relayLog } from './relay-log.ts';

function event(type: number, server = 0, number = 0): Buffer {
  const bytes = Buffer.alloc(40);
  for (const [at, value] of [
    [0, number],
    [4, type],
    [5, server],
    [9, 40],
    [13, 40 * number + 40],
    [19, number],
  ])
    bytes.writeUInt32LE(value, at);
  return bytes;
}
/** Transaction N is at offset 40 N, and has the time N. The log arrives byte by byte. */
const log =
  (...events: Buffer[]) =>
  () =>
    Readable.from([...Buffer.concat([event(FORMAT), ...events])].map((byte) => Buffer.of(byte)));
const by = (server: number, ...numbers: number[]) => Buffer.concat(numbers.map((n) => event(MARIADB_GTID, server, n)));

async function drain(events: AsyncGenerator<Buffer | string, unknown>) {
  const times = [];
  for (let next = await events.next(); ; next = await events.next()) {
    if (next.done) return { times, result: next.value };
    if (typeof next.value === 'string') times.push(next.value);
    else if (next.value[4] === MARIADB_GTID) times.push(next.value.readUInt32LE());
  }
}
const piece = (from: string, to: string, ...events: Buffer[]) =>
  drain(pieceOf([{ file: 'f', content: log(...events) }], parseGtids(from), parseGtids(to)));

it('saves only new, committed transactions, and resumes at the first uncommitted one', async () => {
  expect(await piece('0-1-1', '0-1-2,0-2-3', by(1, 1, 2), by(2, 3, 4, 5))).toMatchObject({
    times: [2, 3],
    result: { pending: { file: 'f', offset: 160 } },
  });
});

it.each([
  ['has not logged', by(2, 3)],
  ['incident', event(26)],
  ['damaged', by(1, 2).subarray(0, 30)],
])('refuses to save a log: %s', async (message, events) => {
  await expect(piece('0-1-1', '0-1-2,0-2-3', events)).rejects.toThrow(message);
});

const replay = (archived: string, at?: string, marker?: string) =>
  drain(
    relayLog({
      marker: marker && parseGtids(marker),
      pieces: [log(by(1, 1, 2, 3)), log(by(1, 3), by(2, 4, 5))],
      ...{ restored: parseGtids('0-1-1'), archived: parseGtids(archived), last: { source: '0-9', number: 7n }, at },
    }),
  );

it('replays each transaction after the backup once', async () => {
  expect(await replay('0-1-3,0-2-5')).toEqual({
    times: [2, 3, 4, 5, 'apply'],
    result: { count: 4, isUnordered: false },
  });
  await expect(replay('0-1-3,0-2-6')).rejects.toThrow('lacks');
});

it("replays nothing from the second of MariaDB's target time", async () => {
  expect((await replay('0-1-3,0-2-5', '1970-01-01T00:00:04.5Z')).times).toEqual([2, 3, 'apply']);
});

it.each([
  ['0-1-1', undefined, 'measure 2 3 4 5 apply'],
  ['0-1-3', undefined, '2 3 apply measure 4 5 apply'],
  ['0-2-5', undefined, '2 3 4 5 apply measure'],
  ['0-2-4', '1970-01-01T00:00:04Z', '2 3 apply'],
])('measures exactly at the marker %s, if it is reached', async (marker, at, steps) => {
  expect((await replay('0-1-3,0-2-5', at, marker)).times.join(' ')).toBe(steps);
});

it('reports only the new statements that cannot be replayed', async () => {
  const query = (sql: string, error = 0) => {
    const bytes = Buffer.concat([event(2).subarray(0, 33), Buffer.from(sql)]);
    bytes.writeUInt32LE(bytes.length, 9);
    bytes.writeUInt16LE(error, 28);
    return bytes;
  };
  const statements = [query('DO earlier()'), query('DO f()'), query('DROP USER a, b', 1396), query('DO uncommitted()')];
  const { result } = await piece('0-1-1', '0-1-3', ...statements.flatMap((each, at) => [by(1, at + 1), each]));
  expect(result).toMatchObject({
    unreplayable: [expect.stringContaining('"DO f()"'), expect.stringContaining('error 1396')],
  });
});

it.each([
  [[990, 980, 1001, 995], false],
  [[990, 90_000, 995], true],
  [[990, 5], true],
  [[990, 5, 995, 1001], false],
])('doubts a stop at time 1000 among the timestamps %j: %s', async (times, isUnordered) => {
  const events = times.map((_, index) => by(1, index + 2));
  for (const [index, time] of times.entries()) events[index].writeUInt32LE(time);
  const restored = parseGtids('0-1-1');
  const at = new Date(1_000_000).toISOString();
  const relayed = relayLog({
    pieces: [log(...events)],
    restored,
    archived: restored,
    last: { source: '0-9', number: 7n },
    at,
  });
  expect((await drain(relayed)).result).toMatchObject({ isUnordered });
});

async function timesUntil(second: number, content: () => Readable) {
  const restored = parseGtids('0-1-1');
  const at = new Date(second * 1000).toISOString();
  const last = { source: '0-9', number: 7n };
  return (await drain(relayLog({ pieces: [content], restored, archived: restored, last, at }))).times;
}

it('leaves out a statement that began before the target time and ended after it', async () => {
  const slow = event(2, 1, 3);
  slow.writeUInt32LE(5, 23);
  const content = log(by(1, 2, 3), event(23, 1, 3), slow);
  expect(await timesUntil(8, content)).toEqual([2, 'apply']);
  expect(await timesUntil(9, content)).toEqual([2, 3, 'apply']);
});

it("dates the newest transaction by its file's last write", async () => {
  const files = [{ file: 'f', content: log(by(1, 2, 3)) }];
  const lastWrite = { file: 'f', gtid: '0-1-3', seconds: 8 };
  const saved = pieceOf(files, parseGtids('0-1-1'), parseGtids('0-1-3'), undefined, lastWrite);
  const events = await Readable.from(saved).toArray();
  expect(await timesUntil(8, () => Readable.from(events))).toEqual([2, 'apply']);
});
