import { expect, it } from 'vitest';
import { sleep } from '../../base/clock.ts';
import { VirtualClock } from '../../simulator/time/virtual-clock.ts';
import { SlowQueries } from './slow-queries.ts';

/** How many queries are sent for requests at these times. */
async function queriesFor(tookMs: number, ...requests: [atMs: number, state: string][]): Promise<number> {
  const clock = new VirtualClock();
  const slow = new SlowQueries(clock);
  let count = 0;
  const query = async () => {
    count++;
    await sleep(clock, tookMs);
    return null;
  };
  for (const [atMs, state] of requests) clock.setTimer(atMs, () => void slow.ask('db', state, query));
  await clock.run(clock.now() + 600_000);
  return count;
}

it('lets a retry continue a slow query, or use it just after it has ended', async () => {
  expect(await queriesFor(20_000, [0, 'a'], [17_000, 'a'], [25_000, 'a'])).toBe(1);
});

it('queries again if the query was fast, is old, or saw other pods', async () => {
  expect(await queriesFor(1000, [0, 'a'], [500, 'a'], [2000, 'a'])).toBe(3);
  expect(await queriesFor(20_000, [0, 'a'], [30_000, 'a'])).toBe(2);
  expect(await queriesFor(20_000, [0, 'a'], [17_000, 'b'])).toBe(2);
});
