// Checks the checker: the real writers and history, against a database in memory that has one bug.
import { describe, expect, it } from 'vitest';
import type { ExecRequest, ExecStreams } from '../client/exec.ts';
import type { Context } from '../operations/base/context.ts';
import { SeededRandom } from '../simulator/time/seeded-random.ts';
import { checkData, NOTHING_ESTABLISHED } from './check-data.ts';
import { History } from './history.ts';
import { customWorkload } from './workloads/custom.ts';
import type { Endpoint } from './workloads/workload.ts';
import { WriteLoop } from './write-loop.ts';

const WRITES = 10_000;
const SEEDS = Array.from({ length: Number(process.env.PERDURE_SEEDS ?? 3) }, (_, index) => index + 1);
type Bug = 'none' | 'drop' | 'duplicate' | 'resurrect';

/** Besides its bug, it refuses some writes, and drops the connection before or after storing others. All of that is legal. */
function fakeDatabase(bug: Bug, random: SeededRandom, onDone: () => void) {
  const stored: number[] = [];
  const broken = { at: 1 + Math.floor(random.float() * (WRITES - 1)), value: -1 };
  let count = 0;
  function answer(value: number): string | undefined {
    if (++count === WRITES) onDone();
    if (count === broken.at && bug !== 'none') {
      broken.value = value;
      stored.push(...{ drop: [], duplicate: [value, value], resurrect: [value] }[bug]);
      return `${bug === 'resurrect' ? 'refused' : 'ok'} ${value}\n`;
    }
    const chance = random.float();
    if (chance < 0.02) return `refused ${value} read-only\n`;
    if (chance > 0.025) stored.push(value);
    return chance < 0.03 ? undefined : `ok ${value}\n`;
  }
  const exec = (_: ExecRequest, { input, output, signal }: ExecStreams = {}) =>
    new Promise<void>((_resolve, reject) => {
      signal?.addEventListener('abort', () => reject(signal.reason));
      input?.on('data', (chunk: Buffer) => {
        for (const [digits] of chunk.toString().matchAll(/^\d+$/gm)) {
          const text = answer(Number(digits));
          if (text === undefined) reject(new Error('connection reset'));
          else output?.write(text);
        }
      });
    });
  return { stored, broken, exec };
}

async function drillFake(bug: Bug, seed: number) {
  const stopped = new AbortController();
  // The last answer must reach its writer.
  const { stored, broken, exec } = fakeDatabase(bug, new SeededRandom(seed), () => setImmediate(() => stopped.abort()));
  let time = 0;
  const clock = {
    monotonic: () => time,
    // Pacing is skipped, and timeouts never expire.
    setTimer(delayMs: number, callback: () => void) {
      if (delayMs < 2000) setImmediate(callback);
      return { cancel() {} };
    },
  };
  const history = new History(() => ++time);
  const workload = customWorkload({ write: ['write'], read: ['read'], port: 1 }, undefined);
  const attachment = {
    container: { namespace: 'default', pod: 'client', container: 'client' },
    endpoint: { host: 'db', port: 1, isBeside: false, login: { port: 1, env: {} } } as Endpoint,
  };
  const context = { client: { exec }, clock, signal: stopped.signal } as unknown as Context;
  const writer = (name: string) =>
    new WriteLoop(context, {
      ...{ writer: { via: 'service', name }, workload, history, intervalMs: 0, attach: () => attachment },
      ...{ whenActive: async () => {}, isActive: () => true, onError() {} },
    }).run();
  await Promise.all(['node-1', 'node-2', 'node-3'].map(writer));
  const readings = [{ member: 'db-0', shard: '', leads: true, values: stored }];
  return { ...checkData(history.writes, readings, ++time, NOTHING_ESTABLISHED).check, broken: broken.value, history };
}

const CLEAN = { lost: [], duplicated: [], resurrected: [], unexpected: [], differences: [] };

describe.each(SEEDS)('one bug in 10,000 writes, seed %i', (seed) => {
  it.each([
    ['drop', 'lost'],
    ['duplicate', 'duplicated'],
    ['resurrect', 'resurrected'],
  ] as const)('finds exactly the write that the database chose to %s', async (bug, finding) => {
    const result = await drillFake(bug, seed);
    expect(result).toMatchObject({ ...CLEAN, [finding]: [result.broken] });
  });

  it('finds nothing without the bug, despite refused and unknown writes', async () => {
    const { history, ...check } = await drillFake('none', seed);
    expect(check).toMatchObject(CLEAN);
    expect(history.writes.length).toBeGreaterThanOrEqual(WRITES);
    expect(new Set(history.writes.map(({ outcome }) => outcome)).size).toBe(3);
  });
});
