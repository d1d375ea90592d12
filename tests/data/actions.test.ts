// Verdicts, long actions and policies over several StatefulSets, on the simulator's sharded database.
import { afterEach, expect, it } from 'vitest';
import type { ApiServer } from '../../src/apiserver/server.ts';
import { sleep } from '../../src/base/clock.ts';
import { MetricsText } from '../../src/base/prometheus.ts';
import { NODES, PODS, STATEFUL_SETS } from '../../src/client/resources.ts';
import { DATA_POLICIES, IDLE_PARTITION, refusalReason } from '../../src/operations/policy/index.ts';
import { writePolicyMetrics } from '../../src/operations/policy/metrics.ts';
import { ShardedDatabase } from '../../src/simulator/database/sharded.ts';
import { setUpCluster } from '../../src/simulator/operations/cluster.ts';
import { SHARDED_OPERATIONS } from '../../src/simulator/operations/sharded.ts';
import { World } from '../../src/simulator/world/world.ts';

const [POLICIES, SETS, MEMBERS] = [DATA_POLICIES, STATEFUL_SETS, PODS].map((each) => ({
  ...each,
  namespace: 'default',
}));
const MINUTE = 60_000;

let world: World;
let server: ApiServer;
/** Actions sent to the database and pods that stop, without repeats. */
let log: string[];
afterEach(() => world.stop());

const settle = (work) => world.clock.settle(work);
const pass = (ms) => world.clock.run(world.clock.now() + ms);
const perform = (name, parameters) =>
  settle(SHARDED_OPERATIONS.find((each) => each.name === name).perform(world, parameters));
const policy = (name = 'database') => world.history.now(`perdure.dev/datapolicies/default/${name}`);
const status = (name?: string) => policy(name).status ?? {};
const partition = (name) =>
  world.history.now(`apps/statefulsets/default/${name}`).spec.updateStrategy.rollingUpdate.partition;
const scale = (replicas, name = 'database') => perform('scale-sharded', { name, replicas });
const patch = (change) => settle(world.client.patch(POLICIES, 'database', 'merge', change));
const override = (value) => patch({ metadata: { annotations: { 'perdure.dev/let-go': value } } });
const evicting = (name) =>
  world.client
    .createSub(MEMBERS, name, 'eviction', { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } })
    .then(
      () => 'evicted',
      (error) => refusalReason(error)?.reason ?? error,
    );
const evict = (name) => settle(evicting(name));

async function until(holds: () => boolean) {
  await world.clock.run(world.clock.now() + 30 * MINUTE, holds);
  expect(holds(), JSON.stringify({ ...status(), timeline: undefined })).toBe(true);
}

async function settled() {
  await pass(1000);
  await until(() => status().phase === 'Settled');
}

async function start(replicas: Record<string, number>) {
  const nodes = [{ name: 'n1' }, { name: 'n2' }];
  const themes = { database: null, sharded: true };
  const up = (started) => {
    server = started;
  };
  const outside = { serverOptions: () => ({}), up, down: () => {}, controllers: {} };
  world = await World.start({ seed: 1, nodes, controllerManagers: 1, sharded: true, outside }, (started) =>
    setUpCluster(started, themes),
  );
  await pass(1000);
  const spec = { sets: Object.keys(replicas), rollout: { soakSeconds: 2 } };
  await perform('create-sharded', { replicas, policy: spec, podManagementPolicy: 'Parallel' });
  await pass(3 * MINUTE);
  log = [];
  world.journal.on((entry) => {
    const line =
      entry.kind === 'data'
        ? `${entry.what} ${entry.detail}`
        : entry.kind === 'exited' && `stop ${entry.container.pod}`;
    const short = String(line || '').replace(/^upgrade .*/, 'upgrade');
    if (short && log.at(-1) !== short) log.push(short);
  });
  expect(status().phase).toBe('Settled');
}

const restarts = (...members) => members.flatMap((name) => [`prepare ${name}`, `stop ${name}`, `resume ${name}`]);

it("updates several StatefulSets in the policy's order, with each action around each restart", async () => {
  await start({ 'database-data': 2, database: 2 });
  await perform('update-sharded', { version: 2 });
  await settled();
  expect(log).toEqual([...restarts('database-data-1', 'database-data-0', 'database-1', 'database-0'), 'upgrade']);
  expect([partition('database-data'), partition('database')]).toEqual([IDLE_PARTITION, IDLE_PARTITION]);
  await settle(world.client.delete(POLICIES, 'database'));
  await pass(1000);
  expect([partition('database-data'), partition('database')]).toEqual([0, 0]);
});

it('moves the data before a member is removed, across restarts of the operator', async () => {
  await start({ database: 5 });
  await scale(4);
  await until(() => status().action?.remaining > 0);
  const metrics = new MetricsText();
  writePolicyMetrics(metrics, [policy()]);
  expect(metrics.text).toMatch(/^perdure_policy_action_remaining\{action="drain",.*pod="database-4".*\} [1-8]$/m);
  expect([await evict('database-4'), await evict('database-0')]).toEqual(['LeaveUnsafe', 'ActionInProgress']);
  world.policies.kill();
  await until(() => status().action?.name === 'afterLeave');
  world.policies.kill();
  await settled();
  expect(log).toEqual(['exclude database-4', 'stop database-4', 'unregister database-4']);
});

it('drains the last member of a StatefulSet that is scaled to 0, unless all are', async () => {
  await start({ 'database-data': 1, database: 3 });
  await scale(0, 'database-data');
  await settled();
  expect(log).toEqual(['exclude database-data-0', 'stop database-data-0', 'unregister database-data-0']);
  log = [];
  await scale(0);
  await pass(MINUTE);
  expect([log.toSorted(), status().phase]).toEqual([
    ['stop database-0', 'stop database-1', 'stop database-2'],
    'Settled',
  ]);
});

it('removes a member that was never scheduled', async () => {
  await start({ database: 3 });
  for (const name of ['n1', 'n2'])
    await settle(world.client.patch(NODES, name, 'merge', { spec: { unschedulable: true } }));
  await scale(4);
  await pass(MINUTE);
  await scale(3);
  await settled();
  expect(log).toEqual(['exclude database-3', 'unregister database-3']);
});

it('undoes a drain when the scale-down is taken back, even while the operator is down', async () => {
  await start({ database: 5 });
  await scale(4);
  await until(() => status().action?.remaining > 0);
  world.policies.kill();
  await scale(5);
  await settled();
  expect(log).toEqual(['exclude database-4', 'include database-4']);
});

it('holds a scale-down whose data has nowhere to go, and gives up a lost member only by override', async () => {
  await start({ database: 3 });
  await scale(2);
  await until(() => status().reason === 'ActionBlocked');
  expect(status()).toMatchObject({ phase: 'Held', override: expect.stringMatching(/let-go=database-2$/) });
  // As if the webhook had been away.
  server.judgeBy(null);
  await settle(world.client.delete(MEMBERS, 'database-2'));
  await until(() => status().reason === 'GoneBeforeDrained');
  await pass(5 * MINUTE);
  expect(log).not.toContain('unregister database-2');
  await override('drain');
  await settled();
  expect(log.at(-1)).toBe('unregister database-2');
});

it('prepares a member for an eviction, and undoes that if the client gives up', async () => {
  await start({ database: 4 });
  expect(await evict('database-1')).toBe('PreparingToStop');
  expect(await evict('database-2')).toBe('ActionInProgress');
  await settled();
  expect(log).toEqual(['prepare database-1', 'resume database-1']);
  log = [];
  expect(await evict('database-2')).toBe('PreparingToStop');
  await until(() => status().action?.done === true);
  expect(await evict('database-2')).toBe('evicted');
  await settled();
  expect(log).toEqual(restarts('database-2'));
});

it('lets an eviction through although each query is slower than its retries', async () => {
  await start({ database: 4 });
  const { answer } = ShardedDatabase.prototype;
  world.sharded.answer = (member, path) =>
    sleep(world.clock, path === 'status' ? 20_000 : 0).then(() => answer.call(world.sharded, member, path));
  const outcomes = [];
  for (let attempt = 0; attempt < 60 && !outcomes.includes('evicted'); attempt++) {
    void evicting('database-1').then((outcome) => outcomes.push(outcome));
    await pass(5000);
  }
  expect(outcomes).toContain('evicted');
});

it("refuses an eviction with the database's verdict", async () => {
  await start({ database: 3 });
  world.sharded.lag('database-0', 10 * MINUTE);
  expect(await evict('database-1')).toBe('StopUnsafe');
  await pass(2 * MINUTE);
  expect(status().members.map(({ healthy, mayStop }) => [healthy, mayStop])).toEqual([
    [false, true],
    [true, false],
    [true, false],
  ]);
  expect(await evict('database-0')).toBe('PreparingToStop');
});

it('leaves a StatefulSet that two policies list to the one with its name', async () => {
  await start({ database: 3 });
  const other = {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'DataPolicy',
    metadata: { name: 'other' },
    spec: { sets: ['database'] },
  };
  await settle(world.client.create(POLICIES, other));
  await pass(1000);
  expect(status('other')).toMatchObject({
    phase: 'Held',
    reason: 'StatefulSetHasPolicy',
    params: { policy: 'database' },
  });
  await settle(world.client.delete(POLICIES, 'database'));
  await pass(MINUTE);
  expect([status('other').phase, partition('database')]).toEqual(['Settled', IDLE_PARTITION]);
  const set = await settle(world.client.get(SETS, 'database'));
  expect(set.metadata.annotations['perdure.dev/data-policy']).toBe('other');
});
