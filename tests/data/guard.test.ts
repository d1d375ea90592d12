import { afterEach, expect, it } from 'vitest';
import { STATEFUL_SETS } from '../../src/client/resources.ts';
import { DataWorld } from './support.ts';

let db: DataWorld;
afterEach(() => db.stop());

/** What the client is told; null where it may. */
const refusal = async (asked: Promise<unknown>): Promise<{ code: number; message: string } | null> =>
  asked.then(
    () => null,
    ({ code, message }) => ({ code, message }),
  );
const back = (count: number): Promise<void> =>
  db.until('all are back', async () => db.order.length === count && (await db.policy()).status?.permit === undefined);

it('lets no member be evicted that has the only copy, until others have it too', async () => {
  db = await DataWorld.start({ guard: true });
  for (const name of ['db-1', 'db-2']) db.dataOf(name).lag = 20;
  expect(await refusal(db.evict('db-0'))).toEqual({
    code: 429,
    message:
      'Cannot evict pod db-0: it holds the only copy of the last 20 entries. To let it go once all the same: kubectl -n default annotate --overwrite datapolicy db perdure.dev/let-go=db-0',
  });
  db.dataOf('db-2').lag = 0;
  expect(await refusal(db.evict('db-0'))).toBeNull();
  await back(1);
});

it('keeps the leader of two while the other does not run', async () => {
  db = await DataWorld.start({ guard: true, replicas: 2 });
  await db.fail('db-1');
  expect(await refusal(db.deletePod('db-0'))).toMatchObject({
    message: expect.stringContaining('one member at a time may be away, and db-1 is not Ready'),
  });
});

it('lets one member be away at a time, whoever asks', async () => {
  db = await DataWorld.start({ guard: true });
  await db.evict('db-2');
  expect((await db.status()).conditions?.[0]).toMatchObject({ type: 'Settled', status: 'False', reason: 'Waiting' });
  expect(await refusal(db.evict('db-1'))).toMatchObject({
    code: 429,
    message: expect.stringContaining('one member at a time may be away, and db-2 is'),
  });
  expect(await refusal(db.deletePod('db-1'))).toMatchObject({ code: 403 });
  await db.setImage(2);
  await db.settled(2);
  expect([db.mostAway, db.order]).toEqual([1, ['db-2', 'db-2', 'db-1', 'db-0']]);
});

it('lets a member go once when its user insists', async () => {
  db = await DataWorld.start({ guard: true });
  for (const name of ['db-1', 'db-2']) db.dataOf(name).lag = 20;
  await db.annotate('db-0');
  expect(await refusal(db.deletePod('db-0'))).toBeNull();
  await back(1);
  expect(await refusal(db.deletePod('db-0'))).toMatchObject({ code: 403 });
  expect((await db.status()).timeline?.map(({ says }) => says).join()).toContain('db-0 is deleted by');
});

it('lets a member that is broken be replaced, whatever the others say', async () => {
  db = await DataWorld.start({ guard: true });
  await db.setImage(2, { 'simulate.perdure.dev/never-ready': 'true' });
  await db.until('db-2 is away', async () => (await db.images()).join() === '1,1,2');
  expect(await refusal(db.deletePod('db-2'))).toBeNull();
});

it('lets a member be replaced that breaks while the others are asked', async () => {
  db = await DataWorld.start({ guard: true });
  await db.pass(60_000);
  db.dataOf('db-1').silent = true;
  db.whileAsked.push(() => db.fail('db-1'));
  expect((await refusal(db.deletePod('db-1')))?.code).not.toBe(403);
});

it('strikes nobody off for a scale-down that is taken back while the members are asked', async () => {
  db = await DataWorld.start({ guard: true, replicas: 4 });
  await db.addVoters(4);
  await db.pass(60_000);
  const sets = { ...STATEFUL_SETS, namespace: 'default' };
  db.whileAsked.push((client) => client.patch(sets, 'db', 'merge', { spec: { replicas: 4 } }, 'scale'));
  await db.scale(3);
  await db.pass(60_000);
  await db.settled(1, 4);
  expect([db.voters.size, db.order]).toEqual([4, []]);
});

it('does not forget a member that still answers', async () => {
  db = await DataWorld.start({ guard: true });
  const force = { gracePeriodSeconds: 0 };
  expect(await refusal(db.deletePod('db-1', force))).toMatchObject({
    code: 403,
    message: expect.stringContaining('it still answers'),
  });
  db.dataOf('db-1').silent = true;
  expect((await refusal(db.deletePod('db-1', force)))?.message).toContain('it is Ready and does not say how it is');
  await db.fail('db-1');
  expect(await refusal(db.deletePod('db-1', force))).toBeNull();
});

it('refuses to go back to an image that cannot read the data', async () => {
  db = await DataWorld.start({ guard: true });
  await db.setImage(2);
  await db.settled(2);
  for (const name of ['db-0', 'db-1', 'db-2']) db.dataOf(name).format = 2;
  expect(await refusal(db.setImage(1))).toMatchObject({
    code: 403,
    message: expect.stringContaining(
      'db-0, db-1 and db-2 have data of format 2, and ledger-store:1 was seen with format 1',
    ),
  });
  await db.annotate('db');
  expect(await refusal(db.setImage(1))).toBeNull();
});

it.each(['OrderedReady', 'Parallel'])('takes members out of a %s set one by one, the highest first', async (policy) => {
  db = await DataWorld.start({ guard: true, replicas: 5, spec: { podManagementPolicy: policy } });
  db.leader = 'db-3';
  await db.scale(3);
  await db.until('db-4 left', async () => db.order.length === 1);
  await db.phase('Held');
  expect((await db.status()).message).toMatch(/^db-3 is next to leave, but it leads: make db-0 the leader first/);
  await db.pass(10 * 60_000);
  db.leader = 'db-0';
  await db.settled(1, 3);
  expect(db.order).toEqual(['db-4', 'db-3']);
});

it('lets nobody leave while the leader is silent: followers that lag alike seem to lack nothing', async () => {
  db = await DataWorld.start({ guard: true, replicas: 4 });
  db.leader = 'db-3';
  db.dataOf('db-3').silent = true;
  for (const name of ['db-0', 'db-1', 'db-2']) db.dataOf(name).lag = 500;
  await db.scale(3);
  await db.phase('Held');
  await db.pass(60_000);
  expect([db.order, (await db.status()).message]).toEqual([
    [],
    expect.stringContaining('db-3 is next to leave, but no member leads'),
  ]);
});

it('has a voter struck off before its pod goes', async () => {
  db = await DataWorld.start({ guard: true, replicas: 5 });
  await db.addVoters(5);
  // Of one that left before, and whom nobody struck off.
  db.voters.add('id-of-db-9');
  const { strikeOff } = db;
  db.strikeOff = () => Promise.reject(new Error('no majority'));
  await db.scale(3);
  await db.pass(60_000);
  expect(db.order, 'it would count for the majority for ever').toEqual([]);
  expect(await refusal(db.evict('db-4'))).toMatchObject({ message: expect.stringContaining('it has a vote') });
  db.strikeOff = strikeOff;
  await db.settled(1, 3);
  expect([db.order, [...db.voters]]).toEqual([
    ['db-4', 'db-3'],
    ['id-of-db-0', 'id-of-db-1', 'id-of-db-2', 'id-of-db-9'],
  ]);
});

it('stops a set as a whole, but not for the price of all volumes', async () => {
  db = await DataWorld.start({ guard: true });
  await db.change({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Delete' } });
  expect(await refusal(db.scale(0))).toMatchObject({ code: 403, message: expect.stringContaining('volumes of all') });
  await db.change({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' } });
  await db.scale(0);
  await db.until('none is left', async () => (await db.images()).length === 0);
});

it('keeps the gates when a template changes on the way, or somebody takes the partition back', async () => {
  db = await DataWorld.start({ guard: true, spec: { podManagementPolicy: 'Parallel' } });
  await db.setImage(2);
  await db.until('two are updated', async () => (await db.images()).join() === '1,2,2');
  await db.change({ updateStrategy: { rollingUpdate: { partition: 0 } } });
  await db.setImage(3);
  await db.settled(3);
  expect(db.mostAway).toBe(1);
});
