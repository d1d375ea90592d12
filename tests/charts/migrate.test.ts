// `perdure migrate` between public charts with their real images, under a writer. See README.md.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { NAMESPACES } from '../../src/client/resources.ts';
import { perdure, startCli } from '../rig/cli.ts';
import { type Cluster, startCluster } from '../rig/cluster.ts';
import { connect, Database } from '../rig/database.ts';
import { CLIENTS, type Excuses, harshNamespace } from '../rig/harsh.ts';
import { stdoutOf } from '../rig/process.ts';
import { retry } from '../rig/waiting.ts';
import { chart, PAIRS, postgres, UNSIZED } from './migrations.ts';
import { CHARTS, Release } from './release.ts';

const { PERDURE_CHART_IMAGES: IMAGES, PERDURE_CNPG: CNPG, PERDURE_REGRESSION_SQL: REGRESSION } = process.env;
const BITNAMI = chart('bitnami-postgresql', UNSIZED);
const OF_OPERATOR = { matchLabels: { 'cnpg.io/cluster': 'pg' } };

let cluster: Cluster;
let store: string;

const rendered = async (release: Release) =>
  parseAllDocuments(await release.helm('template')).flatMap((each) => each.toJS() ?? []);

/** Installs the old chart in a harsh namespace whose NetworkPolicies also allow the new pods. `beside` share its quota. */
async function install(test, namespace: string, [client, from, to], excuses: Excuses = {}, beside = []) {
  const api = await connect(cluster);
  const subject = { ...client, passwordKey: undefined, env: () => client.env(`${namespace}.svc`) };
  const [old, next] = [from, to].map((each) => new Release(cluster, api, namespace, { ...subject, ...each }));
  const clients = `${namespace}-clients`;
  await api.create(NAMESPACES, { metadata: { name: clients, labels: CLIENTS } });
  test.onTestFinished(async () => {
    await Promise.all([namespace, clients].map((each) => api.delete(NAMESPACES, each)));
  });
  Object.assign(old, { writer: new Database(cluster, api, { namespace: clients, policy: '', set: '' }).writer });
  const rulesFor = (objects) => harshNamespace(namespace, objects, excuses).slice(0, -objects.length);
  const forNew = rulesFor(await rendered(next))
    .filter(({ metadata }) => metadata.name.startsWith('allow-'))
    .map((each) => ({ ...each, metadata: { name: `${each.metadata.name}-new` } }));
  await old.kube.apply(...rulesFor([...(await rendered(old)), ...beside]), ...forNew);
  await old.helm('install');
  await old.startWriter();
  return [old, next];
}

const run = async ({ kube }: Release, args: string[], input?: string) =>
  JSON.parse(
    await stdoutOf(
      startCli([...args, '--kubeconfig', cluster.kubeconfig, '-n', kube.namespace, '-o', 'json'], { input }),
    ),
  );

/** Migrates with one command, and checks that the writer goes on and has lost nothing. */
async function migrate(old: Release, next: Release | string) {
  const { writer, kube } = old;
  await writer.call('takePause');
  const [target, input] = typeof next === 'string' ? [`--to=${next}`] : ['--filename=-', await next.helm('template')];
  const result = await run(
    old,
    ['migrate', `sts/${old.set}`, target, `--backup-to=${join(store, kube.namespace)}`],
    input,
  );
  await writer.advances();
  const { seconds } = await writer.call('takePause');
  const { acknowledged } = await writer.totals();
  console.log(
    `${kube.namespace}: the writer paused for ${seconds.toFixed(1)} s (predicted ${result.expectedPauseSeconds}, reported ${result.pauseSeconds}), ${acknowledged} writes`,
    ...result.warnings,
  );
  expect(await retry('the data is read', writer.lost), 'lost writes').toEqual([]);
  return result;
}

/** A plain `helm upgrade` restarts no server, and the writer still gets through. */
async function upgrade(old: Release, next: Release, prefix: string) {
  const lives = async () =>
    (await old.kube.json(['get', 'pods'])).items
      .filter(({ metadata }) => metadata.name.startsWith(`${prefix}-`))
      .map(({ metadata, status }) => [
        metadata.uid,
        metadata.deletionTimestamp,
        status.containerStatuses[0].restartCount,
      ]);
  const templates = async () =>
    (await old.kube.json(['get', 'sts,deploy'])).items
      .filter(({ metadata }) => metadata.name === prefix)
      .map(({ spec }) => spec.template);
  const before = [await lives(), await templates()];
  expect(before[0]).not.toEqual([]);
  await next.helm('upgrade');
  await old.writer.advances();
  expect([await lives(), await templates()]).toEqual(before);
  expect(await old.writer.lost(), 'lost writes').toEqual([]);
}

/** Installs Bitnami's PostgreSQL, and beside it an empty cluster of the operator. The next chart has no database. */
async function besideOperator(test, namespace: string) {
  const empty = join(store, `${namespace}-chart`);
  mkdirSync(empty);
  writeFileSync(join(empty, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 2.0.0\n');
  const spec = { selector: OF_OPERATOR, template: { spec: { containers: [{}] } }, volumeClaimTemplates: [{}] };
  const releases = await install(test, namespace, [postgres(), BITNAMI, { chart: empty, values: {} }], {}, [
    { kind: 'StatefulSet', metadata: { name: 'pg' }, spec },
  ]);
  const { kube } = releases[0];
  const { ports } = await cluster.kube.in('default').json(['get', 'endpointslice', 'kubernetes']);
  await kube.apply(
    {
      ...{ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'operator' } },
      spec: {
        podSelector: OF_OPERATOR,
        ingress: [{ ports: [{ port: 8000 }] }],
        egress: [{ ports: ports.map(({ port }) => ({ port })) }],
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'owner' },
      type: 'kubernetes.io/basic-auth',
      stringData: { username: 'app', password: 'app-pw' },
    },
    {
      ...{ apiVersion: 'postgresql.cnpg.io/v1', kind: 'Cluster', metadata: { name: 'pg' } },
      spec: {
        instances: 1,
        imageName: 'ghcr.io/cloudnative-pg/postgresql:17',
        storage: { size: '2Gi' },
        bootstrap: { initdb: { database: 'app', owner: 'app', secret: { name: 'owner' } } },
      },
    },
  );
  await retry('the cluster is Ready', () => kube.ok(['wait', 'cluster/pg', '--for=condition=Ready']), 300_000);
  return releases;
}

const asAdmin = ({ kube }: Release, pod: string, line: string, input?: string) =>
  kube.ok(['exec', '-i', pod, '--', 'sh', '-c', `export PGUSER=postgres PGPASSWORD=admin-pw; ${line}`], {
    input: input ?? '',
    timeoutMs: 0,
  });

if (!CHARTS || !IMAGES)
  console.warn('Skipped: set PERDURE_CHARTS and PERDURE_CHART_IMAGES. See tests/charts/README.md.');

describe.skipIf(!CHARTS || !IMAGES)('migrate', { concurrent: true }, () => {
  beforeAll(async () => {
    store = mkdtempSync(join(tmpdir(), 'perdure-migrate-'));
    cluster = await startCluster();
    for (const directory of [IMAGES, ...(CNPG ? [join(CNPG, 'images')] : [])])
      for (const archive of readdirSync(directory))
        await perdure('image', 'load', join(directory, archive), '--data-dir', cluster.dataDir);
    if (!CNPG) return;
    const operator = cluster.kube.in('cnpg-system');
    await operator.ok(['apply', '--server-side', '-f', join(CNPG, 'operator.yaml')]);
    await operator.ok(['rollout', 'status', 'deploy/cnpg-controller-manager']);
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(store, { recursive: true, force: true });
  });

  for (const [name, pair] of Object.entries(PAIRS))
    it(`pair ${name}`, async (test) => {
      const [old, next] = await install(test, name, pair, pair[3]);
      await run(old, ['protect', `sts/${old.set}`, '--yes']);
      const { to, keptVolumes } = await migrate(old, next);
      const [kind, workload] = to.split('/');
      await upgrade(old, next, workload);
      if (kind === 'sts')
        await retry('the policy has followed', async () =>
          expect((await old.kube.json(['get', 'datapolicy', old.set])).status).toMatchObject({
            health: { state: 'healthy' },
            locations: [{ statefulSet: workload }],
          }),
        );
      await run(old, ['backup', to, join(store, name)]);
      expect((await run(old, ['volumes', 'release', keptVolumes[0]])).deleted).not.toEqual([]);
    });

  it.skipIf(!CNPG)('pair with CloudNativePG, and the way back', async (test) => {
    const [old, next] = await besideOperator(test, 'operator');
    const before = await old.writer.call('acknowledged');
    const { keptVolumes } = await migrate(old, 'svc/pg-rw');
    await upgrade(old, next, 'pg');
    await run(old, ['volumes', 'use', keptVolumes[0]]);
    await old.writer.advances();
    expect((await old.writer.lost())[0]).toBeGreaterThan(before.at(-1));
    await expect(asAdmin(old, 'pg-1', 'PGPASSWORD=app-pw psql -h localhost -U app postgres')).rejects.toThrow(
      /too many connections/,
    );
  });

  for (const method of ['files', 'dump'])
    it.skipIf(!REGRESSION || (method === 'dump' && !CNPG))(`the regression database by ${method}`, async (test) => {
      const namespace = `regression-${method}`;
      const isDump = method === 'dump';
      const [old, next] = await (isDump
        ? besideOperator(test, namespace)
        : install(test, namespace, [postgres(), BITNAMI, chart('groundhog2k-postgres')]));
      await asAdmin(
        old,
        'db-postgresql-0',
        'psql -Xq -o /dev/null -v ON_ERROR_STOP=1',
        readFileSync(REGRESSION, 'utf8'),
      );
      // A load may store the rows of a table in another order. 17.12 prints AS before the alias of a rule's target, and 17.6 does not.
      const dumpOf = async (pod: string) =>
        (await asAdmin(old, pod, 'PGTZ=UTC pg_dump -C regression'))
          .replaceAll(' AS trgt', ' trgt')
          .split('\n')
          .filter((line) => !/^(-- Dumped|\\(un)?restrict)/.test(line))
          .sort();
      const before = await dumpOf('db-postgresql-0');
      await migrate(old, isDump ? 'svc/pg-rw' : next);
      const pod = isDump ? 'pg-1' : 'db-postgres-0';
      const after = await dumpOf(pod);
      const without = (lines: string[], other: Set<string>) => lines.filter((line) => !other.has(line));
      expect([without(before, new Set(after)), without(after, new Set(before))]).toEqual([[], []]);
      expect(after.join('\n') === before.join('\n'), 'equal dumps').toBe(true);
      expect(await asAdmin(old, pod, 'pg_amcheck --install-missing --heapallindexed --parent-check regression')).toBe(
        '',
      );
      console.log(`${namespace}: ${after.length} equal lines`);
    });

  it('1.5 GB with scattered writes', { concurrent: false }, async (test) => {
    const from = chart('bitnami-postgresql', { ...UNSIZED, 'primary.persistence.size': '4Gi' });
    const to = chart('postgres', { 'image.tag': '17.6-bookworm', 'persistence.size': '4Gi' });
    const [old, next] = await install(test, 'large', [postgres(), from, to]);
    await asAdmin(old, 'db-postgresql-0', 'pgbench -i -q -s 100 -I dtGvp app');
    const updating = asAdmin(old, 'db-postgresql-0', 'pgbench -n -R 20 -T 1800 app').catch(() => {});
    await migrate(old, next);
    await updating;
    const sums = 'select count(*), sum(abalance) = (select sum(delta) from pgbench_history) from pgbench_accounts';
    expect((await asAdmin(old, 'db-postgres-0', `psql -At app -c '${sums}'`)).trim()).toBe('10000000|t');
  });
});
