// A migration of an earlier release can be finished, undone and released by every later one.
import { expect, it } from 'vitest';
import { listKeptVolumes, migrate, releaseVolumes, useVolumes } from '../../src/operations/index.ts';
import { storageClass } from '../sequences/chart.ts';
import { render } from '../sequences/migration/charts.ts';
import { MigrationScene } from '../sequences/migration/scene.ts';
import { Process } from '../sequences/process.ts';
import { Scene } from '../sequences/scene.ts';
import { clustersIn, loaderFor, unbound } from './load-records.ts';

const CLUSTERS = clustersIn('records-3');
const CHANGES = ['renames', 'relabels', 'renamesClaim', 'renamesService', 'renamesSecret', 'changesImage'];
const SETUP = { engine: 'postgresql', ...Object.fromEntries(CHANGES.map((each) => [each, true])) };

async function load(scene, { volumes, claims, sets, records, data }) {
  const { create } = loaderFor(scene);
  await scene.until(() => scene.database.object('core/serviceaccounts', 'default'), 60_000);
  for (const name of ['fast', 'cheap']) await scene.apply(storageClass(name));
  for (const [key, directories] of Object.entries(structuredClone(data)))
    scene.database.volumes.set(key, {
      key,
      directories,
      get data() {
        return Object.values(directories)[0];
      },
    });
  const withoutAddress = ({ spec: { clusterIP: _, clusterIPs: __, ...spec }, ...service }) => ({ ...service, spec });
  const portable = records.map((each) => (each.kind === 'Service' ? withoutAddress(each) : each));
  for (const object of [...claims.map(unbound), ...volumes, ...sets, ...portable]) await create(object);
  await scene.pass(20_000);
}

/** `rowsOf` gives the rows that a chart's directory had when the fixture was taken. */
async function within(name, test) {
  const scene = await Scene.start(2, SETUP, undefined, { everyKind: true }, new MigrationScene());
  scene.database.write = () => {};
  const run = (operation, options) =>
    new Promise((resolve, reject) => {
      const process = new Process(scene, { command: 'migrate' });
      const all = { namespace: 'default', timeoutMs: 60_000, ...options };
      void process.run((context) => operation(all, context).then(resolve, reject));
    });
  const served = (service) =>
    scene.database.behind(scene.database.object('core/services', service)).map(({ chart, data }) => [chart, data.rows]);
  const kept = async () => (await run(listKeptVolumes)).map((each) => each.name);
  const rowsOf = (chart) =>
    Object.values(CLUSTERS[name].data).find((each) => each[chart] && !each[chart].stray)?.[chart].rows;
  const work = load(scene, CLUSTERS[name]).then(() => test({ run, served, kept, rowsOf }));
  await scene.world.clock.settle(work).finally(() => scene.stop());
}

it('releases the volumes that a migration kept', () =>
  within('migrated', async ({ run, served, kept, rowsOf }) => {
    await run(releaseVolumes, { name: (await kept())[0] });
    expect([await kept(), served('store')]).toEqual([[], [['second', rowsOf('second')]]]);
  }));

it('goes back to them', () =>
  within('migrated', async ({ run, served, kept, rowsOf }) => {
    await run(useVolumes, { name: (await kept())[0] });
    expect(served('db')).toEqual([['first', rowsOf('first')]]);
  }));

it.for(['killed-after-stop', 'killed-in-swap', 'killed-after-start'])('finishes a migration that was %s', (name) =>
  within(name, async ({ run, served, rowsOf }) => {
    await run(migrate, { name: 'db', store: false, manifests: render('second', SETUP) });
    const migrated = [['second', rowsOf('second') ?? rowsOf('first')]];
    expect([served('db'), served('store')]).toEqual([migrated, migrated]);
  }));
