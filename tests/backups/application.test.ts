import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, claimTemplate, Site } from '../rig/backups/site.ts';
import { psqlIn } from '../rig/databases/commands.ts';
import type { Kube } from '../rig/kubectl.ts';
import { has } from '../rig/process.ts';

const deployment = (name, pod) => ({
  ...{ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name } },
  spec: {
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { terminationGracePeriodSeconds: 0, ...pod } },
  },
});
// It is Ready only while it reaches the database that its configuration names.
const web = {
  ...{
    name: 'web',
    image: 'debian:12',
    command: ['sleep', 'infinity'],
    envFrom: [{ configMapRef: { name: 'settings' } }],
  },
  readinessProbe: { exec: { command: ['bash', '-c', ': </dev/tcp/$DB_HOST/5432'] }, periodSeconds: 1 },
};
const SHOP = [
  ...postgres('pg', ['data', 'exports']),
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { DB_HOST: 'pg-0.pg.shop.svc' } },
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'dashboard' }, data: { unused: 'by any pod' } },
  { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claimTemplate('uploads') },
  deployment('web', {
    containers: [{ ...web, volumeMounts: [{ name: 'uploads', mountPath: '/uploads' }] }],
    volumes: [{ name: 'uploads', persistentVolumeClaim: { claimName: 'uploads' } }],
  }),
  deployment('worker', { containers: [web] }),
  {
    ...{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'shop' } },
    spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
  },
].map((object) => ({
  ...object,
  metadata: { ...object.metadata, annotations: { 'meta.helm.sh/release-name': 'shop' } },
}));

describe.skipIf(!canRun || !hasPostgres)('an application', () => {
  const site = new Site();
  const store = join(site.home, 'store');
  let [kube, saved]: [Kube, any] = [];
  const read = (where: Kube, pod, path) => where.ok(['exec', pod, '--', 'cat', path]);

  beforeAll(async () => {
    await site.start({}, '--volume-snapshots');
    kube = await site.install('shop', SHOP);
    await psqlIn(kube, 'pg-0', 'create table orders as select generate_series(1, 100) n');
    await kube.ok(['exec', 'pg-0', '--', 'sh', '-c', 'echo report > /exports/r']);
    await kube.ok(['exec', 'deploy/web', '--', 'sh', '-c', 'echo picture > /uploads/p']);
  });
  afterAll(() => site.remove());

  it('is one backup, which retention deletes with its parts', async () => {
    await site.run('backup', 'release/shop', store, '-n', 'shop');
    saved = await site.run('backup', 'release/shop', store, '-n', 'shop', '--keep', '1');
    expect(saved.status.parts.map(({ workload }) => workload)).toEqual(['sts/pg', 'deploy/web', 'deploy/worker']);
    expect(readdirSync(store).filter((name) => !name.startsWith(saved.metadata.name))).toEqual([]);
  });

  it('passes a test as a whole', async () => {
    expect(await site.run('restore', `${store}/shop`, '--test')).toMatchObject({ verified: true });
    expect((await site.run('backup', 'list', store)).backups).toMatchObject([{ state: 'Verified' }]);
  });

  it("is copied to another namespace, where it uses its own database and takes none of the source's traffic", async () => {
    await site.run('restore', saved.path, '-n', 'copy');
    const copy = site.in('copy');
    expect(await psqlIn(copy, 'pg-0', 'select count(*) from orders')).toBe('100');
    expect([await read(copy, 'pg-0', '/exports/r'), await read(copy, 'deploy/web', '/uploads/p')]).toEqual([
      'report\n',
      'picture\n',
    ]);
    expect(await copy.ok(['exec', 'deploy/worker', '--', 'printenv', 'DB_HOST'])).toBe('pg-0.pg.copy.svc\n');
    expect(await copy.ok(['get', 'ingress,configmap', '-o', 'name'])).toMatch(/^configmap\/dashboard\n/);
  });

  it('has its database restored in place from its part', async () => {
    await psqlIn(kube, 'pg-0', 'delete from orders');
    await kube.ok(['exec', 'pg-0', '--', 'rm', '/exports/r']);
    const { safetyCopy, verified } = await site.run('restore', join(store, saved.status.parts[0].name), '--in-place');
    expect([
      verified,
      await psqlIn(kube, 'pg-0', 'select count(*) from orders'),
      await read(kube, 'pg-0', '/exports/r'),
    ]).toEqual([true, '100', 'report\n']);
    expect(readdirSync(safetyCopy)).toContain('volume.data-pg-0.tar');
  });

  it('is not backed up without a claim that no mover can copy', async () => {
    const flags = ['-n', 'shop', '--mover-image', 'example/none', '--pending-timeout', '1s'];
    await expect(site.run('backup', 'sts/pg', store, ...flags)).rejects.toThrow('--volumes none');
  });

  it.skipIf(!has('redis-server'))('has a separate copy of a claim that it shares with a database', async () => {
    const sharing = (name, container) =>
      deployment(name, {
        containers: [{ name, ...container, volumeMounts: [{ name: 'data', mountPath: '/data', subPath: name }] }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
      });
    const readinessProbe = { tcpSocket: { port: 6379 }, periodSeconds: 1 };
    const shared = await site.deploy('shared', [
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claimTemplate('data') },
      sharing('db', { image: 'redis:7.2', command: ['redis-server', '--dir', '/data'], readinessProbe }),
      sharing('web', { image: 'debian:12', command: ['sleep', 'infinity'] }),
    ]);
    await shared.ok(['label', 'deploy', '--all', 'app.kubernetes.io/instance=shared']);
    await shared.ok(['exec', 'deploy/web', '--', 'sh', '-c', 'echo picture > /data/p']);
    const own = join(site.home, 'shared');
    const save = () => site.run('backup', 'app/shared', own, '-n', 'shared', '--keep', '1');
    const [first, { status, deleted }] = [await save(), await save()];
    const copy = join(own, status.sharedClaims[0].name);
    const { restored } = await site.run('restore', copy, '--path', '/data/p', '--to', join(site.home, 'out'));
    expect([readFileSync(restored, 'utf8'), deleted, readdirSync(own).length]).toEqual(['picture\n', [first.path], 4]);
  });
});
