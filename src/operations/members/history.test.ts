import { expect, it } from 'vitest';
import { set } from '../base/testing/objects.ts';
import { whyDataLost, withHistory } from './history.ts';

const leader = (ordinal: number, shard: string, items: number, id = `stream-${ordinal}`) => ({
  name: `web-${ordinal}`,
  role: 'leader',
  term: 1,
  at: 0,
  shard,
  identity: { known: true, value: { of: 'stream', id, items, position: 50 } },
});
/** The loss that is on record after these observations. */
const lossAfter = (...observations) =>
  whyDataLost(
    observations.reduce(
      ({ history = [] }, members) => withHistory({ votes: true, verdicts: true, members }, history, [set()]),
      {},
    ),
  );

const BEFORE = [leader(0, 'a', 1451), leader(1, 'b', 100)];
const RESHARDED = [leader(0, 'c', 1115), leader(1, 'a', 436)];

it("finds no loss when resharding passes a shard's name to a smaller shard", () => {
  expect(lossAfter(BEFORE, RESHARDED, RESHARDED)).toBeNull();
});

it('finds a loss after resharding', () => {
  expect(lossAfter(BEFORE, RESHARDED, [leader(0, 'c', 1115), leader(1, 'a', 0, 'new')])).toMatchObject({
    reason: 'LeaderLostData',
    params: { member: 'web-1', highest: 436 },
  });
});

it('finds a loss during resharding', () => {
  expect(lossAfter(BEFORE, [leader(0, 'c', 0, 'new'), leader(1, 'a', 436)])?.params.member).toBe('web-0');
});

it('keeps a loss on record through resharding', () => {
  const lost = [leader(0, 'a', 0, 'new'), leader(1, 'b', 100)];
  expect(lossAfter(BEFORE, lost, [leader(0, 'c', 0, 'new'), leader(1, 'a', 100)])?.reason).toBe('LeaderLostData');
});
