// `perdure migrate` on real servers, between small manifests of our own. tests/charts has the public charts.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { mariadbImage } from '../rig/databases/mysql.ts';
import { harshNamespace } from '../rig/harsh.ts';
import { noLoopDevices } from '../rig/host/loop-devices.ts';
import { stdoutOf } from '../rig/process.ts';
import { retry } from '../rig/waiting.ts';

/** A server with its Secret and Service. A Deployment also gets its claim. */
function server(
  name: string,
  { kind = 'StatefulSet', user, password, port, variable, env = [], storage = '512Mi', ...container },
) {
  const labels = { app: name };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } };
  const isSet = kind === 'StatefulSet';
  const pod = {
    securityContext: { runAsUser: user, runAsGroup: user, fsGroup: user },
    volumes: isSet ? [] : [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
    containers: [
      {
        ...{ name: 'db', ...container, ports: [{ name, containerPort: port }] },
        env: [...env, { name: variable, valueFrom: { secretKeyRef: { name, key: name } } }],
        readinessProbe: { tcpSocket: { port }, periodSeconds: 1 },
        volumeMounts: [{ name: 'data', mountPath: `/${name}` }],
      },
    ],
  };
  const own = isSet && { serviceName: name, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] };
  const metadata = { name };
  return [
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { [name]: password } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port, targetPort: name }] } },
    ...(isSet ? [] : [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claim }]),
    {
      apiVersion: 'apps/v1',
      kind,
      metadata,
      spec: { ...own, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
    },
  ];
}

const postgres = (name: string, more) =>
  server(name, {
    image: 'postgres:15',
    port: 5432,
    variable: 'POSTGRES_PASSWORD',
    env: [{ name: 'PGDATA', value: `/${name}/in-${name}` }],
    ...more,
  });
const redis = (name: string, flags: string[], more) =>
  server(name, {
    image: 'redis:7',
    port: 6379,
    variable: 'REDIS_PASSWORD',
    args: ['redis-server', '--dir', `/${name}`, '--requirepass', '$(REDIS_PASSWORD)', ...flags],
    ...more,
  });

const START_MARIADB = `set -e
if [ ! -d $DATA ]; then
  mariadb-install-db --no-defaults --datadir=$DATA --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal
  mariadbd --no-defaults --bootstrap --datadir=$DATA <<SQL
DELETE FROM mysql.global_priv WHERE user = 'root' AND host <> 'localhost';
FLUSH PRIVILEGES;
ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD' WITH GRANT OPTION;
SQL
fi
exec mariadbd --no-defaults "$@"`;
const mariadb = (name: string, flags: string[], more) =>
  server(name, {
    image: 'mariadb:10.11.19',
    port: 3306,
    variable: 'MARIADB_ROOT_PASSWORD',
    env: [{ name: 'DATA', value: `/${name}/data` }],
    command: ['sh', '-c', START_MARIADB, 'sh'],
    args: [
      `--datadir=/${name}/data`,
      '--socket=/tmp/mysql.sock',
      '--pid-file=/tmp/pid',
      '--skip-name-resolve',
      ...flags,
    ],
    storage: '1Gi',
    ...more,
  });

const OLD = { user: 1001, password: 'present' };
const NEW = { user: 999, password: 'generated' };
const EXCUSES = { quota: 'tests/charts has it', network: 'tests/charts has it' };

describe.skipIf(!kubectl || !hasPostgres)('migrate', { concurrent: true }, () => {
  const store = mkdtempSync(join(tmpdir(), 'perdure-migrate-'));
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster({ images: imagesFile('migrate', [mariadbImage()]) });
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(store, { recursive: true, force: true });
  });

  async function install(namespace: string, objects) {
    const kube = cluster.kube.in(namespace);
    await kube.apply(...harshNamespace(namespace, objects, EXCUSES));
    for (const { kind, metadata } of objects.filter(({ spec }) => spec?.template))
      await kube.ok(['rollout', 'status', `${kind}/${metadata.name}`]);
    const perdure = async (words: string[], manifests = []) => {
      const input = harshNamespace(namespace, manifests, EXCUSES)
        .map((each) => JSON.stringify(each))
        .join('\n---\n');
      return JSON.parse(
        await stdoutOf(
          startCli([...words, '--kubeconfig', cluster.kubeconfig, '-n', namespace, '-o', 'json'], { input }),
        ),
      );
    };
    /** Runs a client in a workload. It uses the old Service and the old password. */
    const client = (workload: string, ...words: string[]) =>
      retry('the old Service answers', async () =>
        (
          await kube.ok([
            'exec',
            workload,
            '--',
            'env',
            'PGPASSWORD=present',
            'REDISCLI_AUTH=present',
            ...words,
            '-h',
            'old',
          ])
        ).trim(),
      );
    const sql = (workload: string, query: string, database = 'postgres') =>
      client(workload, 'psql', '-U', 'postgres', '-d', database, '-qAtc', query);
    return { kube, perdure, client, sql };
  }

  it('moves PostgreSQL from a Deployment to another user and layout, and goes back', async () => {
    const { kube, perdure, sql } = await install(
      'files',
      postgres('old', { ...OLD, kind: 'Deployment', args: ['postgres', '-c', 'work_mem=7MB'] }),
    );
    await sql(
      'deploy/old',
      "create unlogged table orders as select generate_series(1, 500); select pg_create_physical_replication_slot('gone', true)",
    );
    await kube.ok([
      'exec',
      'deploy/old',
      '--',
      'sh',
      '-c',
      "sed -i '/^default_text_search_config/d' $PGDATA/postgresql.conf",
    ]);
    await sql('deploy/old', 'select pg_reload_conf()');
    const next = postgres('new', { ...NEW, args: ['postgres', '-c', 'max_connections=33'] });
    await expect(
      perdure(['migrate', 'deploy/old', '-f', '-', '--dry-run'], postgres('new', { ...NEW, storage: '32Mi' })),
    ).rejects.toThrow(/would fill more than 95%/);
    const result = await perdure(['migrate', 'deploy/old', '-f', '-', '--no-backup'], next);
    expect(result.differences).toEqual([{ setting: 'max_connections', from: '100', to: '33' }]);
    const state =
      "select count(*), current_setting('work_mem'), (select count(*) from pg_replication_slots) from orders";
    expect(await sql('sts/new', state)).toBe('500|7MB|0');
    expect(atob((await kube.json(['get', 'secret', 'new'])).data.new)).toBe('present');

    await kube.ok(['delete', 'secret', 'old']);
    const setSecret = (password: string) =>
      kube.ok(['patch', 'secret', 'new', '-p', JSON.stringify({ stringData: { new: password } })]);
    await setSecret('rotated');
    await expect(perdure(['volumes', 'use', result.keptVolumes[0]])).rejects.toThrow(
      /password of postgres has changed since.*locked-accounts/,
    );
    await setSecret('present');
    await sql(
      'sts/new',
      "create subscription feed connection 'host=127.0.0.1' publication orders with (connect = false)",
    );
    const goBack = ['volumes', 'use', result.keptVolumes[0]];
    await expect(perdure(goBack)).rejects.toThrow(/subscription feed has moved on/);
    const { kept } = await perdure([...goBack, '--accept=replication-progress']);
    expect(await sql('deploy/old', state)).toBe('500|7MB|1');
    await expect(perdure(['volumes', 'release', kept])).rejects.toThrow(/only-copy/);
  });

  it('loads PostgreSQL into a running server, unless that has data or would lack some', async () => {
    const { kube, perdure, sql } = await install('dump', [
      ...postgres('old', OLD),
      ...postgres('new', { ...NEW, password: 'present' }),
    ]);
    const inTarget = (query: string) => kube.ok(['exec', 'new-0', '--', 'psql', '-U', 'postgres', '-c', query]);
    const name = 'it\'s a "shop"';
    const quoted = `"${name.replaceAll('"', '""')}"`;
    await sql('sts/old', "create role clerk login password 'x'");
    await sql('sts/old', `create database ${quoted} owner clerk template template0 encoding 'LATIN1' locale 'C'`);
    const schema = `alter database ${quoted} set work_mem = '9MB'; revoke all on database ${quoted} from public;
      create table parent (a serial); create table child (b text) inherits (parent); alter table parent add c int;
      insert into child (b, c) values (chr(233), 7); select lo_from_bytea(0, 'large');
      create materialized view stale as select random(); alter role all set lock_timeout = '77s'`;
    await sql('sts/old', schema, name);
    const state = `select a, ascii(b), c, current_setting('work_mem'), current_setting('lock_timeout'), encoding, datacl, datconnlimit, rolpassword, rolsuper
      from child, pg_database join pg_authid r on r.oid = datdba where datname = current_database()`;
    const before = await sql('sts/old', state, name);
    const migrate = () => perdure(['migrate', 'sts/old', '--to=svc/new', '--no-backup']);

    await inTarget('create table theirs ()');
    await expect(migrate()).rejects.toThrow(/the target is not empty/);
    await inTarget('drop table theirs');
    for (const extension of ['timescaledb', 'pg_cron']) {
      await sql('sts/old', `update pg_extension set extname = '${extension}'`, name);
      await expect(migrate()).rejects.toThrow(new RegExp(`nothing was changed: .*extension ${extension}`));
    }
    await sql('sts/old', "update pg_extension set extname = 'plpgsql'", name);
    const planned = async () =>
      (await perdure(['migrate', 'sts/old', '--to=svc/new', '--dry-run'])).risks.filter((each) =>
        /of the target/.test(each),
      );
    const inVolume = (line: string) => kube.ok(['exec', 'new-0', '--', 'sh', '-c', line]);
    expect(await planned()).toEqual([]);
    if (!noLoopDevices()) {
      await inVolume("fallocate -l $(($(df -Pk /new | awk 'END { print $4 }') - 8192))K /new/filler");
      expect(await planned()).toEqual([expect.stringContaining('is probably too small')]);
      await inVolume('rm /new/filler');
    }
    // pg_dump leaves out whatever an extension owns.
    await sql(
      'sts/old',
      'create table hidden as select 1; create sequence ticket; alter extension plpgsql add table hidden; alter extension plpgsql add sequence ticket',
    );
    await expect(migrate()).rejects.toThrow(
      /lacks (?=.*table postgres.public.hidden)(?=.*sequence postgres.public.ticket)/,
    );
    await sql('sts/old', 'alter extension plpgsql drop table hidden; alter extension plpgsql drop sequence ticket');
    expect((await migrate()).warnings).toContainEqual(expect.stringContaining('public.stale changes'));
    expect(await sql('sts/new', state, name)).toBe(before);
  });

  it('goes back from a Redis that does not tell whether it saves, and keeps its writes', async () => {
    const { perdure, client } = await install('shell', redis('old', [], OLD));
    const cli = (workload: string, line: string) => client(workload, 'sh', '-c', `redis-cli "$@" ${line}`, 'sh');
    const command = ['sh', '-c', 'trap "exit 0" TERM; redis-server --dir /new --requirepass "$REDIS_PASSWORD" & wait'];
    const { keptVolumes } = await perdure(
      ['migrate', 'sts/old', '-f', '-', '--no-backup'],
      redis('new', [], { ...NEW, command, args: [] }),
    );
    await cli('sts/new', 'set later 1');
    const { kept } = await perdure(['volumes', 'use', keptVolumes[0]]);
    expect(await cli('sts/old', 'exists later')).toBe('0');
    await perdure(['volumes', 'use', kept]);
    expect(await cli('sts/new', 'exists later')).toBe('1');
  });

  it('rehearses a MariaDB that has an event, and refuses a new server that would end the shipping of its log', async () => {
    const flags = ['--event-scheduler=ON', '--log-bin=binlog', '--binlog-format=ROW', '--server-id=1'];
    const { kube, perdure, client } = await install('events', mariadb('old', flags, OLD));
    const sql = (workload: string, query: string) =>
      client(workload, 'mariadb', '-uroot', '-ppresent', '--skip-column-names', '-e', query);
    await sql(
      'sts/old',
      'create database if not exists shop; create table if not exists shop.beats (at datetime); ' +
        'create event if not exists shop.beat on schedule every 1 day starts now() + interval 1 hour do insert into shop.beats values (now())',
    );
    await kube.apply({
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'BackupSchedule',
      metadata: { name: 'old' },
      spec: {
        store: 's3://none',
        serviceAccountName: 'default',
        suspend: true,
        backup: { schedule: '0 2 * * *' },
        log: { schedule: '*/5 * * * *' },
      },
    });
    const words = ['migrate', 'sts/old', '-f', '-', `--backup-to=${join(store, 'events')}`];
    await expect(perdure(words, mariadb('new', ['--event-scheduler=ON'], NEW))).rejects.toThrow(
      /log_bin is off, so its schedule could no longer ship the log.*partial-backup/s,
    );
    await perdure(words, mariadb('new', flags, NEW));
    expect(await sql('sts/new', 'select event_name, status from information_schema.events')).toBe('beat\tENABLED');
  });

  it('names the remedy if it has no superuser', async () => {
    const env = [
      { name: 'PGDATA', value: '/old/data' },
      { name: 'POSTGRES_USER', value: 'app' },
    ];
    const { kube, perdure } = await install('unprivileged', postgres('old', { ...OLD, env }));
    const demotion = "update pg_authid set rolsuper = false where rolname = 'app'";
    await retry('it answers', () =>
      kube.ok(['exec', 'old-0', '--', 'psql', '-U', 'app', '-d', 'postgres', '-c', demotion]),
    );
    await expect(perdure(['migrate', 'sts/old', '-f', '-', '--dry-run'], postgres('new', NEW))).rejects.toThrow(
      /app is not a superuser.*#if-postgres-has-no-password/,
    );
  });

  it('undoes a move that would drop keys, and then rehearses and moves Redis', async () => {
    const { kube, perdure, client } = await install('keys', redis('old', ['--appendonly', 'yes', '--save', ''], OLD));
    const cli = (workload: string, line: string) => client(workload, 'sh', '-c', `redis-cli "$@" ${line}`, 'sh');
    await cli(
      'sts/old',
      `eval "for i = 1, 4000 do redis.call('set', i, string.rep('x', 1000), 'ex', 9000) end redis.call('hset', 'h', 1, 2)" 0`,
    );
    const tooSmall = redis('new', ['--maxmemory', '3mb', '--maxmemory-policy', 'allkeys-lru'], NEW);
    await expect(perdure(['migrate', 'sts/old', '-f', '-', '--no-backup'], tooSmall)).rejects.toThrow(/evicted keys/);
    expect(await cli('sts/old', 'dbsize')).toBe('4001');

    const schedule = {
      store: 's3://none',
      serviceAccountName: 'default',
      suspend: true,
      backup: { schedule: '0 2 * * *' },
    };
    await kube.apply({
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'BackupSchedule',
      metadata: { name: 'old' },
      spec: schedule,
    });
    const words = ['migrate', 'sts/old', '-f', '-', `--backup-to=${store}`];
    const backups = () => readdirSync(store).filter((name) => name.startsWith('old-'));
    await expect(perdure(words, tooSmall)).rejects.toThrow(/the rehearsal failed/);
    const [first] = backups();
    await expect(perdure(words, tooSmall)).rejects.toThrow(/the rehearsal failed.*--new-backup/);
    expect(backups()).toEqual([first]);
    const result = await perdure(words, redis('new', [], { ...NEW, kind: 'Deployment' }));
    expect(result.steps.map(({ name }) => name)).toEqual(['rehearse', 'backup', 'cut-over', 'check']);
    expect(backups().map((name) => join(store, name))).toEqual([join(store, first), result.backup]);
    expect(result.risks).toContain('appendonly changes from "yes" to "no"');
    expect(await cli('deploy/new', 'dbsize')).toBe('4001');
    expect((await kube.json(['get', 'backupschedule', 'old'])).spec.target).toEqual({ deployment: 'new' });
    await expect(perdure(['restore', result.backup, '--in-place'])).rejects.toThrow(/Undo the migration first/);
    await perdure(['volumes', 'release', result.keptVolumes[0]]);
    expect(await kube.ok(['get', 'pvc', '-o', 'name'])).toBe('persistentvolumeclaim/new\n');
  });
});
