// What an earlier release left in a user's cluster has to be read and finished by every later one.
import { describe, expect, it } from 'vitest';
import { targetOf } from '../../src/client/target-of.ts';
import {
  listKeptVolumes,
  move,
  releaseVolumes,
  restore,
  rotate,
  upgrade,
  useVolumes,
} from '../../src/operations/index.ts';
import { inCluster } from '../../src/operations/jobs/in-cluster.ts';
import { storageClass } from '../sequences/chart.ts';
import { Process } from '../sequences/process.ts';
import { Scene } from '../sequences/scene.ts';
import { clustersIn, loaderFor, unbound } from './load-records.ts';

const [FORMAT_1, WITH_LEDGER] = ['records-1', 'records-2'].map(clustersIn);
const DB = { namespace: 'default', name: 'db', timeoutMs: 60_000 };

async function load(scene, { volumes, claims, heldPods, sets, records, data, store }) {
  const { client } = scene.world;
  const { create, remapped } = loaderFor(scene);
  await scene.until(() => scene.database.object('core/serviceaccounts', 'default'), 60_000);
  for (const name of ['fast', 'cheap']) await scene.apply(storageClass(name));
  await scene.applyServices('app');
  for (const [key, content] of Object.entries(data)) scene.database.volumes.set(key, { key, data: content });
  for (const [path, text] of Object.entries(store)) scene.store.files.set(path, Buffer.from(text));
  await create(records.find(({ kind }) => kind === 'Secret'));
  for (const object of [...heldPods, ...claims.map(unbound), ...volumes, ...sets]) await create(object);
  // A recreated StatefulSet has its own UID in an annotation.
  for (const set of sets)
    await client.patch(targetOf(set), 'db', 'merge', { metadata: { annotations: remapped(set).metadata.annotations } });
  for (const { metadata } of heldPods) {
    const { ownerReferences } = remapped(metadata);
    await client.patch({ version: 'v1', group: '', resource: 'pods', namespace: 'default' }, metadata.name, 'merge', {
      metadata: { ownerReferences },
    });
  }
  // The simulated pod of a Job would never end.
  for (const record of records)
    if (record.metadata.name.startsWith('perdure-') && record.kind !== 'Job') await create(record);
  await scene.pass(20_000);
}

/** Runs `test` in the cluster of this name. `rows` has the rows of each volume, oldest volume first. */
async function within(name, test, clusters = FORMAT_1) {
  const scene = await Scene.start(2, { engine: 'postgresql', replicas: 1 }, undefined, { everyKind: true });
  // No client writes, so that the rows can be compared.
  scene.database.write = () => {};
  const run = (operation, options = {}) =>
    new Promise((resolve, reject) => {
      const process = new Process(scene, { command: 'overwrite' });
      void process.run((context) => operation({ ...DB, ...options }, context).then(resolve, reject));
    });
  const served = () => scene.database.serving?.data.rows;
  const kept = async () => (await run(listKeptVolumes)).map((each) => each.name);
  const rows = Object.values(clusters[name].data).map((data) => data?.rows);
  const inPlace = { backup: { store: scene.store, name: 'db' }, name: undefined, inPlace: true };
  const work = load(scene, clusters[name]).then(() => test({ scene, run, served, kept, rows, inPlace }));
  await scene.world.clock.settle(work).finally(() => scene.stop());
}

it('releases the volumes that a move kept', () =>
  within('kept-by-move', async ({ run, kept, served, rows }) => {
    await run(releaseVolumes, { name: (await kept())[0] });
    expect([await kept(), served()]).toEqual([[], rows[1]]);
  }));

it('does not release them once the database has come back empty', () =>
  within('kept-by-move', async ({ scene, run, kept }) => {
    await scene.act({ action: 'come-back-empty', pick: 0 });
    await scene.pass(30_000);
    await expect(run(releaseVolumes, { name: (await kept())[0] })).rejects.toThrow('may have lost data');
  }));

it('goes back to the volumes that a restore kept', () =>
  within('kept-by-restore', async ({ run, kept, served, rows }) => {
    await run(useVolumes, { name: (await kept())[0] });
    expect(served()).toEqual(rows[0]);
  }));

it('finishes a killed move', () =>
  within('killed-move', async ({ run, served, rows }) => {
    expect(served()).toBeUndefined();
    const { keptVolumes } = await run(move, { storageClass: 'cheap' });
    expect([served(), keptVolumes.length]).toEqual([rows[0], 1]);
  }));

it('finishes a killed major upgrade', () =>
  within('killed-cut-over', async ({ scene, run, served, rows }) => {
    await run(upgrade, { image: 'postgres:17.1', store: false });
    expect([served(), scene.database.serving.version]).toEqual([rows[0], '17.1']);
  }));

it('finishes a killed restore, which can then be undone', () =>
  within('killed-restore', async ({ run, served, rows, inPlace }) => {
    const { keptVolumes: name } = await run(restore, inPlace);
    expect(served()).toEqual(rows[1]);
    await run(useVolumes, { name });
    expect(served()).toEqual(rows[0]);
  }));

it('finishes a killed overwrite with its first safety copy', () =>
  within('killed-overwrite', async ({ scene, run, served, inPlace }) => {
    const copies = [...(await scene.store.list('db-before-restore')).keys()];
    const { safetyCopy } = await run(restore, { ...inPlace, overwrite: true });
    expect([served().length > 0, safetyCopy]).toEqual([true, `memory://${copies.at(-1)}`]);
  }));

it('keeps a recorded loss until the member is back on its old volume', () =>
  within('recorded-loss', async ({ run, kept, served, rows }) => {
    const [name] = await kept();
    await expect(run(upgrade, { image: 'postgres:16.2', store: false })).rejects.toThrow('came back empty');
    await expect(run(releaseVolumes, { name })).rejects.toThrow('--accept only-copy');
    await run(useVolumes, { name, accept: ['replica-data', 'volatile-data', 'later-writes'] });
    expect(served()).toEqual(rows[0]);
    await run(upgrade, { image: 'postgres:16.2', store: false });
  }));

it('protects the volumes of a loss that a restore followed, and brings that loss back with them', () =>
  within('loss-before-restore', async ({ run, kept }) => {
    for (const name of await kept()) await expect(run(releaseVolumes, { name })).rejects.toThrow('may have data');
    await run(useVolumes, { name: (await kept()).at(-1) });
    await expect(run(upgrade, { image: 'postgres:16.2', store: false })).rejects.toThrow('came back empty');
  }));

describe('with the ledger and Jobs', () => {
  const inside = (name, test) => within(name, test, WITH_LEDGER);

  it.for(['kept-by-move', 'kept-by-restore'])('releases the volumes of %s', (name) =>
    inside(name, async ({ run, kept, served, rows }) => {
      await run(releaseVolumes, { name: (await kept())[0] });
      expect([await kept(), served()]).toEqual([[], rows[1]]);
    }));

  it('keeps the volumes with data that a backup omitted, and goes back to them', () =>
    inside('restore-with-omission', async ({ run, kept, served, rows }) => {
      const [name] = await kept();
      await expect(run(releaseVolumes, { name })).rejects.toThrow('only-copy');
      await run(useVolumes, { name });
      expect(served()).toEqual(rows[0]);
    }));

  it('keeps a recorded loss', () =>
    inside('recorded-loss', async ({ run, kept }) => {
      await expect(run(upgrade, { image: 'postgres:16.2', store: false })).rejects.toThrow('came back empty');
      await expect(run(releaseVolumes, { name: (await kept())[0] })).rejects.toThrow('only-copy');
    }));

  it.for([
    ['killed-move', move, { storageClass: 'cheap' }],
    ['killed-cut-over', upgrade, { image: 'postgres:17.1', store: false }],
  ])('finishes %s, and then releases the old volumes', ([name, operation, options]) =>
    inside(name, async ({ run, served, rows }) => {
      const { keptVolumes } = await run(operation, options);
      await run(releaseVolumes, { name: keptVolumes[0] });
      expect(served()).toEqual(rows[0]);
    }));

  it('finishes a killed restore, which can then be undone', () =>
    inside('killed-restore', async ({ run, served, rows, inPlace }) => {
      const { keptVolumes: name } = await run(restore, inPlace);
      expect(served()).toEqual(rows[1]);
      await run(useVolumes, { name });
      expect(served()).toEqual(rows[0]);
    }));

  it('finishes a killed rotation with the password that it had chosen', () =>
    inside('killed-rotation', async ({ scene: { database }, run }) => {
      const chosen = atob(database.object('core/secrets', 'perdure-rotate-db').data.new);
      await run(rotate);
      expect([database.secret(), database.serving.data.password]).toEqual([chosen, chosen]);
      expect(database.object('core/secrets', 'perdure-rotate-db')).toBeNull();
    }));

  it('reads the result of a Job', () =>
    inside('finished-job', async ({ run, kept }) => {
      const options = { name: 'db', storageClass: 'cheap' };
      const work = (more, context) => move({ ...DB, ...options, ...more }, context);
      const result = await run((_, context) =>
        inCluster({ operation: 'move', namespace: 'default', options }, {}, context, work),
      );
      expect(result).toMatchObject({ done: true, keptVolumes: await kept(), jobEndedAt: expect.any(String) });
    }));
});
