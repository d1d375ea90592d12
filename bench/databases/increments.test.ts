// Scheduled backups to restic from the README's installation, and restores beside pgBackRest. See "Increments" in ../README.md.
import { execFileSync } from 'node:child_process';
import { loadavg } from 'node:os';
import { afterAll, expect, it } from 'vitest';
import {
  archiveWith,
  backUpWithBackRest,
  database,
  fill,
  restoreWithBackRest,
} from '../../tests/rig/backups/back-rest.ts';
import { minioPath, resticPath, S3_KEYS, Site } from '../../tests/rig/backups/site.ts';
import { installStockOperator } from '../../tests/rig/backups/stock-operator.ts';
import { psql, sh, WORKLOADS } from '../../tests/rig/backups/transfers.ts';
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
  await archiveWith(shop, 'true');
  const thousands = await fill(shop, GIGABYTES);

  await perdure('protect', 'sts/db', '-n', 'shop', '--store', store, '--credentials-secret=store', '--no-log', '--yes');
  await shop.ok(['patch', 'backupschedule/db', '--type=merge', '-p', '{"spec":{"test":null}}']);
  expect(await increment('adjacent', `n > ${thousands * 990}`)).toBeLessThan(0.05);

  await backUpWithBackRest(shop, site.env.AWS_ENDPOINT_URL);
  await perdure('backup', 'sts/db', 's3://backups/full', '-n', 'shop');
  const digest = await sh(shop, WORKLOADS.postgresql.digest);
  for (let round = 0; round < ROUNDS; round++) {
    const other = await timeToFirstQuery(
      'pgBackRest',
      (namespace) => restoreWithBackRest(site.in(namespace), site.env.AWS_ENDPOINT_URL),
      digest,
    );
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
