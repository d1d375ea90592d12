// The direct path beside pgBackRest, the databases' own tools and rsync. See "Transfers" in ../README.md.

import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { S3_KEYS } from '../../tests/rig/backups/site.ts';
import { psql, rows, sh, TransferSite, untilReady, WORKLOADS } from '../../tests/rig/backups/transfers.ts';
import { cpuSeconds } from './cpu.ts';

const GIGABYTES = (process.env.PERDURE_BENCH_GB ?? '1.5,15').split(',').map(Number);
const site = new TransferSite();
beforeAll(() => site.start());
afterAll(() => site.remove());

/** The peak memory of a process, if it is an agent, a Job or the command. */
function peakMiB(pid: string): number {
  try {
    if (!/globalThis\.lines|run-job|perdure\0(backup|restore|move)/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8')))
      return 0;
    return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024;
  } catch {
    return 0;
  }
}

async function timed(name: string, gigabytes: number, work: () => Promise<unknown>): Promise<void> {
  let peak = 0;
  const sampler = setInterval(() => {
    peak = Math.max(peak, ...readdirSync('/proc').filter(Number).map(peakMiB));
  }, 2000);
  const [began, cpu] = [performance.now(), cpuSeconds()];
  const result = await work().finally(() => clearInterval(sampler));
  const figures = [
    `${((performance.now() - began) / 1000).toFixed(1)} s`,
    result?.rtoSeconds && `first query after ${result.rtoSeconds} s`,
    `${((cpuSeconds() - cpu) / gigabytes).toFixed(1)} CPU s/GB`,
    peak && `${peak.toFixed(0)} MiB`,
  ];
  console.log(`${gigabytes} GB, ${name}: ${figures.filter(Boolean).join(', ')}`);
}

async function perdure(...args: string[]) {
  const [began, { child, done }] = [performance.now(), site.spawn(args)];
  child.stderr.on('data', (text) =>
    process.stderr.write(`  ${((performance.now() - began) / 1000).toFixed(1)} s: ${text}`),
  );
  const result = JSON.parse((await done).stdout);
  expect(result.transfers).toMatchObject([{ path: 'direct' }]);
  return result;
}

const emptyStore = () => sh(site.cluster.kube.in('tls-s3'), 'rm -rf /data/s3/backups/*');
const remove = (namespace: string) => site.cluster.kube.ok(['delete', 'namespace', namespace], { timeoutMs: 600_000 });

async function filled(name: string, gigabytes: number) {
  const kube = await site.deploy(name);
  await sh(kube, `${WORKLOADS[name].fill(gigabytes * 1000)}; sync`);
  return kube;
}

function backRest(command: string): string {
  const { hostname, port } = new URL(site.env.AWS_ENDPOINT_URL);
  const repository = `type=s3 path=/rest s3-bucket=backups s3-region=us-east-1 s3-uri-style=path s3-endpoint=${hostname} storage-port=${port}`;
  return `PGBACKREST_REPO1_S3_KEY=${S3_KEYS.AWS_ACCESS_KEY_ID} PGBACKREST_REPO1_S3_KEY_SECRET=${S3_KEYS.AWS_SECRET_ACCESS_KEY} \
    pgbackrest --no-config --stanza=db --log-level-file=off --lock-path=/tmp --no-repo1-storage-verify-tls ${repository.replace(/\S+/g, '--repo1-$&')} ${command}`;
}

it.for(GIGABYTES)('PostgreSQL, %d GB', { timeout: 7_200_000 }, async (gigabytes) => {
  const kube = await site.deploy('postgresql');
  const copy = psql('begin', 'create table t (v text)', 'copy t from stdin (freeze)', 'commit', 'checkpoint');
  // Seven rows fill a page of 8,192 bytes.
  await sh(kube, `${rows(Math.round((gigabytes * 7e6) / 8192))} | ${copy}; sync`);
  const source = '--no-online --pg1-path=/data/db';
  await sh(kube, backRest(`${source} stanza-create`));
  const zstd = '--compress-type=zst --compress-level=1 --process-max=2';
  await timed('pgBackRest backup', gigabytes, () =>
    sh(kube, backRest(`${source} --force --exclude=pg_wal/ ${zstd} backup`)),
  );
  await timed('pgBackRest restore', gigabytes, () =>
    sh(kube, backRest('--pg1-path=/data/rest --process-max=2 --spool-path=/tmp --type=none restore')),
  );
  await sh(kube, 'rm -r /data/rest');
  await emptyStore();
  await timed('backup', gigabytes, () => perdure('backup', 'sts/db', 's3://backups/own', '-n', 'postgresql'));
  await remove('postgresql');
  await timed('restore', gigabytes, () => perdure('restore', 's3://backups/own/db', '-n', 'copy'));
  await remove('copy');
  await emptyStore();
});

const TOOLS = {
  mariadb: 'mariadb-dump --no-defaults -uroot -S /tmp/mysql.sock --single-transaction --all-databases',
  redis: 'redis-cli --rdb -',
};

it.for(Object.keys(TOOLS))('%s', async (name) => {
  const [gigabytes] = GIGABYTES;
  const kube = await filled(name, gigabytes);
  const login = `--aws-sigv4 aws:amz:us-east-1:s3 -u ${Object.values(S3_KEYS).join(':')} -H x-amz-content-sha256:UNSIGNED-PAYLOAD`;
  const upload = `curl -fksS ${login} -T /data/dump ${site.env.AWS_ENDPOINT_URL}/backups/dump`;
  await timed(`${name}'s own tool`, gigabytes, () =>
    sh(kube, `${TOOLS[name]} | zstd -1 >/data/dump; ${upload}; rm /data/dump`),
  );
  await timed(`backup of ${name}`, gigabytes, () => perdure('backup', 'sts/db', 's3://backups/own', '-n', name));
  await remove(name);
  await emptyStore();
});

it.for(GIGABYTES)('a move between nodes, %d GB', async (gigabytes) => {
  const [kube, peer] = [await filled('files', gigabytes), await site.deploy('files', 'peer')];
  const module = 'use chroot = no\n[data]\npath = /data\nread only = no\n';
  await sh(peer, 'cat >/tmp/rsyncd.conf; rsync --daemon --port=8730 --config=/tmp/rsyncd.conf </dev/null', module);
  const { podIP } = (await peer.json(['get', 'pod/db-0'])).status;
  await timed('rsync', gigabytes, () => sh(kube, `rsync -a /data/rows* rsync://${podIP}:8730/data; sync`));
  await remove('peer');
  const move = [
    'move',
    'sts/db',
    '-n',
    'files',
    '--member=0',
    '--node',
    await site.otherNode(kube),
    '--accept=downtime',
  ];
  await timed('move', gigabytes, () => perdure(...move));
  await untilReady(kube);
  await remove('files');
});

it('a Job, on a claim that declares 5 TiB', async () => {
  const [gigabytes] = GIGABYTES;
  await sh(await site.deploy('files', 'declared', '5Ti'), `${WORKLOADS.files.fill(gigabytes * 1000)}; sync`);
  await timed('backup as a Job', gigabytes, () =>
    perdure('backup', 'sts/db', 's3://backups/own', '-n', 'declared', '--in-cluster'),
  );
  await remove('declared');
  await emptyStore();
});
