import { afterEach, beforeEach, expect, it } from 'vitest';
import { NO_EVENTS } from '../../src/client/events.ts';
import { InformerFactory } from '../../src/client/informer-factory.ts';
import { PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../src/client/resources.ts';
import { BACKUP_SCHEDULES } from '../../src/operations/base/backup-schedule.ts';
import { BACKUP_SCHEDULE_CRD } from '../../src/operations/crds/backup-schedule.ts';
import { BackupSchedules } from '../../src/operations/schedules/controller.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';
import { ASSIGNED_ID, injection, openShift } from '../rig/simulated/platforms.ts';

const [CLAIMS, SETS, SCHEDULES, OWN_PODS] = [PERSISTENT_VOLUME_CLAIMS, STATEFUL_SETS, BACKUP_SCHEDULES, PODS].map(
  (kind) => ({ ...kind, namespace: 'default' }),
);
const CLAIM = {
  metadata: { name: 'backups' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
};
let db: DataWorld;
const status = async () => (await db.settle(db.world.client.get(SCHEDULES, 'db'))).status;

async function readiness(): Promise<string> {
  await db.pass(120_000);
  const ready = (await status()).conditions.find(({ type }) => type === 'Ready');
  return `${ready.status} ${ready.reason}`;
}

async function firstBackup(): Promise<void> {
  const { client, clock } = db.world;
  const informers = new InformerFactory(client, clock);
  await db.settle(new BackupSchedules({ client, clock, informers, events: NO_EVENTS, jobImage: 'perdure:1' }).start());
  expect(await readiness()).toBe('True OnTime');
}

beforeEach(async () => {
  db = await DataWorld.start();
  await db.apply(BACKUP_SCHEDULE_CRD);
  await db.pass(10_000);
  await db.settle(db.world.client.create(CLAIMS, CLAIM));
  const spec = {
    store: '/backups',
    storeClaim: 'backups',
    serviceAccountName: 'default',
    backup: { schedule: '0 2 * * *' },
  };
  await db.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'BackupSchedule', metadata: { name: 'db' }, spec });
});
afterEach(() => db.stop());

it("has its CRD's default status until a controller has seen it", async () => {
  expect(await status()).toEqual({ observedGeneration: -1 });
});

it('is not Ready without its StatefulSet', async () => {
  await firstBackup();
  await db.settle(db.world.client.delete(SETS, 'db'));
  expect(await readiness()).toBe('False StatefulSetNotFound');
});

it('is not Ready from the deletion of its claim until a new one has a backup', async () => {
  const { client } = db.world;
  await firstBackup();
  await db.settle(client.delete(CLAIMS, 'backups'));
  expect(await readiness()).toBe('False StoreDeleted');
  for (const { metadata } of (await db.settle(client.list(OWN_PODS, { labelSelector: 'job-name' }))).items)
    await db.settle(client.delete(OWN_PODS, metadata.name));
  expect(await readiness()).toBe('False StoreDeleted');
  await db.settle(client.create(CLAIMS, CLAIM));
  expect(await readiness()).toBe('False StoreReplaced');
  await db.settle(
    client.patch(SCHEDULES, 'db', 'merge', { metadata: { annotations: { 'perdure.dev/run-now': '1' } } }),
  );
  expect(await readiness()).toBe('True OnTime');
});

const jobPods = async () => (await db.settle(db.world.client.list(OWN_PODS, { labelSelector: 'job-name' }))).items;

it('replaces a run of the log whose pod cannot start, and is not Ready until the log is shipped', async () => {
  const edit = (spec) => db.settle(db.world.client.patch(SCHEDULES, 'db', 'merge', { spec }));
  await firstBackup();
  await edit({ log: { schedule: '* * * * *' }, resources: { requests: { cpu: '10000' } } });
  await db.pass(70_000);
  const { job } = (await status()).tasks.log.active;
  expect(await readiness()).toBe('False RunFailed');
  expect((await status()).conditions).toContainEqual(expect.objectContaining({ type: 'Current', reason: 'LogLate' }));
  expect((await jobPods()).map(({ metadata }) => metadata.labels['job-name'])).not.toContain(job);
  await edit({ resources: null });
  await db.pass(120_000);
  expect(await readiness()).toBe('True OnTime');
});

async function admitting(policies: object[]): Promise<void> {
  for (const each of policies) await db.apply(each);
  await db.pass(5000);
}

it("runs as the user that OpenShift's restricted-v2 assigns", async () => {
  await admitting(openShift());
  await db.settle(db.world.client.delete(OWN_PODS, 'db-0'));
  await db.pass(60_000);
  await firstBackup();
  expect((await jobPods())[0].spec.securityContext).toMatchObject({ runAsUser: ASSIGNED_ID, fsGroup: ASSIGNED_ID });
});

it.each(['Istio', 'Linkerd'] as const)('stays in the mesh of %s, with a native sidecar', async (mesh) => {
  await admitting(injection(mesh));
  await firstBackup();
  expect(await jobPods()).toMatchObject([{ spec: { initContainers: [{}] }, status: { phase: 'Succeeded' } }]);
});

it('ends a run whose sidecar keeps running', async () => {
  await admitting(injection('another injector'));
  await firstBackup();
  expect(await jobPods()).toEqual([]);
});

it("gives its pods the user's labels and annotations", async () => {
  const [labels, annotations] = [{ team: 'a' }, { 'karpenter.sh/do-not-disrupt': 'false' }];
  await db.settle(
    db.world.client.patch(SCHEDULES, 'db', 'merge', { spec: { podLabels: labels, podAnnotations: annotations } }),
  );
  await firstBackup();
  expect((await jobPods())[0].metadata).toMatchObject({ labels, annotations });
});
