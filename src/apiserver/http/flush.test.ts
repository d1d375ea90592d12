import { expect, it } from 'vitest';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { FlushQueue } from './flush.ts';

/** What happened, in order, when a commit tells so many watchers and then its writer. */
async function commit(queue: FlushQueue, clock: ManualClock, watchers: number): Promise<string[]> {
  const order: string[] = [];
  for (let i = 0; i < watchers; i++) queue.add({ flush: () => void order.push('watcher') });
  const answered = Promise.resolve().then(() => void order.push('writer'));
  await answered;
  await clock.settle();
  return order;
}

it('tells a few watchers before the writer has his answer, and many after it', async () => {
  const clock = new ManualClock();
  const queue = new FlushQueue(clock);
  expect(await commit(queue, clock, 2)).toEqual(['watcher', 'watcher', 'writer']);
  const many = await commit(queue, clock, 100);
  expect([many.length, many[0]]).toEqual([101, 'writer']);
});

it('joins the same frames once, and other frames separately', () => {
  const queue = new FlushQueue(new ManualClock());
  const [a, b, c] = ['a', 'b', 'c'].map((text) => Buffer.from(text));
  expect(queue.join([a, b])).toBe(queue.join([a, b]));
  expect([queue.join([a, c]), queue.join([a, c, b])].map(String)).toEqual(['ac', 'acb']);
});

/** After a flush that took 20 ms and a rest: how long the next one waits, if further events arrive for `busyMs`. */
async function waitMs(busyMs: number, restMs = 30): Promise<number> {
  const clock = new ManualClock();
  let flushed = 0;
  clock.monotonic = () => clock.now() + flushed / 2;
  const queue = new FlushQueue(clock);
  const notify = async () => {
    for (let i = 0; i < 40; i++) queue.add({ flush: () => void flushed++ });
    await clock.settle();
  };
  await notify();
  await clock.advance(restMs);
  await notify();
  let ms = 0;
  for (; flushed === 40; ms++) {
    if (ms < busyMs) queue.noteEvent();
    await clock.advance(1);
  }
  return ms;
}

it('delays an expensive flush only while events keep arriving, and up to a limit', async () => {
  expect([await waitMs(0), await waitMs(15), await waitMs(1000)]).toEqual([10, 30, 60]);
  expect(await waitMs(0, 0)).toBe(20);
});

/** How many of 40 expensive flushes wait, if each watcher gets this many further events during a pause. */
async function pausesWith(furtherEvents: number): Promise<number> {
  const clock = new ManualClock();
  let flushed = 0;
  let pauses = 0;
  clock.monotonic = () => clock.now() + flushed / 2;
  const queue = new FlushQueue(clock);
  for (let round = 1; round <= 40; round++) {
    for (let i = 0; i < 40; i++) queue.add({ flush: () => void flushed++ });
    await clock.settle();
    if (flushed < 40 * round) {
      pauses++;
      for (let i = 0; i < 40 * furtherEvents; i++) queue.noteEvent();
    }
    await clock.advance(200);
  }
  return pauses;
}

it('stops pausing while that batches few events, but keeps trying it', async () => {
  expect([await pausesWith(0), await pausesWith(1), await pausesWith(5)]).toEqual([3, 3, 39]);
});
