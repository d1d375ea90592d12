// The operator brings back a member that a killed command has left down.
import { expect, it } from 'vitest';
import { InformerFactory } from '../../src/client/informer-factory.ts';
import { CONFIG_MAPS, ENDPOINTS, POD_DISRUPTION_BUDGETS, SERVICES } from '../../src/client/resources.ts';
import { contextOf } from '../../src/operations/base/context.ts';
import { DATA_POLICIES } from '../../src/operations/base/data-policy.ts';
import { WATCHED_ANNOTATION } from '../../src/operations/base/watched-journal.ts';
import { move, restore, upgrade } from '../../src/operations/index.ts';
import { startRecovery } from '../../src/operations/recovery/controller.ts';
import { workloadOf } from '../../src/operations/workload/database.ts';
import { leaderRecords } from '../../src/operations/workload/leader-records.ts';
import { detached, putObject } from '../../src/operations/workload/objects.ts';
import { withOperatorRights } from '../rig/simulated/operator-rights.ts';
import { backUp } from '../sequences/commands.ts';
import { Process } from '../sequences/process.ts';
import { Scene } from '../sequences/scene.ts';

const DB = { namespace: 'default', name: 'db', timeoutMs: 60_000 };
const POLICIES = { ...DATA_POLICIES, namespace: 'default' };
const COMMANDS = {
  move: () => (context) => move({ ...DB, storageClass: 'cheap' }, context),
  upgrade: () => (context) => upgrade({ ...DB, image: 'postgres:17.1', store: false }, context),
  restore: (scene) => (context) =>
    restore({ namespace: 'default', backup: { store: scene.store, name: 'db' }, inPlace: true }, context),
};

async function within(test) {
  const scene = await Scene.start(2, { engine: 'postgresql', replicas: 1, hasPolicy: true });
  const { clock, client } = scene.world;
  const informers = new InformerFactory(client, clock);
  const errors = [];
  let stop = () => {};
  const startOperator = () =>
    new Process(scene, { command: 'restore' }).run(async (context) => {
      stop = startRecovery({
        client: withOperatorRights(context.client),
        informers,
        clock,
        onError: (_, error) => errors.push(error),
      });
      await informers.informer(DATA_POLICIES).start();
    });
  const run = (command, killedAfter = /^$/) =>
    new Process(scene, { command }, (_, process, write) => void (killedAfter.test(write) && process.kill())).run(
      COMMANDS[command](scene),
    );
  const play = async () => {
    await scene.install();
    await new Process(scene, { command: 'backup' }).run(backUp(scene));
    await test({ scene, run, startOperator });
    expect(errors).toEqual([]);
  };
  await clock.settle(play()).finally(() => {
    stop();
    informers.stop();
    scene.stop();
  });
}

const isServing = ({ database }) => database.whyDown() === null && !database.isStopping(database.serving);
const isWatched = ({ database }) =>
  database.object('perdure.dev/datapolicies', 'db').metadata.annotations?.[WATCHED_ANNOTATION] !== undefined;

it.for([
  ['move', /createSub pods/],
  ['move', /delete persistentvolumeclaims\/data-db-0$/],
  ['upgrade', /delete statefulsets/],
  ['restore', /delete persistentvolumeclaims\/data-db-0$/],
])('brings the database back within a minute if %s dies after %s', ([command, write]) =>
  within(async ({ scene, run, startOperator }) => {
    await startOperator();
    expect((await run(command, write)).status).toBe('killed');
    expect(await scene.until(() => !isServing(scene), 10_000)).toBe(true);
    const acknowledged = Math.max(...[...scene.database.volumes.values()].map(({ data }) => data?.rows.length ?? 0));
    expect(await scene.until(() => isServing(scene), 60_000)).toBe(true);
    expect(scene.database.serving.data.rows.length).toBeGreaterThanOrEqual(acknowledged);
    expect(await scene.until(() => !isWatched(scene), 60_000)).toBe(true);
    expect((await run(command)).status).toBe('completed');
  }));

it.for([
  /delete statefulsets/,
  /patch poddisruptionbudgets/,
])('puts back a Service and a budget that are newer than the backup, if the restore dies after %s', (write) =>
  within(async ({ scene, run, startOperator }) => {
    const { client } = scene.world;
    const release = async (version: string): Promise<void> => {
      const metadata = { name: 'db', labels: { version } };
      const spec = { maxUnavailable: 1, selector: scene.database.object('apps/statefulsets', 'db').spec.selector };
      await scene.apply({ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec });
      await client.patch({ ...SERVICES, namespace: 'default' }, 'db', 'merge', { metadata });
    };
    await release('1');
    await new Process(scene, { command: 'backup' }).run(backUp(scene));
    await release('2');
    await startOperator();
    expect((await run('restore', write)).status).toBe('killed');
    expect(await scene.until(() => isServing(scene), 60_000)).toBe(true);
    for (const resource of [SERVICES, POD_DISRUPTION_BUDGETS])
      expect((await client.get({ ...resource, namespace: 'default' }, 'db')).metadata.labels.version).toBe('2');
  }));

it("may replace Patroni's records of its leader, as a swap does", () =>
  within(async ({ scene }) => {
    const { client, clock } = scene.world;
    const set = structuredClone(scene.database.object('apps/statefulsets', 'db'));
    const { metadata, spec } = set.spec.template;
    spec.containers[0].image = 'example/patroni:15';
    const record = { name: 'db-config', labels: metadata.labels, annotations: { initialize: '1' } };
    await client.create(
      { ...ENDPOINTS, namespace: 'default' },
      { apiVersion: 'v1', kind: 'Endpoints', metadata: record },
    );
    await client.delete(POLICIES, 'db');
    await new Process(scene, { command: 'restore' })
      .run(async (given) => {
        const context = contextOf({ client: withOperatorRights(given.client), clock });
        const [{ target, object }] = await leaderRecords(context, {
          namespace: 'default',
          ...(await workloadOf(context, set)),
        });
        await putObject(context, 'default', detached(object));
        await context.client.delete(target, record.name);
        await putObject(context, 'default', detached(object));
      })
      .then(({ status }) => expect(status).toBe('completed'));
  }));

it('leaves a journal alone that no command has named on the policy', () =>
  within(async ({ scene, run, startOperator }) => {
    await run('move', /createSub pods/);
    await scene.world.client.patch(POLICIES, 'db', 'merge', { metadata: { annotations: null } });
    await startOperator();
    await scene.pass(120_000);
    expect(scene.isMemberHeld()).toBe(true);
  }));

it('makes a rerun wait for its recovery', () =>
  within(async ({ scene, run, startOperator }) => {
    await startOperator();
    await run('move', /delete persistentvolumeclaims\/data-db-0$/);
    await scene.pass(8000);
    expect((await run('move')).status).toBe('completed');
  }));

it('keeps a copy that has the only save of a member through every later recovery', () =>
  within(async ({ scene, run, startOperator }) => {
    const journals = { ...CONFIG_MAPS, namespace: 'default' };
    const { client } = scene.world;
    await run('move', /createSub pods/);
    const record = JSON.parse((await client.get(journals, 'perdure-change-db')).data.record);
    const copy = record.created.find(({ target }) => target.resource === 'persistentvolumeclaims').name;
    record.disruption.savedTo = copy;
    await client.patch(journals, 'perdure-change-db', 'merge', { data: { record: JSON.stringify(record) } });
    await startOperator();
    expect(await scene.until(() => !isWatched(scene), 120_000)).toBe(true);
    expect((await run('move')).status).toBe('completed');
    expect(scene.database.object('core/persistentvolumeclaims', copy)).toBeTruthy();
  }));

it('recovers a restore that dies again after it was resumed', () =>
  within(async ({ scene, run, startOperator }) => {
    await run('restore', /delete persistentvolumeclaims\/data-db-0$/);
    await scene.world.client.patch(POLICIES, 'db', 'merge', { metadata: { annotations: null } });
    expect((await run('restore', /create persistentvolumeclaims/)).status).toBe('killed');
    await startOperator();
    expect(await scene.until(() => isServing(scene), 60_000)).toBe(true);
  }));
