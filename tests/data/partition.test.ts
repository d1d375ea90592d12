import { afterEach, expect, it } from 'vitest';
import { STATEFUL_SETS } from '../../src/client/resources.ts';
import { IDLE_PARTITION } from '../../src/operations/policy/index.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';

const SETS = { ...STATEFUL_SETS, namespace: 'default' };
let db: DataWorld;
afterEach(() => db.stop());

const set = () => db.settle(db.set());
const partition = async (): Promise<number> => (await set()).spec.updateStrategy.rollingUpdate.partition;
const chart = (version: number) => ({
  updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
  template: { spec: { containers: [{ name: 'db', image: `ledger-store:${version}` }] } },
});
const clientSideApply = (version: number) =>
  db.settle(db.world.client.patch(SETS, 'db', 'strategic', { spec: chart(version) }));
const serverSideApply = (version: number, force = false) => {
  const object = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec: chart(version) };
  return db.settle(db.world.client.patch(SETS, 'db', 'apply', object, '', { fieldManager: 'helm', force }));
};
async function replace(version: number): Promise<unknown> {
  const { spec, metadata, ...rest } = structuredClone(await set());
  spec.updateStrategy = chart(version).updateStrategy;
  spec.template.spec.containers[0].image = `ledger-store:${version}`;
  return db.settle(db.world.client.update(SETS, { ...rest, metadata: { name: metadata.name }, spec }));
}

it.each([
  ['a client-side apply', clientSideApply],
  ['a forced server-side apply', (version: number) => serverSideApply(version, true)],
  ['a replace', replace],
])('keeps the partition through %s that sets it to 0', async (_, write) => {
  db = await DataWorld.start({ guard: true, policy: { rollout: { pauseBeforeLeader: true } } });
  expect(await write(2)).toMatchObject({ spec: { updateStrategy: { rollingUpdate: { partition: IDLE_PARTITION } } } });
  await db.phase('Held');
  expect(await write(2)).toMatchObject({ spec: { updateStrategy: { rollingUpdate: { partition: 1 } } } });
  await db.pass(60_000);
  expect(await db.images()).toEqual(['1', '2', '2']);
});

it.each([true, false])('causes no conflict for a chart that sets the partition (admission: %s)', async (guard) => {
  db = await DataWorld.start({ guard });
  await serverSideApply(2, true);
  await db.settled(2);
  await db.until('the partition is restored', async () => (await partition()) === IDLE_PARTITION);
  await serverSideApply(3);
  await db.settled(3);
});

it('keeps the partition while the policy is paused or deleted, and gives it back when told to', async () => {
  db = await DataWorld.start({ guard: true });
  await db.configure({ paused: true });
  await clientSideApply(2);
  await db.pass(60_000);
  expect(await db.images()).toEqual(['1', '1', '1']);
  await db.deletePolicy();
  await db.pass(60_000);
  await clientSideApply(2);
  await db.pass(60_000);
  expect(await db.images()).toEqual(['1', '1', '1']);
  await db.letSetGo();
  await db.until('all are updated', async () => (await db.images()).join() === '2,2,2');
  const { metadata, status } = await set();
  expect([metadata.annotations?.['perdure.dev/partition'], status.conditions ?? []]).toEqual([undefined, []]);
});

it('marks the StatefulSet as Reconciling in the first status that reports a pending rollout', async () => {
  db = await DataWorld.start({ guard: true, policy: { rollout: { pauseBeforeLeader: true } } });
  const unmarked: unknown[] = [];
  db.world.journal.on((entry) => {
    if (entry.kind !== 'write' || entry.event.key !== 'apps/statefulsets/default/db') return;
    const { status } = db.world.history.now(entry.event.key)!;
    if ((status.updatedReplicas ?? 0) < status.replicas && status.conditions?.[0]?.type !== 'Reconciling')
      unmarked.push(status);
  });
  await db.setImage(2);
  await db.phase('Held');
  expect([unmarked, (await set()).status.conditions]).toMatchObject([[], [{ type: 'Reconciling', status: 'True' }]]);
  await db.configure({ rollout: { pauseBeforeLeader: false } });
  await db.settled(2);
  expect((await set()).status.conditions ?? []).toEqual([]);
});

/** What `kubectl rollout status`, Helm 3 and Argo CD take for a finished rollout. */
const looksComplete = ({ metadata, spec, status }): boolean =>
  status.observedGeneration === metadata.generation &&
  (status.readyReplicas ?? 0) >= spec.replicas &&
  (status.updatedReplicas ?? 0) >= spec.replicas - spec.updateStrategy.rollingUpdate.partition;

it('looks complete to a pipeline only once every member runs the new template', async () => {
  db = await DataWorld.start({ guard: true, policy: { rollout: { pauseBeforeLeader: true } } });
  const early: unknown[] = [];
  db.world.journal.on((entry) => {
    if (entry.kind !== 'write' || entry.event.key !== 'apps/statefulsets/default/db') return;
    const live = db.world.history.now(entry.event.key)!;
    if (looksComplete(live) && live.status.updatedReplicas !== 3) early.push(live.status);
  });
  await db.setImage(2);
  await db.phase('Held');
  const held = await set();
  await db.pass(600_000);
  expect((await set()).metadata.resourceVersion).toBe(held.metadata.resourceVersion);
  await db.configure({ rollout: { pauseBeforeLeader: false } });
  await db.settled(2);
  expect([early, looksComplete(await set())]).toEqual([[], true]);
});
