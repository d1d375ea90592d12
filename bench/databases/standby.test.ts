// The promotion of a standby, beside pgBackRest's restore. See "Standby in another cluster" in ../README.md.
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, expect, it } from 'vitest';
import {
  archiveAll,
  archiveWith,
  backUpWithBackRest,
  database,
  fill,
  restoreWithBackRest,
} from '../../tests/rig/backups/back-rest.ts';
import { minioPath, S3_KEYS, Site } from '../../tests/rig/backups/site.ts';
import { psql, sh } from '../../tests/rig/backups/transfers.ts';
import { startCli } from '../../tests/rig/cli.ts';
import { freePort } from '../../tests/rig/clouds/cloud.ts';
import type { Kube } from '../../tests/rig/kubectl.ts';
import { until } from '../../tests/rig/waiting.ts';

const GIGABYTES = Number.parseFloat(process.env.PERDURE_BENCH_GB ?? '1.5');
const PATIENT = { timeoutMs: 3_600_000 };
const STORE = 's3://backups/shop';
/** A minute of pgbench at this rate is in the store, and not yet on the standby, when the source is lost. */
const RATE = 300;
const [prod, dr] = [new Site(), new Site()];
const env: Record<string, string> = { ...S3_KEYS };
let stopStore = () => {};

afterAll(async () => {
  stopStore();
  await Promise.all([prod.remove(), dr.remove()]);
});

/** MinIO with TLS, on loopback, where the pods of both clusters reach it. */
async function startStore(): Promise<void> {
  const [home, port] = [join(dr.home, 'minio'), await freePort()];
  mkdirSync(join(home, 'data/backups'), { recursive: true });
  const { key, certificate } = dr.ca.certify('127.0.0.1');
  for (const [name, pem] of Object.entries({ 'private.key': key, 'public.crt': certificate, ca: dr.ca.certificate }))
    writeFileSync(join(home, name), pem);
  const user = { MINIO_ROOT_USER: S3_KEYS.AWS_ACCESS_KEY_ID, MINIO_ROOT_PASSWORD: S3_KEYS.AWS_SECRET_ACCESS_KEY };
  const quiet = { MINIO_UPDATE: 'off', MINIO_CALLHOME_ENABLE: 'off', MINIO_BROWSER: 'off', MINIO_CI_CD: 'on' };
  const args = ['server', '-S', '.', '--address', `127.0.0.1:${port}`, 'data'];
  const child = spawn(minioPath(), args, { cwd: home, env: { HOME: home, ...user, ...quiet }, stdio: 'ignore' });
  stopStore = () => child.kill('SIGKILL');
  Object.assign(env, { AWS_ENDPOINT_URL: `https://127.0.0.1:${port}`, AWS_CA_BUNDLE: join(home, 'ca') });
}

const start = (site: Site, ...args: string[]) =>
  startCli(args, { env: { ...env, KUBECONFIG: site.perdure.kubeconfig }, ...PATIENT });

async function perdure(site: Site, ...args: string[]): Promise<void> {
  const { code, output, ms } = await start(site, ...args).done;
  expect(code, output).toBe(0);
  console.log(`perdure ${args.join(' ')}: ${Math.round(ms / 1000)} s`);
}

/** Both tools are timed from outside, from their start until the Ready member has committed a write. */
async function timeToFirstWrite(name: string, kube: Kube, begin: () => unknown): Promise<number> {
  execFileSync('sync');
  const began = performance.now();
  await begin();
  await kube.ok(['wait', 'sts/db', '--for=create', '--timeout=1h'], PATIENT);
  await kube.ok(['wait', 'sts/db', '--for=jsonpath={.status.readyReplicas}=1', '--timeout=1h'], PATIENT);
  await sh(kube, `until ${psql('create table first_write ()')} 2>/dev/null; do sleep 0.1; done`);
  const seconds = (performance.now() - began) / 1000;
  console.log(`${name}: first write after ${seconds.toFixed(1)} s, load ${loadavg()[0]}`);
  return seconds;
}

it(`PostgreSQL, ${GIGABYTES} GB`, { timeout: 7_200_000 }, async () => {
  await startStore();
  for (const site of [prod, dr]) await site.start({}, '--network', 'loopback');
  const shop = await prod.deploy('shop', database('-carchive_mode=on', '-cwal_keep_size=512MB'));
  await archiveWith(shop, 'true');
  await fill(shop, GIGABYTES);
  await sh(shop, 'pgbench -U postgres -i -q -s 5');
  await backUpWithBackRest(shop, env.AWS_ENDPOINT_URL, { keepsArchiving: true });
  const shipLog = () => perdure(prod, 'backup', 'sts/db', STORE, '-n', 'shop', '--log');
  await perdure(prod, 'backup', 'sts/db', STORE, '-n', 'shop');
  await shipLog();
  const { AWS_CA_BUNDLE: _, ...stringData } = env;
  await dr.deploy('shop', [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, stringData }]);
  const creating = start(dr, 'restore', `${STORE}/db`, '--standby', '--credentials-secret', 'store');
  const standby = dr.in('shop');
  const holdsUntil = async () => (await standby.json(['get', 'standby', 'db'])).status?.holdsUntil;
  await until('the standby is loaded', holdsUntil, PATIENT.timeoutMs);
  await creating.done;
  await standby.ok(['patch', 'standby', 'db', '--type=merge', '-p', '{"spec":{"suspend":true}}']);
  await sh(shop, `pgbench -U postgres -n -c 2 -R ${RATE} -T 60`);
  const digest = psql('select count(*), sum(delta) from pgbench_history', 'select count(*) from t');
  const expected = await sh(shop, digest);
  await shipLog();
  await archiveAll(shop);
  await prod.remove();

  const withBackRest = async (namespace: string, replaysLog: boolean): Promise<number> => {
    const restored = dr.in(namespace);
    const seconds = await timeToFirstWrite(namespace, restored, () =>
      restoreWithBackRest(restored, env.AWS_ENDPOINT_URL, { replaysLog }),
    );
    if (replaysLog) expect(await sh(restored, digest)).toBe(expected);
    // Its volume stays, because a file system that is freeing blocks delays every fsync.
    await restored.ok(['delete', 'sts/db', '--cascade=foreground'], PATIENT);
    return seconds;
  };
  const others = [await withBackRest('back-rest-with-log', true), await withBackRest('back-rest-without-log', false)];
  const steps: string[] = [];
  let promoting: ReturnType<typeof start>;
  const own = await timeToFirstWrite('Perdure', standby, () => {
    promoting = start(dr, 'restore', `${STORE}/db`, '--protect', '--source-is-gone');
    const began = performance.now();
    const elapsed = () => ((performance.now() - began) / 1000).toFixed(1);
    createInterface(promoting.child.stderr).on('line', (line) => steps.push(`${elapsed()} s: ${line}`));
  });
  // It goes on to take and test a backup.
  promoting.child.kill('SIGKILL');
  await promoting.done;
  console.log(`${steps.join('\n')}\n${others.map((each) => `${(own / each).toFixed(3)}×`).join(' and ')}`);
  expect(await sh(standby, digest)).toBe(expected);
});
