// Each operation beside the tool that a user would otherwise take. See "Operations" in ../README.md.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  archiveAll,
  archiveWith,
  backUpWithBackRest,
  database,
  fill,
  restoreWithBackRest,
} from '../../tests/rig/backups/back-rest.ts';
import { S3_KEYS } from '../../tests/rig/backups/site.ts';
import { psql, rows, sh, TransferSite, untilReady, WORKLOADS } from '../../tests/rig/backups/transfers.ts';
import { importImage } from '../../tests/rig/images/database-images.ts';
import type { Kube } from '../../tests/rig/kubectl.ts';
import { root } from '../../tests/rig/paths.ts';
import { start, stdoutOf } from '../../tests/rig/process.ts';
import { until } from '../../tests/rig/waiting.ts';
import { delayed } from './delayed.ts';
import { type Peer, Table, timed, timedPeer } from './table.ts';

const SIZES = (process.env.PERDURE_BENCH_GB ?? '0.15,1.5').split(',').map(Number);
const PATIENT = { timeoutMs: 3_600_000 };
const STORE = 's3://backups/own';
const TABLES_PER_GB = 2000;
const site = new TransferSite();
const table = new Table();
const kubeIn = (namespace: string): Kube => site.cluster.kube.in(namespace);
let nearStore: string;
const namespaces = new Set<string>();

async function install(namespace: string, objects: readonly object[]): Promise<Kube> {
  namespaces.add(namespace);
  const kube = kubeIn(namespace);
  await kube.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...objects);
  await untilReady(kube);
  return kube;
}

/** Waits for the volumes too, because a file system that is freeing blocks delays every fsync. */
async function remove(...names: string[]): Promise<void> {
  const { items } = await site.cluster.kube.json(['get', 'pv']);
  const volumes = items.filter(({ spec }) => names.includes(spec.claimRef?.namespace));
  await site.cluster.kube.ok(['delete', 'namespace', '--ignore-not-found', ...names], PATIENT);
  for (const { metadata, spec } of volumes)
    if (spec.persistentVolumeReclaimPolicy === 'Delete')
      await site.cluster.kube.ok(['wait', `pv/${metadata.name}`, '--for=delete', '--timeout=1h'], PATIENT);
  for (const name of names) namespaces.delete(name);
}

/** With PERDURE_BENCH_STEPS, prints when each step began. */
async function perdure(...args: string[]): Promise<void> {
  const began = performance.now();
  const { child, done } = site.spawn(args);
  if (process.env.PERDURE_BENCH_STEPS)
    child.stderr.on('data', (text) =>
      process.stdout.write(`  ${((performance.now() - began) / 1000).toFixed(1)} s: ${text}`),
    );
  const { code, output } = await done;
  expect(code, output).toBe(0);
}

/** Runs one call in a new program, whose start counts too. */
function library(name: string, options: object): Promise<string> {
  const program = `import { HttpClient, loadKubeconfig } from 'perdure/client';
    import { ${name} } from 'perdure/operations';
    const client = new HttpClient(await loadKubeconfig());
    await ${name}(${JSON.stringify(options)}, { client });
    client.close();`;
  const command = ['env', '-C', root, process.execPath, '--input-type=module', '--eval', program];
  return stdoutOf(start(command, { env: site.env, ...PATIENT }));
}

async function untilWritten(kube: Kube): Promise<void> {
  await kube.ok(['wait', 'sts/db', '--for=create', '--timeout=1h'], PATIENT);
  await kube.ok(['wait', 'sts/db', '--for=jsonpath={.status.readyReplicas}=1', '--timeout=1h'], PATIENT);
  await sh(kube, `until ${psql('select txid_current()')} 2>/dev/null; do sleep 0.1; done`);
}

const unlessFailed = (command: Promise<unknown>, outcome: Promise<unknown>) =>
  Promise.race([outcome, command.then(() => outcome)]);

const DIGEST = psql(
  'select count(*), sum(hashtextextended(v::text, 0)) from t',
  "select count(*) from pg_tables where schemaname = 'public'",
);

/** Times a restore until its member takes a write, and then compares all its rows with the source's. */
async function timedRestore(source: Kube, restore: (namespace: string) => Promise<unknown>) {
  const copy = kubeIn('copy');
  namespaces.add('copy');
  let restoring: Promise<unknown>;
  const timing = await timed(() => {
    restoring = restore('copy');
    return unlessFailed(restoring, untilWritten(copy));
  });
  await restoring;
  expect(await sh(copy, DIGEST)).toBe(await sh(source, DIGEST));
  await remove('copy');
  return timing;
}

const restoreWithCommand = (namespace: string) => perdure('restore', `${STORE}/db`, '-n', namespace);
const backRestRestore = async (source: Kube, replaysLog = false): Promise<Peer> => ({
  name: 'pgBackRest',
  ...(await timedRestore(source, (namespace) =>
    restoreWithBackRest(kubeIn(namespace), site.env.AWS_ENDPOINT_URL, { replaysLog }),
  )),
});

async function postgres(fillIn: (kube: Kube) => Promise<unknown>): Promise<Kube> {
  const kube = await install('shop', database('-carchive_mode=on', '-cwal_keep_size=8GB'));
  await archiveWith(kube, 'true');
  await fillIn(kube);
  await sh(kube, psql('vacuum freeze', 'checkpoint'));
  return kube;
}

/** Backs up and restores with both tools. */
async function compareBackups(kube: Kube, input: string) {
  const backup = await timedPeer('pgBackRest', () => backUpWithBackRest(kube, site.env.AWS_ENDPOINT_URL));
  table.add('`backup`', input, await timed(() => perdure('backup', 'sts/db', STORE, '-n', 'shop')), backup);
  const restore = await backRestRestore(kube);
  table.add('`restore`', input, await timedRestore(kube, restoreWithCommand), restore);
  return { backup, restore };
}

async function protectAndRunJobs(kube: Kube, input: string, backup: Peer, test: Peer): Promise<void> {
  const { AWS_ENDPOINT_URL, AWS_CA_BUNDLE } = site.env;
  const secret = (name: string, stringData: object) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name },
    stringData,
  });
  await kube.apply(
    secret('store', { ...S3_KEYS, AWS_ENDPOINT_URL }),
    secret('store-ca', { 'ca.crt': readFileSync(AWS_CA_BUNDLE, 'utf8') }),
  );
  const access = ['--credentials-secret=store', '--store-ca=secret/store-ca', `--key-file=${join(site.home, 'key')}`];
  const protect = ['protect', 'sts/db', '-n', 'shop', '--store=s3://backups/scheduled', ...access, '--allow-movers'];
  const both = { name: "pgBackRest's backup, and that test", seconds: backup.seconds + test.seconds };
  table.add('`protect`', input, await timed(() => perdure(...protect, '--no-log', '--yes')), both);
  const untilSecond = (task: string) =>
    kube.ok(
      ['wait', 'backupschedule/db', `--for=jsonpath={.status.tasks.${task}.succeeded}=2`, '--timeout=1h'],
      PATIENT,
    );
  const request = () => kube.ok(['annotate', 'backupschedule/db', '--overwrite', 'perdure.dev/run-now=bench']);
  table.add(
    "a schedule's backup, encrypted",
    input,
    await timed(() => request().then(() => untilSecond('backup'))),
    backup,
  );
  table.add("a schedule's test, encrypted", input, await timed(() => untilSecond('test')), test);
}

beforeAll(async () => {
  await site.start();
  nearStore = site.env.AWS_ENDPOINT_URL;
});
afterEach(async () => {
  site.env.AWS_ENDPOINT_URL = nearStore;
  await remove('none', ...namespaces);
  await sh(kubeIn('tls-s3'), 'rm -rf /data/s3/backups/*');
}, PATIENT.timeoutMs);
afterAll(async () => {
  process.stdout.write(`\n${table}\n`);
  await site.remove();
});

describe.for(SIZES)('%d GB', { timeout: 7_200_000 }, (gigabytes) => {
  const size = `${gigabytes} GB`;
  const megabytes = Math.ceil(gigabytes * 1000);

  it('wide rows, through each interface', async () => {
    const kube = await postgres((each) => fill(each, gigabytes));
    const { backup, restore } = await compareBackups(kube, size);
    const saving = () => library('backup', { namespace: 'shop', name: 'db', store: STORE });
    table.add('`backup()` of the library', size, await timed(saving), backup);
    const restoring = (namespace: string) => library('restore', { backup: `${STORE}/db`, namespace });
    table.add('`restore()` of the library', size, await timedRestore(kube, restoring), restore);
    const check = await timed(() =>
      sh(kube, 'PATH=$PATH:/usr/lib/postgresql/15/bin pg_amcheck -U postgres --all --install-missing'),
    );
    const test = { name: "pgBackRest's restore, and `pg_amcheck`", seconds: restore.seconds + check.seconds };
    table.add('`restore --test`', size, await timed(() => perdure('restore', `${STORE}/db`, '--test')), test);
    await protectAndRunJobs(kube, size, backup, test);
  });

  it('random values', async () => {
    const values = `head -c ${megabytes * 875_000} /dev/urandom | basenc --base16 -w 2000 | sed 's/^/\\\\\\\\x/'`;
    const copy = psql('begin', 'create table t (v bytea)', 'copy t from stdin (freeze)', 'commit');
    await compareBackups(await postgres((kube) => sh(kube, `${values} | ${copy}`)), `${size} that do not compress`);
  });

  it('many small tables', async () => {
    const count = Math.ceil(gigabytes * TABLES_PER_GB);
    const script = `set synchronous_commit = off; create table t as select 1 as v;
      select format('create table t%s (n int primary key, v text)', n), format('insert into t%s select n, md5(n::text) from generate_series(1, 100) n', n)
      from generate_series(1, ${count}) n \\gexec`;
    const kube = await postgres((each) => sh(each, 'psql -U postgres -q -v ON_ERROR_STOP=1', script));
    await compareBackups(kube, `${count.toLocaleString('en-US')} tables`);
  });

  it('a distant store', async () => {
    site.env.AWS_ENDPOINT_URL = await delayed(nearStore, site.host, 30);
    await compareBackups(await postgres((kube) => fill(kube, gigabytes)), `${size}, store 30 ms away`);
  });

  it('a long log', async () => {
    const kube = await postgres((each) => fill(each, 0.01));
    await backUpWithBackRest(kube, site.env.AWS_ENDPOINT_URL, { keepsArchiving: true });
    await perdure('backup', 'sts/db', STORE, '-n', 'shop');
    // The segments wait for pgBackRest while archiving is paused.
    await archiveWith(kube, '');
    await sh(kube, `${rows(Math.ceil(megabytes / 3))} | ${psql('copy t (v) from stdin', 'checkpoint')}`);
    const input = `${Math.ceil(megabytes / 3)} MB of log`;
    const push = await timedPeer("pgBackRest's `archive-push`", async () => {
      await archiveWith(kube, 'sh /tmp/pgbackrest.sh %p');
      await archiveAll(kube);
    });
    table.add(
      '`backup --log`',
      input,
      await timed(() => perdure('backup', 'sts/db', STORE, '-n', 'shop', '--log')),
      push,
    );
    const peer = await backRestRestore(kube, true);
    table.add('`restore`', input, await timedRestore(kube, restoreWithCommand), peer);
  });

  const DUMPS = {
    mariadb: ['mariadb-dump', '--no-defaults -uroot -S /tmp/mysql.sock --single-transaction --all-databases'],
    redis: ['redis-cli', '--rdb -'],
  };

  it.for(Object.keys(DUMPS))('%s', async (name) => {
    namespaces.add(name);
    const kube = await site.deploy(name);
    await sh(kube, WORKLOADS[name].fill(megabytes));
    const login = `--aws-sigv4 aws:amz:us-east-1:s3 -u ${Object.values(S3_KEYS).join(':')} -H x-amz-content-sha256:UNSIGNED-PAYLOAD`;
    const upload = `curl -fksS ${login} -T /data/dump ${nearStore}/backups/dump`;
    const peer = await timedPeer(`\`${DUMPS[name][0]}\`, zstd and curl`, () =>
      sh(kube, `${DUMPS[name].join(' ')} | zstd -1 >/data/dump; ${upload}`),
    );
    await sh(kube, 'rm /data/dump');
    const input = `${size} of ${name === 'redis' ? 'Redis' : 'MariaDB'}`;
    table.add('`backup`', input, await timed(() => perdure('backup', 'sts/db', STORE, '-n', name)), peer);
  });

  it('a move between nodes', async () => {
    for (const name of ['files', 'peer']) namespaces.add(name);
    const [kube, other] = [await site.deploy('files'), await site.deploy('files', 'peer')];
    await sh(kube, WORKLOADS.files.fill(megabytes));
    const module = 'use chroot = no\n[data]\npath = /data\nread only = no\n';
    await sh(other, 'cat >/tmp/rsyncd.conf; rsync --daemon --port=8730 --config=/tmp/rsyncd.conf </dev/null', module);
    const { podIP } = (await other.json(['get', 'pod/db-0'])).status;
    const peer = await timedPeer('rsync, unencrypted', () =>
      sh(kube, `rsync -a /data/rows* rsync://${podIP}:8730/data; sync`),
    );
    await remove('peer');
    const node = await site.otherNode(kube);
    let moving: Promise<void>;
    const isReadyThere = async (): Promise<boolean> => {
      const [pod] = (await kube.json(['get', 'pods', '--field-selector=metadata.name=db-0'])).items;
      return pod?.spec.nodeName === node && pod.status.containerStatuses?.[0].ready;
    };
    const own = await timed(() => {
      moving = perdure('move', 'sts/db', '-n', 'files', '--member=0', `--node=${node}`, '--accept=downtime');
      return unlessFailed(moving, until('it is Ready on the other node', isReadyThere, PATIENT.timeoutMs));
    });
    await moving;
    table.add('`move`, until the member is Ready', `${size} of files`, own, peer);
  });

  it('an upgrade and a migration', async () => {
    const objectsOf = (name: string, image: string) => {
      const [service, set] = JSON.parse(JSON.stringify(database()).replaceAll('"db"', `"${name}"`));
      set.spec.template.spec.containers[0].image = image;
      return [service, set];
    };
    for (const image of ['postgres:13', 'postgres:18']) await importImage(site.cluster.perdure, image);
    const kube = await install('shop', objectsOf('db', 'postgres:13'));
    const thousands = Math.ceil(gigabytes * 854);
    const values = `select repeat(md5(n::text), 32) as v from generate_series(1, ${thousands * 1000}) n`;
    await sh(kube, psql(`create table t as ${values}`, 'vacuum freeze', 'checkpoint'));
    const peer = await timedPeer('`cp -a` of the data, and a restart', async () => {
      await sh(kube, 'cp -a /data/pg /data/copy');
      await start(['sync']).done;
      await kube.ok(['delete', 'pod/db-0']);
      await untilWritten(kube);
    });
    await sh(kube, 'rm -r /data/copy');
    const upgrade = ['upgrade', 'sts/db', '-n', 'shop', '--image=postgres:18', '--no-backup', '--yes'];
    table.add('`upgrade`, from 13 to 18', size, await timed(() => perdure(...upgrade)), peer);
    const manifests = join(site.home, 'new.json');
    writeFileSync(manifests, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objectsOf('pg', 'postgres:18') }));
    const migrate = ['migrate', 'sts/db', '-n', 'shop', '-f', manifests, '--no-backup', '--yes'];
    table.add('`migrate`', size, await timed(() => perdure(...migrate)), peer);
  });

  it('a diagnosis', async () => {
    const kube = await postgres((each) => fill(each, 0.01));
    const count = Math.ceil(gigabytes * 200);
    const [, set] = database();
    const idle = (index: number) => ({
      ...set,
      metadata: { name: `idle-${index}` },
      spec: { ...set.spec, replicas: 0 },
    });
    await kube.apply(...Array.from({ length: count }, (_, index) => idle(index)));
    const input = `${count} other sets`;
    // Their exit status says what they have found.
    const finding = (...args: string[]) => timed(async () => JSON.parse((await site.spawn(args).done).stdout));
    const describing = await timedPeer('`kubectl describe`, `logs` and `exec`', async () => {
      await kube.ok(['describe', 'sts/db', 'pod/db-0', 'pvc/data-db-0', 'service/db']);
      await kube.ok(['logs', 'db-0']);
      await sh(kube, psql('select 1'));
    });
    table.add('`why`', input, await finding('why', 'sts/db', '-n', 'shop'), describing);
    const listing = await timedPeer('`kubectl get -A -o json`', () =>
      kube.ok(['get', 'all,pvc,pv,pdb,nodes', '-A', '-o', 'json']),
    );
    table.add('`check -A`', input, await finding('check', '-A'), listing);
  });
});
