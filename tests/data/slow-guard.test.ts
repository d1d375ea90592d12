import { expect, it, onTestFinished, vi } from 'vitest';
import { sleep } from '../../src/base/clock.ts';
import { DatabaseClient } from '../../src/operations/policy/database-client.ts';
import { DATA_POLICIES, Guard } from '../../src/operations/policy/index.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';

it('does not compare a slow answer with a history that was stored after it', async () => {
  const db = await DataWorld.start();
  onTestFinished(() => db.stop());
  db.stopController();
  const { client, clock } = db.world;
  const { query } = DatabaseClient.prototype;
  const identity = { known: true, value: { id: 'a', position: 5 } };
  const slow = vi.spyOn(DatabaseClient.prototype, 'query').mockImplementation(async function (target) {
    const data = await query.call(this, target);
    await sleep(clock, 7000);
    return { ...data, members: data.members.map((member) => ({ ...member, identity })) };
  });
  onTestFinished(() => slow.mockRestore());
  const guard = new Guard({ client, clock, transport: db.transport });
  const object = await db.pod('db-2');
  const evict = (dryRun: boolean) =>
    db.settle(guard.judge({ kind: 'evict', object, user: 'drain', dryRun, force: false }));
  const setUid = (await db.settle(db.set())).metadata.uid;
  const known = { member: 'db-0', identity: 'a', position: 9, setUid, observedAt: '2026-01-15T12:00:00Z' };
  const store = (...history: object[]) =>
    db.settle(
      client.patch({ ...DATA_POLICIES, namespace: 'default' }, 'db', 'merge', { status: { history } }, 'status'),
    );

  await evict(true);
  await store(known);
  await evict(false);
  expect([slow.mock.calls.length, (await db.status()).history]).toEqual([1, [known]]);
  await store({ ...known, lost: { reason: 'LeaderRewound', message: 'lost writes', params: {}, leader: 'db-0' } });
  await expect(evict(true)).rejects.toMatchObject({
    status: { details: { causes: [{ reason: 'DataPolicy' }, { reason: 'LeaderRewound' }] } },
  });
});

it('asks an eviction to be retried if the policy changes during each of its queries', async () => {
  const db = await DataWorld.start();
  onTestFinished(() => db.stop());
  db.stopController();
  const { client, clock } = db.world;
  const { query } = DatabaseClient.prototype;
  const racing = vi.spyOn(DatabaseClient.prototype, 'query').mockImplementation(async function (target) {
    const labels = { turn: `${racing.mock.calls.length}` };
    await client.patch({ ...DATA_POLICIES, namespace: 'default' }, 'db', 'merge', { metadata: { labels } });
    return query.call(this, target);
  });
  onTestFinished(() => racing.mockRestore());
  const guard = new Guard({ client, clock, transport: db.transport });
  const object = await db.pod('db-2');
  const evict = () => db.settle(guard.judge({ kind: 'evict', object, user: 'drain', dryRun: false, force: false }));

  await expect(evict()).rejects.toMatchObject({
    status: { code: 429, details: { causes: [{ reason: 'DataPolicy' }, { reason: 'ChangingTooFast' }] } },
  });
  racing.mockRestore();
  await evict();
  expect((await db.status()).permit.member).toBe('db-2');
});
