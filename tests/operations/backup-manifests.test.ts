import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Client } from '../../src/client/client.ts';
import { manifestsFor } from '../../src/operations/backup/manifests.ts';
import { targetOf } from '../../src/operations/backup/restore/adapt/index.ts';
import { MODES } from '../../src/operations/backup/restore/mode.ts';
import { applyPolicy, checkPlace } from '../../src/operations/backup/restore/place.ts';
import { contextOf } from '../../src/operations/base/context.ts';
import { DATA_PROFILE_CRD } from '../../src/operations/crds/data-profile.ts';
import { OPERATOR_CRDS } from '../../src/operations/crds/index.ts';
import { patroni } from '../../src/operations/databases/patroni/profile.ts';
import { DATA_PROFILES } from '../../src/operations/databases/profile.ts';
import { resources, StatusError, startCluster, type TestCluster } from '../../src/testing/index.ts';

const example = (path: string): string => readFileSync(new URL(`../../examples/${path}.yaml`, import.meta.url), 'utf8');
const labels = { 'app.kubernetes.io/name': 'patroni', 'app.kubernetes.io/instance': 'pg' };
const service = (metadata: object, selector?: object) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: { selector, ports: [{ port: 1 }] },
});
const { name: _, reports: __, requires: ___, derive: ____, ...builtIn } = patroni;
const {
  accounts: _accounts,
  adoptPassword: _password,
  logins: _logins,
  state: _state,
  volatile: _volatile,
  ...declarable
} = builtIn.backup;
const log = { ...declarable.log, stopped: undefined, settings: undefined };
const spec = JSON.parse(JSON.stringify({ ...builtIn, backup: { ...declarable, log } }));
let source: TestCluster;
let other: TestCluster;

async function saved(client: Client = source.client) {
  const set = await source.client.get({ ...resources.STATEFUL_SETS, namespace: 'default' }, 'pg');
  const pods = [{ metadata: { labels: { ...labels, role: 'master' } } }];
  return manifestsFor(client, { set, pods, profile: 'mine', withSecrets: true });
}

async function task(namespace: string, { more = [] as object[], sourceIsGone = false } = {}) {
  const manifests = [...(await saved()).manifests, ...more];
  const backup = {
    metadata: { namespace: 'default' },
    spec: { statefulSet: 'pg', profile: 'mine' },
    status: { bytes: 0 },
  };
  return targetOf(
    contextOf({ client: other.client }),
    { manifests, backup },
    { namespace, mode: MODES.create, sourceIsGone },
  );
}

beforeAll(async () => {
  [source, other] = [await startCluster(), await startCluster()];
  await other.apply([DATA_PROFILE_CRD]);
  await source.apply(OPERATOR_CRDS);
  const applied = await source.apply(example('patroni/patroni'));
  const { apiVersion, kind, metadata } = applied.at(-1)!;
  await source.apply([
    { apiVersion, kind: 'DataProfile', metadata: { name: 'mine' }, spec },
    service({ name: 'by-endpoints', labels }),
    service({ name: 'external' }),
    service({ name: 'pooler' }, { ...labels, component: 'pooler' }),
    service({ name: 'owned', ownerReferences: [{ apiVersion, kind, name: 'pg', uid: metadata.uid }] }, labels),
    {
      ...{ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'RoleBinding', metadata: { name: 'team' } },
      subjects: ['pg', 'app'].map((name) => ({ kind: 'ServiceAccount', name, namespace: 'default' })),
      roleRef: { kind: 'Role', name: 'pg' },
    },
  ]);
});
afterAll(() => Promise.all([source.stop(), other.stop()]));

it('a backup has all that its set needs, and nothing of others', async () => {
  const { manifests } = await saved();
  expect(manifests.map(({ kind, metadata }) => `${kind}/${metadata.name}`).join(' ')).toBe(
    'StorageClass/patroni DataProfile/mine ServiceAccount/pg Role/pg RoleBinding/pg RoleBinding/team ConfigMap/pg-settings Secret/pg ' +
      'Service/by-endpoints Service/pg Service/pg-primary Service/pg-replicas PodDisruptionBudget/pg NetworkPolicy/pg StatefulSet/pg DataPolicy/pg',
  );
  expect(manifests.find(({ metadata }) => metadata.name === 'team')!.subjects).toEqual([
    { kind: 'ServiceAccount', name: 'pg' },
  ]);
});

it('a backup names what it may not read', async () => {
  const { unread } = await saved({
    get: (target, name) => source.client.get(target, name),
    list: (target) =>
      target.resource === 'rolebindings'
        ? Promise.reject(new StatusError(403, 'Forbidden', 'no'))
        : source.client.list(target),
  } as Client);
  expect(unread).toEqual(['rolebindings']);
});

it('a backup goes on without a Secret that it may not read, and names it', async () => {
  const { deniedSecrets, manifests } = await saved({
    get: (target, name) =>
      target.resource === 'secrets'
        ? Promise.reject(new StatusError(403, 'Forbidden', 'no'))
        : source.client.get(target, name),
    list: (target) => source.client.list(target),
  } as Client);
  expect([deniedSecrets, manifests.some(({ kind }) => kind === 'StatefulSet')]).toEqual([['pg'], true]);
});

it('a restore goes by the profile in the backup, and says what the cluster cannot take', async () => {
  const context = contextOf({ client: other.client });
  await applyPolicy(context, await task('default'));
  expect((await other.client.get(DATA_PROFILES, 'mine')).spec).toEqual(spec);
  expect(context.warnings).toEqual([
    expect.stringContaining('DataPolicy pg could not be created: its CRD is not installed'),
  ]);
});

it("a restore reports a harm if clients lack the policy's Services", async () => {
  const context = contextOf({ client: other.client });
  const policy = { kind: 'DataPolicy', metadata: { name: 'pg' }, spec: { services: { leader: 'pg-leader' } } };
  await applyPolicy(context, { ...(await task('default')), objects: [policy] });
  expect(context.harms).toEqual([expect.stringContaining('cannot reach Service pg-leader')]);
});

it('a restore is refused if a claim has survived, and would keep its files', async () => {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  await other.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'files' }, spec });
  const target = { ...(await task('default')), volumes: [{ claim: 'files' }] };
  const check = (...accepted) => checkPlace({ ...contextOf({ client: other.client }), accepted }, target, () => false);
  await expect(check()).rejects.toThrow('already has claim files, which would keep its present files');
  await check('other-data');
});

it('a restore is refused where it would meet its source', async () => {
  const more = [{ kind: 'ConfigMap', metadata: { name: 'env' }, data: { PATRONI_ETCD3_HOSTS: 'etcd:2379' } }];
  await expect(task('copy', { more })).rejects.toThrow('could join or disturb it');
  expect((await task('copy', { more, sourceIsGone: true })).set.metadata.namespace).toBe('copy');
  await other.apply([
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'pg-leader', labels, annotations: { leader: 'pg-2' } } },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'pg-2', labels },
      spec: { containers: [{ name: 'a', image: 'a' }] },
    },
  ]);
  await expect(checkPlace(contextOf({ client: other.client }), await task('default'))).rejects.toThrow(
    'already has pod pg-2',
  );
});
