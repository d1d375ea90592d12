import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { systemClock } from '../../../base/clock.ts';
import { SeededRandom } from '../../../simulator/time/seeded-random.ts';
import { ObjectExists } from '../stores/bucket.ts';
import { ObjectStore } from '../stores/object-store.ts';
import { checkCanClaim, checkNotReplaced, claimAfter, takeOver, takeoversIn } from './takeovers.ts';

const TIME = '2026-01-15T12:30:00Z';
const fork = { uid: 'source', term: 1, to: 100, holdsUntil: '2026-01-15T12:29:00Z' };

/** Each request takes a number of turns that the seed chooses. */
function storeOf(seed: number, { honoursConditions = true } = {}) {
  const [objects, random] = [new Map<string, Buffer>(), new SeededRandom(seed)];
  const delay = async () => {
    for (let turns = random.int(0, 3); turns > 0; turns--) await new Promise(setImmediate);
  };
  const bucket = {
    address: 's3://b',
    keys: (prefix) => delay().then(() => ({ items: [...objects.keys()].filter((key) => key.startsWith(prefix)) })),
    head: async () => ({}),
    get: async ({ key }) => ({ body: Readable.from([objects.get(key)]), bytes: objects.get(key).length }),
    async put(key, body, upload) {
      await delay();
      if (honoursConditions && upload && objects.has(key)) throw new ObjectExists(key);
      objects.set(key, body);
    },
  };
  return { objects, store: new ObjectStore(bucket, '', systemClock) };
}

it('gives all rivals the same winner, whatever another namespace claims meanwhile', async () => {
  const winners = new Set();
  for (let seed = 1; seed <= 200; seed++) {
    const { store } = storeOf(seed);
    const claims = [
      { from: 'source', by: 'a', fork },
      { from: 'source', by: 'b', fork },
      { from: 'a', by: 'source' },
      { from: 'namesake', by: 'c', fork },
    ].filter((_, index) => index !== 1 + (seed % 2));
    const [first, second, other] = await Promise.all(
      claims.map((each) => claimAfter(store, 'db', 0, { ...each, time: TIME })),
    );
    expect([second.by, other.by], `seed ${seed}`).toEqual([first.by, 'c']);
    expect((await claimAfter(store, 'db', 0, { ...claims[1], time: TIME })).by).toBe(first.by);
    winners.add(first.by);
  }
  expect(winners).toEqual(new Set(['a', 'b', 'source']));
});

it('never lets a cold recovery and a promotion share a generation', async () => {
  for (let seed = 1; seed <= 100; seed++) {
    const { store } = storeOf(seed);
    await Promise.all([
      takeOver(store, { statefulSet: 'db', uid: 'cold' }, [{ spec: { uid: 'source' } }], Date.parse(TIME)),
      claimAfter(store, 'db', 0, { from: 'source', by: 'warm', time: TIME, fork }),
    ]);
    const takeovers = await takeoversIn(store, 'db');
    const heirsOf = (wanted) => new Set(takeovers.flatMap(({ generation, by }) => (generation === wanted ? by : [])));
    for (const { generation } of takeovers) expect(heirsOf(generation).size, `seed ${seed}`).toBe(1);
  }
});

it('has the source held by a claim alone, as when its author is killed at once', async () => {
  const { store, objects } = storeOf(1);
  await claimAfter(store, 'db', 0, { from: 'source', by: 'a', time: TIME, fork });
  for (const key of objects.keys()) if (key.includes('.from-')) objects.delete(key);
  await expect(checkNotReplaced(store, { statefulSet: 'db', uid: 'source' })).rejects.toMatchObject({
    replaced: { uid: 'source', holdsUntil: fork.holdsUntil },
  });
});

it('refuses a store that ignores conditions, and claims nothing in it', async () => {
  const { store } = storeOf(1, { honoursConditions: false });
  await expect(checkCanClaim(store)).rejects.toThrow('conditional write');
  await expect(claimAfter(store, 'db', 0, { from: 'source', by: 'a', time: TIME })).rejects.toThrow(
    'conditional write',
  );
  expect(await takeoversIn(store, 'db')).toEqual([]);
});
