import { afterEach, expect, it } from 'vitest';
import { IDLE_PARTITION } from '../../src/operations/policy/index.ts';
import { DataWorld } from './support.ts';

let db: DataWorld;
afterEach(() => db.stop());

const says = async (): Promise<readonly string[]> => ((await db.status()).timeline ?? []).map((entry) => entry.says);
const partition = async (): Promise<number> => (await db.settle(db.set())).spec?.updateStrategy.rollingUpdate.partition;

it('updates the highest ordinal first, the leader last, and one member at a time', async () => {
  db = await DataWorld.start();
  expect(await partition()).toBe(IDLE_PARTITION);
  await db.until('all were asked', async () => (await db.status()).members?.filter(({ role }) => role).length === 3);
  const { asked } = db;
  await db.pass(10 * 60_000);
  expect(db.asked, 'at rest nobody is asked').toBe(asked);
  await db.setImage(2);
  await db.settled(2);
  expect(db.order).toEqual(['db-2', 'db-1', 'db-0']);
  expect([db.mostAway, await db.images(), await partition()]).toEqual([1, ['2', '2', '2'], IDLE_PARTITION]);
  expect((await says()).filter((text) => text.includes('updated'))).toEqual([
    'db-2 is updated',
    'db-1 is updated',
    'db-0 is updated',
  ]);
});

it('waits for a member that lacks what the leader has, and goes on when it has it', async () => {
  db = await DataWorld.start();
  db.dataOf('db-1').lag = 700;
  await db.setImage(2);
  await db.phase('Held');
  const { message } = await db.status();
  expect(message).toMatch(
    /^db-2 is next, but db-1 lacks the last 7\d\d entries\. To let it go once all the same: kubectl/,
  );
  await db.pass(60_000);
  expect(db.order).toEqual([]);
  db.dataOf('db-1').lag = 0;
  await db.settled(2);
  expect(db.order).toEqual(['db-2', 'db-1', 'db-0']);
});

it('stops at a member that does not come back, and takes it back when the rollout is undone', async () => {
  db = await DataWorld.start();
  await db.setImage(2, { 'simulate.perdure.dev/never-ready': 'true' });
  await db.until(
    'db-2 is not Ready',
    async () => (await db.policy()).status?.message === 'db-1 is next; db-2 is not Ready',
  );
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
  expect((await db.status()).message).toContain(
    'db-1 is next, but it leads, and would be updated before db-0. ledger-store cannot hand over: make db-0 the leader, or set rollout.allowDowntime',
  );
  expect(db.order).toEqual(['db-2']);
  await db.annotate('db-0');
  await db.pass(60_000);
  expect(db.order, 'the override is for another member').toEqual(['db-2']);
  await db.annotate('db-1');
  await db.until('db-1 is updated', async () => db.order.includes('db-1'));
  expect((await db.settle(db.policy())).metadata.annotations ?? {}).toEqual({});
  await db.settled(2);
  expect(await says()).toContain('db-1 is updated, as its user insists');
});

it.each([
  ['db-0', ['db-0 to db-2']],
  ['db-1', ['db-1 to db-0', 'db-0 to db-2']],
  ['db-2', ['db-2 to db-0', 'db-0 to db-2']],
])('has a leader at %s hand over before it is updated', async (leader, moves) => {
  db = await DataWorld.start();
  db.addHandOver();
  db.leader = leader;
  await db.setImage(2);
  await db.settled(2);
  expect([db.moves, db.order]).toEqual([moves, ['db-2', 'db-1', 'db-0']]);
});

it('holds when the leader does not hand over', async () => {
  db = await DataWorld.start();
  db.addHandOver();
  db.handOver = async () => Promise.reject(new Error('no good candidate'));
  await db.setImage(2);
  await db.phase('Held');
  expect((await db.status()).message).toContain('db-0 is next, but it leads again, though');
  expect(await says()).toContain('db-0 has not handed over: no good candidate');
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
  expect((await db.status()).conditions).toMatchObject([{ type: 'Settled', status: 'False' }]);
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
  expect((await db.status()).message).toMatch(
    /^db-2 is next, but db-2 has data of format 2, and ledger-store:1 was seen with format 1 only/,
  );
  expect(db.order).toEqual([]);
  await db.deletePod('db-1');
  await db.until('it is back as it was', async () => db.order.length === 1 && (await db.images()).join() === '2,2,2');
  await db.setImage(2);
  await db.settled(2);
});

it('knows after a restart who is away by its will', async () => {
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

it('leaves nothing behind that holds the set back', async () => {
  db = await DataWorld.start();
  db.dataOf('db-0').silent = true;
  await db.setImage(2);
  await db.phase('Held');
  await db.deletePolicy();
  await db.until('the set goes on by itself', async () => (await db.images()).join() === '2,2,2');
  expect(await partition()).toBe(0);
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
  expect((await db.status()).message).toContain('there is no StatefulSet db in default');
});
