import { expect, it } from 'vitest';
import { SeededRandom } from '../../../simulator/time/seeded-random.ts';
import { Histories } from './rivals.ts';
import { checkNotReplaced, takeOver, takeoversIn } from './takeovers.ts';

const HEIRS = ['a', 'b', 'c', 'd'];
const SOURCE = { spec: { uid: 'source' } };

/** Each request waits for its turn, and the seed chooses whose turn it is. */
function interleavedStore(random: SeededRandom) {
  const entries = new Map();
  const waiting: (() => void)[] = [];
  const turn = () => new Promise<void>((resolve) => waiting.push(resolve));
  const store = {
    address: () => 'store',
    list: () => turn().then(() => new Map(entries)),
    begin: async (name: string) => ({ finish: () => turn().then(() => entries.set(name, [])) }),
  };
  async function run<T>(work: Promise<T>): Promise<T> {
    for (await new Promise(setImmediate); waiting.length > 0; await new Promise(setImmediate))
      waiting.splice(random.int(0, waiting.length - 1), 1)[0]();
    return work;
  }
  const mayWrite = (uid: string) =>
    checkNotReplaced(store, { statefulSet: 'db', uid }).then(
      () => uid,
      () => [],
    );
  return {
    run,
    store,
    takeOver: (uid: string) => takeOver(store, { statefulSet: 'db', uid }, [SOURCE], 1000 * random.int(0, 2)),
    writersAmong: async (uids: string[]) => (await run(Promise.all(uids.map(mayWrite)))).flat(),
  };
}

it('leaves one writer, however the takeovers of several recoveries overlap', async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const store = interleavedStore(random);
    const heirs = HEIRS.slice(0, random.int(2, HEIRS.length));
    const all = ['source', ...heirs];
    await store.run(Promise.all(heirs.map(store.takeOver)));
    expect(await store.writersAmong(all), `seed ${seed}`).toHaveLength(1);

    await store.run(Promise.all(all.filter(() => random.chance(0.5)).map(store.takeOver)));
    expect(await store.writersAmong(all), `seed ${seed}, taken back at once`).toHaveLength(1);

    const last = random.pick(all);
    await store.run(store.takeOver(last));
    expect(await store.writersAmong(all), `seed ${seed}, taken back alone`).toEqual([last]);
  }
});

it('takes over from the heir of the database whose kept volumes have returned', async () => {
  const { run, store, takeOver: recover, writersAmong } = interleavedStore(new SeededRandom(1));
  await run(recover('heir'));
  const backupOf = (uid: string, cluster: string) => ({
    metadata: { name: uid, namespace: 'shop' },
    spec: { statefulSet: 'db', uid, cluster },
    status: { holdsUntil: '2026-01-01T00:00:00Z' },
  });
  const returned = backupOf('returned', 'prod');
  const backups = [backupOf('source', 'prod'), backupOf('heir', 'dr'), returned];
  const histories = new Histories(backups, [], await run(takeoversIn(store, 'db')), undefined);
  await run(takeOver(store, returned.spec, histories.predecessorsOf(returned), 9000));
  expect(await writersAmong(['source', 'heir', 'returned'])).toEqual(['returned']);
});
