import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { BACKUPS } from '../operations/base/backup-schedule.ts';
import { CRDS } from '../operations/crds/index.ts';
import { explainAll } from '../operations/overview.ts';
import { StatusError } from '../schema/status.ts';
import { startCluster, type TestCluster } from '../testing/index.ts';
import { registerWhy } from './why.ts';

let cluster: TestCluster;
let directory: string;
let kubeconfig: string;
beforeAll(async () => {
  cluster = await startCluster({ listen: true });
  directory = mkdtempSync(join(tmpdir(), 'perdure-why-'));
  kubeconfig = join(directory, 'config');
  writeFileSync(kubeconfig, cluster.kubeconfig ?? '');
  const claims = { group: '', version: 'v1', resource: 'persistentvolumeclaims', namespace: 'default' };
  await cluster.client.create(claims, {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'fast', resources: { requests: { storage: '1Gi' } } },
  });
});
afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** What the command prints. */
async function run(...args: string[]): Promise<string> {
  const program = new Command('perdure').exitOverride();
  registerWhy(program);
  let text = '';
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  try {
    await program.parseAsync(['why', ...args, '--kubeconfig', kubeconfig], { from: 'user' });
  } finally {
    write.mockRestore();
  }
  return text;
}

it('queries the cluster of a kubeconfig and prints the explanation', async () => {
  const text = await run('pvc/data', '-n', 'default');
  expect(text).toContain('PersistentVolumeClaim default/data: Pending, 1Gi requested');
  expect(text).toContain('StorageClass fast does not exist');
  expect(text).toContain(`$ kubectl --kubeconfig ${kubeconfig} apply -f storage-class.yaml`);
});

it('prints the chain as JSON', async () => {
  const chain = JSON.parse(await run('pvc/data', '-o', 'json'));
  expect([chain.state, chain.findings[0].cause]).toEqual(['blocked', 'claim-class-missing']);
});

it('accepts the kind and the name as two arguments', async () => {
  expect(JSON.parse(await run('pvc', 'data', '-o', 'json')).subject).toMatchObject({ name: 'data' });
});

it('reports everything unhealthy in the namespace when there is no argument', async () => {
  const { subject, state, findings } = JSON.parse(await run('-o', 'json'));
  expect([subject, state]).toEqual([{ kind: 'Namespace', namespace: '', name: 'default' }, 'blocked']);
  expect(findings).toContainEqual(expect.objectContaining({ cause: 'claim-class-missing' }));
  expect(await run()).toContain('PersistentVolumeClaim data: StorageClass fast does not exist');
  expect(JSON.parse(await run('-n', 'kube-public', '-o', 'json')).state).toBe('fine');
  await expect(run('-n', 'absent')).rejects.toThrow('there is no Namespace absent');
});

it('explains the StatefulSet of a member that does not exist', async () => {
  const labels = { app: 'db' };
  const template = {
    metadata: { labels },
    spec: { serviceAccountName: 'absent', containers: [{ name: 'db', image: 'db:1' }] },
  };
  const metadata = { name: 'db', namespace: 'kube-node-lease' };
  await cluster.apply({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata,
    spec: { selector: { matchLabels: labels }, template },
  });
  const chain = JSON.parse(await run('pod/db-0', '-n', metadata.namespace, '-o', 'json'));
  expect(chain.subject).toEqual({ kind: 'StatefulSet', ...metadata });
});

it('says what to do about a missing object or an unsupported kind', async () => {
  await expect(run('pvc/date')).rejects.toThrow(
    'there is no PersistentVolumeClaim date in namespace default. Found: data. Use -n to select another namespace.',
  );
  await expect(run('sts/web')).rejects.toThrow(
    'there is no StatefulSet web in namespace default. Use -n to select another namespace.',
  );
  await expect(run('secret/web')).rejects.toThrow('cannot explain kind "secret"');
  await expect(run('pvc/data', '--context', 'nowhere')).rejects.toThrow('contexts has no "nowhere"');
});

it('lists every database, worst first, and calls none fine that it has not tried', async () => {
  const set = (namespace: string, name: string, image: string, pod = {}) => ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace, name },
    spec: {
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec: { containers: [{ name, image }], ...pod } },
    },
  });
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } });
  await cluster.apply(set('default', 'web', 'nginx'));
  await cluster.apply(set('shop', 'stuck', 'redis:7', { nodeSelector: { disk: 'none' } }));
  const volumeMounts = [{ name: 'data', mountPath: '/var/lib/postgresql' }];
  const idle = set('default', 'db', '', { containers: [{ name: 'db', image: 'postgres:18.1', volumeMounts }] });
  const claim = {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
  const sets = { group: 'apps', version: 'v1', resource: 'statefulsets', namespace: 'default' };
  const { metadata } = await cluster.client.create(sets, {
    ...idle,
    spec: { ...idle.spec, replicas: 0, volumeClaimTemplates: [claim] },
  });
  for (const crd of CRDS) await cluster.apply(crd);
  const backups = { ...BACKUPS, namespace: 'default' };
  const record = async (name: string, uid: string, status: object) => {
    const spec = { statefulSet: 'db', uid, path: `/backups/${name}` };
    await cluster.client.create(backups, {
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'Backup',
      metadata: { name },
      spec,
      status,
    });
  };
  const earlier = '2020-01-01T00:00:00Z';
  const later = '2020-01-02T00:00:00Z';
  await record('own', metadata.uid, {
    holdsUntil: earlier,
    logUntil: later,
    verifiedAt: earlier,
    verifiedBy: ['rows'],
  });
  const latest = '2020-06-01T00:00:00Z';
  await record('partial', metadata.uid, {
    holdsUntil: latest,
    verifiedAt: latest,
    verifiedBy: ['rows'],
    partial: true,
  });
  await record('former', 'another', { holdsUntil: '2021-01-01T00:00:00Z' });

  const overview = async () => JSON.parse(await run('-A', '-o', 'json'));
  await expect.poll(async () => (await overview()).databases[0].cause, { timeout: 120_000 }).toContain('disk=none');
  expect(await overview()).toMatchObject({
    databases: [
      { name: 'stuck', profile: 'redis', health: 'blocked', failover: null, backups: { holdsUntil: null } },
      { name: 'db', health: 'unconfirmed', failover: 'off', backups: { verifiedAt: earlier, holdsUntil: later } },
    ],
    others: expect.arrayContaining([expect.objectContaining({ name: 'web' })]),
  });
  const text = await run('-A');
  expect(text).toMatch(/^shop +stuck +redis +blocked +- +none +none$/m);
  expect(text).toContain('$ perdure why sts/stuck -n shop');

  const list = (target, ...rest) =>
    target.resource === 'datapolicies'
      ? Promise.reject(new StatusError(403, 'Forbidden', 'forbidden'))
      : cluster.client.list(target, ...rest);
  const { databases } = await explainAll({ client: Object.assign(Object.create(cluster.client), { list }) });
  expect(databases[1]).toMatchObject({ name: 'db', failover: 'unknown' });
});
