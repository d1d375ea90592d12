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
