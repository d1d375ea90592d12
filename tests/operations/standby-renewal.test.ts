// The Secrets, NetworkPolicies and schedules that a former leader still has when it is promoted again.

import { afterEach, beforeEach, expect, it } from 'vitest';
import { withSchedules } from '../../src/operations/backup/saved-schedules.ts';
import { checkNoRevokedPolicy, renewAccess } from '../../src/operations/backup/standby/renew.ts';
import { BACKUP_SCHEDULES } from '../../src/operations/base/backup-schedule.ts';
import { contextOf, pause } from '../../src/operations/base/context.ts';
import { HELD_AT_ANNOTATION, HELD_CLASS } from '../../src/operations/base/standby.ts';
import { CRDS } from '../../src/operations/crds/index.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { statefulSet } from '../rig/simulated/scenario.ts';

const namespace = 'default';
const [, set] = statefulSet({ replicas: 1, storage: null });
const secret = (password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'db' },
  data: { password: btoa(password) },
});
const policy = (port: number) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'db' },
  spec: { podSelector: set.spec.selector, policyTypes: ['Ingress'], ingress: [{ ports: [{ port, protocol: 'TCP' }] }] },
});
const schedule = (store: string, count: number) => ({
  apiVersion: 'perdure.dev/v1alpha1',
  kind: 'BackupSchedule',
  metadata: { name: 'db' },
  spec: {
    target: { statefulSet: 'db' },
    store,
    serviceAccountName: 'a',
    backup: { schedule: '0 2 * * *' },
    retention: { count },
  },
});
let cluster: TestCluster;

const list = async (resource) => (await cluster.client.list({ ...resource, namespace })).items;
const passwords = async () => (await list(resources.SECRETS)).map(({ data }) => atob(data.password));
const renew = (password: string, port = 1, more = []) =>
  cluster.operate((context) =>
    renewAccess(
      { context: contextOf(context), namespace },
      { target: { set, objects: [policy(port)] }, stored: { manifests: [secret(password), ...more] } },
    ),
  );

beforeEach(async () => {
  cluster = await startCluster({ seed: 1 });
  await cluster.apply(CRDS);
  await cluster.apply([schedule('s3://here', 2), secret('first'), policy(1)]);
  const [{ metadata }] = await list(resources.NETWORK_POLICIES);
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data-db-0', annotations: { [HELD_AT_ANNOTATION]: metadata.creationTimestamp } },
    spec: { storageClassName: HELD_CLASS, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } },
  });
  await cluster.operate((context) => pause(contextOf(context), 5000));
});
afterEach(() => cluster.stop());

it('changes nothing if they are as in the other cluster', async () => {
  expect(await renew('first')).toBe(false);
  expect(await passwords()).toEqual(['first']);
});

it('keeps what it replaces', async () => {
  expect(await renew('second', 2)).toBe(true);
  expect(await passwords()).toEqual(['second', 'first']);
  const [{ metadata, spec }] = await list(resources.NETWORK_POLICIES);
  expect([spec, JSON.parse(metadata.annotations['perdure.dev/former-spec'])]).toEqual([policy(2).spec, policy(1).spec]);
});

it('renews them again after a promotion that was not finished', async () => {
  await renew('second');
  await renew('third');
  expect((await passwords())[0]).toBe('third');
});

it('leaves a Secret that the user has changed since', async () => {
  await cluster.apply(secret('mine'));
  await renew('second');
  expect(await passwords()).toEqual(['mine']);
});

it("gives its schedule the leader's retention, but not its store, even if it was edited", async () => {
  const schedules = { ...BACKUP_SCHEDULES, namespace };
  await cluster.client.patch(schedules, 'db', 'merge', { spec: { suspend: true } });
  await renew('first', 1, [withSchedules(set, [schedule('s3://there', 90)])]);
  expect((await list(BACKUP_SCHEDULES))[0].spec).toMatchObject({ store: 's3://here', retention: { count: 90 } });
});

it('refuses a NetworkPolicy that the leader no longer has, unless the leader admits all clients', async () => {
  const check = (manifests: object[]) =>
    cluster.operate((context) =>
      checkNoRevokedPolicy({ context: contextOf(context), namespace }, { target: { set }, stored: { manifests } }),
    );
  await expect(check([{ ...policy(2), metadata: { name: 'other' } }])).rejects.toThrow(
    /NetworkPolicy db .*open-network/,
  );
  await check([policy(2)]);
  await check([]);
});
