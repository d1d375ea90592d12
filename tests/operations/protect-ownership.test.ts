// What `protect` creates outside a namespace goes with that namespace.

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CLUSTER_ROLES, NAMESPACES } from '../../src/client/resources.ts';
import { contextOf, pause } from '../../src/operations/base/context.ts';
import { CRDS } from '../../src/operations/crds/index.ts';
import { protect } from '../../src/operations/index.ts';
import { firstBackup } from '../../src/operations/protect/first-backup.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { statefulSet } from '../rig/simulated/scenario.ts';

vi.mock('../../src/operations/protect/first-backup.ts', () => ({
  firstBackup: vi.fn(async () => ({ backup: {}, gaps: [] })),
}));
vi.mock('../../src/operations/protect/preflight.ts', () => ({
  checkOperator: async () => ({ gaps: [], access: [] }),
  checkJobs: async () => [],
}));

let cluster: TestCluster;
const run = (options = {}) =>
  cluster.operate((context) => protect({ namespace: 'shop', name: 'db', store: 's3://b', ...options }, context));
const createShop = () =>
  cluster.apply([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
    { ...statefulSet({ replicas: 0, storage: null })[1], metadata: { namespace: 'shop', name: 'db' } },
  ]);

/** Returns the numbers of namespaces, ClusterRoles and ClusterRoleBindings that are left. */
async function deleteShop() {
  await cluster.client.delete(NAMESPACES, 'shop');
  await cluster.operate((context) => pause(contextOf(context), 60_000));
  const labelSelector = 'app.kubernetes.io/created-by=perdure-protect';
  const count = async (resource) => (await cluster.client.list(resource, { labelSelector })).items.length;
  return Promise.all([NAMESPACES, CLUSTER_ROLES, { ...CLUSTER_ROLES, resource: 'clusterrolebindings' }].map(count));
}

beforeEach(async () => {
  cluster = await startCluster({ nodes: 1 });
  await cluster.apply(CRDS);
  await createShop();
});
afterEach(() => cluster.stop());

it.for(['created', 'adopted'])('leaves nothing that it %s, and prints no owner', async (how) => {
  if (how === 'adopted') await cluster.apply((await run({ dryRun: true })).manifests);
  expect(JSON.stringify([await run(), await run({ dryRun: true })])).not.toMatch(/ownerReferences|Outlives/);
  expect(await deleteShop()).toEqual([0, 0, 0]);
});

it.for([
  ['PersistentVolumeClaim', [1, 0, 0]],
  ['RoleBinding', [1, 0, 0]],
  ['ClusterRoleBinding', [0, 1, 0]],
] as const)("does not adopt what someone else's %s needs", async ([kind, left]) => {
  const { manifests } = await run({ dryRun: true, store: 'pvc:backups' });
  const like = (wanted: string) => manifests.find((each) => each.kind === wanted);
  const namespace = like(kind).metadata.namespace && like('Namespace').metadata.name;
  const subjects = like(kind).subjects?.map((each) => ({ ...each, namespace: 'other' }));
  await cluster.apply([...manifests, { ...like(kind), metadata: { name: 'other', namespace }, subjects }]);
  expect((await run({ store: 'pvc:backups' })).unprotected.map(({ reason }) => reason)).toContain('OutlivesNamespace');
  expect(await deleteShop()).toEqual(left);
});

it('waits for the objects of an earlier namespace to go, and creates its own', async () => {
  const { name } = (await run()).create.find(({ kind }) => kind === 'Namespace').metadata;
  const hold = (finalizers: string[]) => cluster.client.patch(NAMESPACES, name, 'merge', { metadata: { finalizers } });
  await hold(['example.com/slow']);
  await deleteShop();
  await createShop();
  await expect(run()).rejects.toThrow('earlier namespace shop');
  await hold([]);
  expect((await run()).keep).toEqual([]);
});

it('deletes only what it created if a new schedule fails, and nothing if an existing one does', async () => {
  const failing = () => {
    vi.mocked(firstBackup).mockResolvedValueOnce({ backup: { state: 'failed' }, gaps: [] });
    return run({ store: 'pvc:backups' });
  };
  const plan = () => run({ store: 'pvc:backups', dryRun: true });
  const { manifests } = await plan();
  await cluster.apply(manifests.filter(({ kind }) => kind === 'ServiceAccount'));
  const before = await plan();
  expect(await failing()).toMatchObject({ undone: true, schedule: null });
  expect(await plan()).toEqual(before);
  await cluster.apply(manifests.slice(-1));
  await failing();
  expect((await plan()).create).toEqual([]);
});
