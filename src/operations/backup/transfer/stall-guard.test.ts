import { once } from 'node:events';
import { Writable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { ManualClock } from '../../../client/testing/manual-clock.ts';
import type { Member } from './member.ts';
import { STALL_CHECK_MS, withStallGuard } from './stall-guard.ts';

/** Saves into a store for 40 rounds of the guard, and returns the error that cancelled the command, if any. */
async function outcome(store: 'hangs' | 'works', harm: () => Promise<string>): Promise<string | undefined> {
  const clock = new ManualClock();
  let error: string | undefined;
  const member = {
    text: harm,
    async run(_command, _values, { output }) {
      output.write('data');
      [{ message: error }] = await once(output, 'error');
    },
  } as unknown as Member;
  const output = new Writable({ write: (_chunk, _encoding, done) => void (store === 'works' && done()) });
  void withStallGuard(clock, member, ['harm']).run(['save'], {}, { output });
  for (let round = 0; round < 40; round++) {
    await clock.advance(STALL_CHECK_MS);
    await setImmediate();
  }
  return error;
}

it('cancels a stalled backup that harms its source', async () => {
  expect(await outcome('hangs', async () => 'clients are waiting\n')).toMatch(/cancelled.*clients are waiting$/);
});

it('asks again after the question has failed', async () => {
  let asked = 0;
  expect(await outcome('hangs', () => (asked++ ? Promise.resolve('harm') : Promise.reject()))).toContain('harm');
});

it('lets a backup go on that is harmless or not stalled', async () => {
  expect(await outcome('hangs', async () => '')).toBeUndefined();
  expect(await outcome('works', async () => 'clients are waiting')).toBeUndefined();
});

it.each([
  ['keeps failing', () => Promise.reject(new Error('too many connections')), 'too many connections'],
  ['hangs', () => new Promise<string>(() => {}), 'no response'],
])('cancels a stalled backup if the question %s', async (_, harm, cause) => {
  expect(await outcome('hangs', harm)).toMatch(new RegExp(`cancelled.*${cause}`));
  expect(await outcome('works', harm)).toBeUndefined();
});

it('tolerates failures between answers', async () => {
  let asked = 0;
  expect(await outcome('hangs', () => (++asked % 5 ? Promise.reject() : Promise.resolve('')))).toBeUndefined();
});
