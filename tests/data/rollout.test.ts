import { afterEach, expect, it, vi } from 'vitest';
import { IDLE_PARTITION } from '../../src/operations/policy/index.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';

let db: DataWorld;
afterEach(() => db.stop());

const timeline = async (): Promise<readonly string[]> =>
  ((await db.status()).timeline ?? []).map(({ reason, subject }) => `${reason} ${subject}`);
const partition = async (): Promise<number> => (await db.settle(db.set())).spec?.updateStrategy.rollingUpdate.partition;

it('updates the highest ordinal first, the leader last, and one member at a time', async () => {
  db = await DataWorld.start();
  expect(await partition()).toBe(IDLE_PARTITION);
  await db.until('all were asked', async () => (await db.status()).members?.filter(({ role }) => role).length === 3);
  const { asked } = db;
  await db.pass(10 * 60_000);
  expect(db.asked - asked, 'an idle policy queries each member once a minute').toBe(30);
  await db.configure({ idleSeconds: 0 });
  await db.pass(10 * 60_000);
  // Each member is queried once more, for the new spec.
  expect(db.asked - asked).toBe(33);
  await db.setImage(2);
  await db.settled(2);
  expect(db.order).toEqual(['db-2', 'db-1', 'db-0']);
  expect([db.mostAway, await db.images(), await partition()]).toEqual([1, ['2', '2', '2'], IDLE_PARTITION]);
  expect(await timeline()).toEqual([
    'RolloutStarted db',
    ...['db-2', 'db-1', 'db-0'].flatMap((name) => [`UpdatingMember ${name}`, `MemberRecovered ${name}`]),
    'RolloutComplete db',
  ]);
});

it('monitors an idle database without reading its policy or StatefulSet, but reads both before an update', async () => {
  db = await DataWorld.start();
  await db.pass(3 * 60_000);
  const get = vi.spyOn(db.world.client, 'get');
  const read = () => get.mock.calls.map(([{ resource }]) => resource);
  db.dataOf('db-1').lag = 700;
  await db.pass(3 * 60_000);
  expect(read()).toEqual([]);
  expect((await db.status()).health?.state).toBe('degraded');
  await db.setImage(2);
  get.mockClear();
  await db.pass(10_000);
  expect(read()).toEqual(expect.arrayContaining(['datapolicies', 'statefulsets']));
});

it('waits for a member that lags, and continues once it has caught up', async () => {
  db = await DataWorld.start();
  db.dataOf('db-1').lag = 700;
  await db.setImage(2);
  await db.phase('Held');
  const hold = {
    reason: 'MemberLagging',
    subject: 'db-2',
    params: { action: 'Update', member: 'db-1', lag: 700, unit: 'entries' },
    override: 'kubectl -n default annotate --overwrite datapolicy db perdure.dev/let-go=db-2',
  };
  expect(await db.status()).toMatchObject({ ...hold, timeline: [{ reason: 'RolloutStarted' }, hold] });
  await db.pass(60_000);
  expect(db.order).toEqual([]);
  db.dataOf('db-1').lag = 0;
  await db.settled(2);
  expect(await db.status()).not.toHaveProperty('override');
  expect(db.order).toEqual(['db-2', 'db-1', 'db-0']);
});

it('stops at a member that does not come back, and takes it back when the rollout is undone', async () => {
  db = await DataWorld.start();
  await db.setImage(2, { 'simulate.perdure.dev/never-ready': 'true' });
  await db.until('db-2 is not Ready', async () => (await db.policy()).status?.reason === 'MemberNotReady');
  await db.pass(10 * 60_000);
  expect([db.order, await db.images()]).toEqual([['db-2'], ['1', '1', '2']]);
  await db.setImage(1, { 'simulate.perdure.dev/never-ready': null });
  await db.settled(1);
  expect([db.mostAway, db.order, await db.images()]).toEqual([1, ['db-2', 'db-2'], ['1', '1', '1']]);
});

it('goes back through the gates when it is undone on its way', async () => {
  db = await DataWorld.start();
  await db.setImage(2);
  await db.until('two are updated', async () => (await db.images()).join() === '1,2,2');
  await db.until('both are well', async () => (await db.set()).status?.readyReplicas === 3);
  await db.setImage(1);
  await db.settled(1);
  expect([db.mostAway, await db.images(), await partition()]).toEqual([1, ['1', '1', '1'], IDLE_PARTITION]);
});

it('does not update a leader before those that follow it, unless its user says so', async () => {
  db = await DataWorld.start();
  db.leader = 'db-1';
  await db.setImage(2);
  await db.phase('Held');
  expect(await db.status()).toMatchObject({
    reason: 'SwitchoverUnsupported',
    subject: 'db-1',
    params: { outdated: ['db-0'] },
  });
  expect(db.order).toEqual(['db-2']);
  await db.annotate('db-0');
  await db.pass(60_000);
  expect(db.order, 'the override is for another member').toEqual(['db-2']);
  await db.annotate('db-1');
  await db.until('db-1 is updated', async () => db.order.includes('db-1'));
  expect((await db.settle(db.policy())).metadata.annotations ?? {}).toEqual({});
  await db.settled(2);
  expect(await timeline()).toContain('UpdateOverridden db-1');
});

it.each([
  ['db-0', ['db-0 to db-2']],
  ['db-1', ['db-1 to db-0', 'db-0 to db-2']],
  ['db-2', ['db-2 to db-0', 'db-0 to db-2']],
])('has a leader at %s switch over before it is updated', async (leader, moves) => {
  db = await DataWorld.start();
  db.addHandOver();
  db.leader = leader;
  await db.setImage(2);
  await db.settled(2);
  expect([db.moves, db.order]).toEqual([moves, ['db-2', 'db-1', 'db-0']]);
});

it('holds when the leader does not switch over', async () => {
  db = await DataWorld.start();
  db.addHandOver();
  db.handOver = async () => Promise.reject(new Error('no good candidate'));
  await db.setImage(2);
  await db.phase('Held');
  expect(await db.status()).toMatchObject({ reason: 'SwitchoverLimitReached', subject: 'db-0' });
  expect((await db.status()).timeline?.find(({ reason }) => reason === 'SwitchoverFailed')?.params).toMatchObject({
    from: 'db-0',
    error: 'no good candidate',
  });
  expect(db.order).toEqual(['db-2', 'db-1']);
  db.leader = 'db-2';
  await db.settled(2);
});

it('gets through where the database chooses the next leader badly, and fails every other time', async () => {
  db = await DataWorld.start();
  db.addHandOver();
  db.leader = 'db-2';
  const choices = ['db-2', 'db-1', 'db-1', 'db-0', 'db-0', 'db-2'];
  db.handOver = async () => {
    db.leader = choices.shift()!;
  };
  await db.setImage(2);
  await db.settled(2);
  expect(choices).toEqual([]);
});

it('is not Settled from the moment of a change, however rarely members are asked', async () => {
  db = await DataWorld.start({ policy: { labelRoles: true, observeSeconds: 300 } });
  await db.setImage(2);
  await db.pass(1000);
  expect((await db.status()).conditions[0]).toMatchObject({ type: 'Settled', status: 'False' });
});

it('starts no image on data of a format that it was never seen with', async () => {
  db = await DataWorld.start();
  await db.setImage(2);
  await db.settled(2);
  for (const name of ['db-0', 'db-1', 'db-2']) db.dataOf(name).format = 2;
  db.order.length = 0;
  await db.setImage(1);
  await db.phase('Held');
  await db.pass(10 * 60_000);
  expect(await db.status()).toMatchObject({
    reason: 'ImageFormatMismatch',
    params: { members: ['db-2'], image: 'ledger-store:1' },
  });
  expect(db.order).toEqual([]);
  await db.deletePod('db-1');
  await db.until('it is back as it was', async () => db.order.length === 1 && (await db.images()).join() === '2,2,2');
  await db.setImage(2);
  await db.settled(2);
});

it('keeps its permit through a restart', async () => {
  db = await DataWorld.start({ replicas: 5 });
  await db.setImage(2);
  for (let restarts = 0; (await db.images()).includes('1'); restarts++) {
    await db.pass(700 * (1 + (restarts % 9)));
    db.stopController();
    db.startController();
  }
  await db.settled(2, 5);
  expect([db.mostAway, db.order]).toEqual([1, ['db-4', 'db-3', 'db-2', 'db-1', 'db-0']]);
});

it.each([
  ['lets it continue', () => db.letSetGo(), '2,2,2'],
  ['undoes it', () => db.setImage(1), '1,1,1'],
])('keeps a rollout held after the policy is deleted, until the user %s', async (_, end, images) => {
  db = await DataWorld.start();
  db.dataOf('db-0').silent = true;
  await db.setImage(2);
  await db.phase('Held');
  await db.deletePolicy();
  await db.pass(10 * 60_000);
  expect(db.order).toEqual([]);
  await end();
  await db.until('it is released', async () => (await partition()) === 0 && (await db.images()).join() === images);
  const { annotations = {} } = (await db.settle(db.set())).metadata;
  expect(Object.keys(annotations).filter((key) => key.startsWith('perdure.dev/'))).toEqual([]);
});

it('begins nothing while it is paused', async () => {
  db = await DataWorld.start();
  await db.configure({ paused: true });
  await db.setImage(2);
  await db.phase('Paused');
  await db.pass(10 * 60_000);
  expect(db.order).toEqual([]);
  await db.configure({ paused: false });
  await db.settled(2);
});

it('says that it has no set', async () => {
  db = await DataWorld.start();
  await db.deleteSet();
  await db.phase('Waiting');
  expect((await db.status()).reason).toBe('StatefulSetNotFound');
});
