// Scheduled backups to restic from the README's installation, and restores beside pgBackRest. See "Increments" in ../README.md.
import { execFileSync } from 'node:child_process';
import { loadavg } from 'node:os';
import { afterAll, expect, it } from 'vitest';
import { postgres } from '../../tests/rig/backups/postgres.ts';
import { claimTemplate, minioPath, resticPath, S3_KEYS, Site } from '../../tests/rig/backups/site.ts';
import { installStockOperator } from '../../tests/rig/backups/stock-operator.ts';
import { psql, rows, sh, WORKLOADS } from '../../tests/rig/backups/transfers.ts';
import { startCli } from '../../tests/rig/cli.ts';
import { fromConda } from '../../tests/rig/images/releases.ts';
import { cpuSeconds } from './cpu.ts';

const GIGABYTES = Number.parseFloat(process.env.PERDURE_BENCH_GB ?? '1.5');
const ROUNDS = Number(process.env.PERDURE_BENCH_ROUNDS ?? 3);
const PATIENT = { timeoutMs: 3_600_000 };
const site = new Site();
const shop = site.in('shop');
afterAll(() => site.remove());

const secondsSince = (began: number): number => (performance.now() - began) / 1000;

async function perdure(...args: string[]) {
  const env = { ...site.env, KUBECONFIG: site.perdure.kubeconfig };
  const [began, { child, done }] = [performance.now(), startCli([...args, '-o', 'json'], { env, ...PATIENT })];
  child.stderr.on(
    'data',
    (text) => args[0] === 'restore' && process.stderr.write(`  ${secondsSince(began).toFixed(1)} s: ${text}`),
  );
  const { code, stdout, stderr } = await done;
  expect(code, stderr + stdout).toBe(0);
  return JSON.parse(stdout);
}

function database(...settings: string[]) {
  const [service, set] = postgres('db');
  set.spec.volumeClaimTemplates = [claimTemplate('data', '50Gi')];
  set.spec.template.spec.securityContext = { runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
  set.spec.template.spec.containers[0].args = ['postgres', '-cautovacuum=off', '-cmax_wal_size=512MB', ...settings];
  return [service, set];
}

function backRestSettings(): string[][] {
  const { hostname, port } = new URL(site.env.AWS_ENDPOINT_URL);
  const repository = `TYPE=s3 PATH=/rest S3_BUCKET=backups S3_REGION=us-east-1 S3_URI_STYLE=path S3_ENDPOINT=${hostname} STORAGE_PORT=${port}
    STORAGE_VERIFY_TLS=n S3_KEY=${S3_KEYS.AWS_ACCESS_KEY_ID} S3_KEY_SECRET=${S3_KEYS.AWS_SECRET_ACCESS_KEY}`;
  const others = `CONFIG=/dev/null STANZA=db LOG_LEVEL_FILE=off LOCK_PATH=/tmp SPOOL_PATH=/tmp PG1_PATH=/data/pg PG1_USER=postgres
    PROCESS_MAX=2 COMPRESS_TYPE=zst COMPRESS_LEVEL=1`;
  return `${repository.replace(/\S+/g, 'REPO1_$&')} ${others}`
    .split(/\s+/)
    .map((each) => `PGBACKREST_${each}`.split('='));
}

const archiveWith = (command: string) =>
  sh(shop, psql(`alter system set archive_command = '${command}'`, 'select pg_reload_conf()'));

async function backUpWithBackRest(): Promise<void> {
  const program = `${backRestSettings()
    .map((each) => each.join('='))
    .join(' ')} pgbackrest`;
  await sh(shop, `${program} stanza-create`);
  await archiveWith(`${program} archive-push %p`);
  await sh(shop, `${program} --start-fast backup`);
  await archiveWith('true');
}

/** As an operator does it: a new StatefulSet, whose init container restores onto its new claim. */
async function restoreWithBackRest(namespace: string): Promise<void> {
  const [service, set] = database();
  const { spec } = set.spec.template;
  const [{ image, env, volumeMounts }] = spec.containers;
  env.push(...backRestSettings().map(([name, value]) => ({ name, value })));
  const command = ['pgbackrest', '--type=immediate', '--target-action=promote', 'restore'];
  spec.initContainers = [{ name: 'restore', image, env, volumeMounts, command }];
  await site.in(namespace).apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, service, set);
}

/** Both tools are timed from outside, from their start until the Ready member answers as a primary. */
async function timeToFirstQuery(name: string, restore: (namespace: string) => Promise<unknown>, digest: string) {
  const kube = site.in(name.toLowerCase());
  execFileSync('sync');
  const [began, cpu] = [performance.now(), cpuSeconds()];
  const answered = async () => {
    await kube.ok(['wait', 'sts/db', '--for=create', '--timeout=1h'], PATIENT);
    await kube.ok(['wait', 'sts/db', '--for=jsonpath={.status.readyReplicas}=1', '--timeout=1h'], PATIENT);
    await sh(kube, `until [ "$(${psql('select pg_is_in_recovery()')})" = f ]; do sleep 0.1; done`);
    return [secondsSince(began), cpuSeconds() - cpu];
  };
  const [[seconds, used]] = await Promise.all([answered(), restore(name.toLowerCase())]);
  console.log(
    `${name}: first query after ${seconds.toFixed(1)} s, ${used.toFixed(1)} CPU s of the host, load ${loadavg()[0]}`,
  );
  expect(await sh(kube, WORKLOADS.postgresql.digest)).toBe(digest);
  await kube.ok(['delete', 'namespace', name.toLowerCase()], PATIENT);
  return seconds;
}

/** Updates some rows, lets the schedule run, and returns by what share of the database the repository has grown. */
async function increment(name: string, where: string): Promise<number> {
  const repository = `${await site.directoryOf(site.in('s3'), 'data-minio-0')}/backups/shop`;
  const stored = () => Number.parseInt(String(execFileSync('du', ['-sb', repository])), 10);
  await sh(shop, psql(`update t set v = reverse(v) where ${where}`));
  const [before, began] = [stored(), performance.now()];
  const { succeeded } = (await shop.json(['get', 'backupschedule/db'])).status.tasks.backup;
  await shop.ok(['annotate', 'backupschedule/db', '--overwrite', `perdure.dev/run-now=${name}`]);
  await shop.ok(
    ['wait', 'backupschedule/db', `--for=jsonpath={.status.tasks.backup.succeeded}=${succeeded + 1}`, '--timeout=1h'],
    PATIENT,
  );
  const [added, size] = [stored() - before, Number(await sh(shop, psql("select pg_database_size('postgres')")))];
  const of = (bytes: number) => `${((100 * added) / bytes).toFixed(1)} % of ${(bytes / 1e6).toFixed(0)} MB`;
  console.log(
    `1 % of the rows, ${name}: ${of(size)} in the database, ${of(before)} in the store, ${secondsSince(began).toFixed(0)} s`,
  );
  return added / size;
}

it(`PostgreSQL, ${GIGABYTES} GB`, { timeout: 7_200_000 }, async () => {
  await site.start({ 'restic/restic': resticPath(), minio: minioPath(), node: fromConda('nodejs=22', 'node') });
  site.env.AWS_ENDPOINT_URL = await site.startS3();
  const store = `restic:s3:${site.env.AWS_ENDPOINT_URL}/backups/shop`;
  await installStockOperator(site);
  const stringData = { ...S3_KEYS, RESTIC_PASSWORD: site.env.RESTIC_PASSWORD, RESTIC_CACERT: site.ca.certificate };
  await site.deploy('shop', [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, stringData },
    ...database('-carchive_mode=on'),
  ]);
  await archiveWith('true');
  // Seven rows fill a page of 8,192 bytes.
  const thousands = Math.round((GIGABYTES * 7e6) / 8192);
  const copy = psql(
    'begin',
    'create table t (n serial, v text)',
    'copy t (v) from stdin (freeze)',
    'commit',
    'checkpoint',
  );
  await sh(shop, `${rows(thousands)} | ${copy}`);

  await perdure('protect', 'sts/db', '-n', 'shop', '--store', store, '--credentials-secret=store', '--no-log', '--yes');
  await shop.ok(['patch', 'backupschedule/db', '--type=merge', '-p', '{"spec":{"test":null}}']);
  expect(await increment('adjacent', `n > ${thousands * 990}`)).toBeLessThan(0.05);

  await backUpWithBackRest();
  await perdure('backup', 'sts/db', 's3://backups/full', '-n', 'shop');
  const digest = await sh(shop, WORKLOADS.postgresql.digest);
  for (let round = 0; round < ROUNDS; round++) {
    const other = await timeToFirstQuery('pgBackRest', restoreWithBackRest, digest);
    for (const [name, from] of Object.entries({ restic: store, bucket: 's3://backups/full' })) {
      const own = await timeToFirstQuery(
        name,
        (namespace) => perdure('restore', `${from}/db`, '-n', namespace),
        digest,
      );
      console.log(`${name}: ${(own / other).toFixed(2)}× pgBackRest`);
    }
  }
  await increment('scattered', 'n % 100 = 0');
});
