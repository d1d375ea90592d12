import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, psqlIn, restore, type Saved } from '../rig/databases/commands.ts';
import { hasPostgres } from '../rig/databases/postgres.ts';
import { install } from '../rig/install.ts';
import type { Kube } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { S3, s3Lacks } from '../rig/servers/s3.ts';
import { recordIfPassed } from '../rig/trials/result.ts';
import { until } from '../rig/waiting.ts';

const KEY = 'AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR48UAWX40Q2P2LM0';
/** Tells Bitnami's image that its init scripts have run. */
const MARKER = '/data/.user_scripts_initialized';
const EXCUSES = { restricted: 'the server is started as root, as by the official image' };

/** As many run it: started as root, set up on the command line, with an archive. Its segments are small, so pieces span several. */
const DB = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
        - name: db
          image: postgres
          args: [-c, wal_keep_size=24MB, -c, track_commit_timestamp=on, -c, max_prepared_transactions=5, -c, archive_mode=on, -c, archive_command=true]
          env:
            - {name: POSTGRES_PASSWORD, value: secret}
            - {name: POSTGRES_INITDB_ARGS, value: --wal-segsize=1}
            - {name: PGDATA, value: /data/pgdata}
          readinessProbe: {exec: {command: [pg_isready]}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`;

describe.skipIf(kubectl === undefined || !hasPostgres)('PostgreSQL with its log', () => {
  recordIfPassed({
    profile: 'postgresql',
    folder: 'postgresql',
    versions: hasPostgres ? readdirSync('/usr/lib/postgresql').slice(-1) : [],
    tested: ['facts', 'backup', 'pitr'],
  });
  let home: string;
  let store: string;
  let cluster: Cluster;
  let kube: Kube;
  let s3: S3 | undefined;
  let base: Saved;
  const pieces: Saved[] = [];

  const within = (namespace: string): Kube => cluster.kube.in(namespace);
  const sql = (text: string, where = kube): Promise<string> => psqlIn(where, 'db-0', text);
  /** Each in a transaction of its own. */
  const write = (count: number): Promise<string> =>
    sql("insert into ledger (pad) values (repeat('x', 20000));".repeat(count));
  const rows = (where: Kube): Promise<string> => sql('select count(*), max(n) from ledger', where);
  const committed = async (n: number): Promise<string> =>
    JSON.parse(
      await sql(
        `set timezone = 'Asia/Kolkata'; select to_json(pg_xact_commit_timestamp(xmin)) from ledger where n = ${n}`,
      ),
    );
  const saveLog = (): Promise<Saved> => backUp(kube, 'sts/db', store, '--log');
  const save = async (...args: readonly string[]): Promise<Saved> => {
    const saved = await backUp(kube, 'sts/db', ...args);
    await until('the second is over in which it ended', () => Date.now() > Date.parse(saved.status.endedAt));
    return saved;
  };

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'perdure-log-'));
    store = join(home, 'store');
    cluster = await startCluster();
    ({ kube } = cluster);
    await kube.ok(['apply', '-f', join(root, 'charts/perdure-operator/definitions')]);
    await install(kube.in('default'), [parse(DB)], EXCUSES);
    await kube.ok(['rollout', 'status', 'sts/db']);
    await kube.ok(['exec', 'db-0', '--', 'touch', MARKER]);
    await sql(`create table ledger (n serial, pad text); alter table ledger alter pad set storage external;
      create subscription orders connection 'host=/nowhere' publication orders with (connect = false); alter subscription orders enable`);
  });
  afterAll(async () => {
    s3?.stop();
    await cluster?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  it('saves the log only after a backup', async () => {
    await expect(saveLog()).rejects.toThrow('has no base backup of this set');
    await kube.ok(['exec', 'db-0', '--', 'ln', '-s', MARKER, '/data/pgdata/base/1/99999']);
    await expect(save(store)).rejects.toThrow('is a symbolic link');
    await kube.ok(['exec', 'db-0', '--', 'rm', '/data/pgdata/base/1/99999']);
    await write(10);
    base = await save(store);
    // The backup has no directory for this tablespace, so each replay must create it.
    const create = 'mkdir -p "$0"; chown --reference="$PGDATA" "$0"';
    await kube.ok(['exec', 'db-0', '--', 'sh', '-ec', create, '/data/more/cold one']);
    await sql("create tablespace cold location '/data/more/cold one'; create table frozen tablespace cold as select 7");
    for (const count of [100, 100, 1]) {
      await write(count);
      pieces.push(await saveLog());
    }
    await write(9);
    expect([base, ...pieces].flatMap(({ warnings }) => warnings)).toEqual([]);
    expect(await kube.ok(['get', 'backups'])).toContain(pieces[2]!.status.holdsUntil);
    expect(await sql('select count(*) from pg_replication_slots')).toBe('0');
  });

  it('restores exactly the rows that were committed by a moment', async () => {
    const restored = await restore(within('moment'), `${store}/db`, '--at', await committed(157));
    expect(await rows(within('moment'))).toBe('157|157');
    expect(await sql('table frozen', within('moment'))).toBe('7');
    expect(restored).toMatchObject({
      rpoSeconds: 0,
      rpoFrom: 'time',
      logPieces: 2,
      verified: false,
      onlyBaseVerified: true,
    });
  });

  it('restores the file that keeps init scripts from running again', async () => {
    await within('moment').ok(['exec', 'db-0', '--', 'test', '-f', MARKER]);
    expect(base.status).toMatchObject({
      inventory: { saved: expect.arrayContaining([expect.stringContaining('volume data')]) },
    });
  });

  it('restores all that the store has, and leaves archive, publisher and log of the source alone', async () => {
    const all = within('all');
    const { holdsUntil, warnings, verified, evidence } = await restore(all, `${store}/db`);
    expect([verified, evidence]).toEqual([true, 'values']);
    expect(await rows(all)).toBe('211|211');
    expect(Date.parse(holdsUntil)).toBeGreaterThanOrEqual(Date.parse(pieces[2]!.status.holdsUntil));
    expect(Date.parse(holdsUntil)).toBeLessThan(Date.parse(await committed(212)));
    const reaches = "select current_setting('archive_mode'), subenabled from pg_subscription";
    expect([await sql(reaches), await sql(reaches, all)]).toEqual(['on|t', 'off|f']);
    expect(await sql('show cron.launch_active_jobs', all)).toBe('0');
    await expect(restore(kube, `${store}/db`, '--in-place', '--dry-run')).rejects.toThrow(
      '--accept replication-progress',
    );
    expect(warnings.join()).toMatch(/archive_mode is off.*subscription orders is disabled/);
    await expect(backUp(all, 'sts/db', store, '--log')).rejects.toThrow('has no base backup of this set');
  });

  it('restores a backup that is named as it was', async () => {
    const { holdsUntil } = await restore(within('named'), base.path);
    expect(await rows(within('named'))).toBe('10|10');
    expect(Date.parse(holdsUntil)).toBeLessThan(Date.parse(await committed(11)));
    await kube.ok(['delete', 'namespace', 'moment', 'all', 'named', '--wait=false']);
  });

  it('refuses a moment after the log, and a log with a piece missing, and names the last moment there is', async () => {
    const [first] = pieces.map(({ status }) => status.holdsUntil);
    await expect(restore(within('no'), `${store}/db`, '--at', '2100-01-01T00:00:00Z')).rejects.toThrow('ends at');
    renameSync(pieces[1]!.path, join(home, 'lost'));
    await expect(restore(kube, `${store}/db`, '--test')).rejects.toThrow(new RegExp(`has a gap .* --at ${first}`));
    expect(await kube.ok(['get', 'namespaces', '-o', 'name'])).not.toMatch(/\/no\n|restore-test/);
    expect(await restore(kube, base.path, '--test', '--at', first!)).toMatchObject({ logPieces: 1 });
    const phases = await kube.ok(['get', 'restores', '--sort-by=.status.startedAt', '-o', 'jsonpath={..phase}']);
    expect(phases).toBe('Failed Succeeded');
    renameSync(join(home, 'lost'), pieces[1]!.path);
  });

  it('fails, and leaves no data behind, where the log was damaged before it was saved', async () => {
    const [data, description] = [join(pieces[1]!.path, 'data'), join(pieces[1]!.path, 'backup.yaml')];
    const log = gunzipSync(readFileSync(data));
    // Within a row, past the page that the piece before has too.
    log[log.indexOf('x'.repeat(100), 20_000)] = 0;
    writeFileSync(data, gzipSync(log));
    const sum = createHash('sha256').update(readFileSync(data)).digest('hex');
    const forged = readFileSync(description, 'utf8')
      .replace(/sha256: .*/, `sha256: ${sum}`)
      .replace(/^ {2}bytes: .*/m, `  bytes: ${readFileSync(data).length}`);
    writeFileSync(description, forged);
    for (const [at, says] of [
      [[], 'could only be replayed to'],
      [['--at', await committed(200)], '--accept other-data'],
      [['--at', await committed(200), '--accept', 'other-data'], 'recovery ended before configured recovery target'],
    ] as const) {
      await expect(restore(within('damaged'), `${store}/db`, ...at)).rejects.toThrow(says);
      await until(
        'nothing is left',
        async () => (await within('damaged').ok(['get', 'sts,pods,pvc', '-o', 'name'])) === '',
      );
    }
    const own = join(base.path, 'backup.yaml');
    expect(readFileSync(own, 'utf8')).toContain('logTestFailedAt');
    writeFileSync(own, readFileSync(own, 'utf8').replace(/ *logTestFailedAt.*\n/, ''));
  });

  it('warns before the server drops log, fails once it has, and goes on from the next backup', async () => {
    const fill = (segments: number) =>
      sql(`${'select txid_current(); select pg_switch_wal();'.repeat(segments)} checkpoint`);
    await fill(15);
    expect((await saveLog()).warnings.join()).toContain('raise wal_keep_size');
    const segment = await sql('select pg_walfile_name(pg_current_wal_lsn())');
    await write(1);
    await until(
      'it is dropped',
      async () => (await fill(30)) && !(await sql('select pg_ls_waldir()')).includes(segment),
    );
    await expect(saveLog()).rejects.toThrow('there is a gap');
    await save(store);
    await saveLog();
    await expect(restore(within('no'), `${store}/db`, '--at', await committed(221))).rejects.toThrow('has a gap');
  });

  it('keeps the log of the backups that stay, and ships the rest for a time between two of them', async () => {
    await write(4);
    expect((await save(store, '--keep', '2')).deletedLogPieces).toBe(5);
    await restore(within('between'), `${store}/db`, '--at', await committed(223));
    expect(await rows(within('between'))).toBe('223|223');
  });

  it('does the same in S3, encrypted', async ({ skip }) => {
    skip(s3Lacks !== null, `S3 ${s3Lacks}`);
    s3 = await S3.start();
    Object.assign(process.env, s3.env);
    const [bucket, key] = [`s3://${s3.bucket}/shop`, join(home, 'key')];
    writeFileSync(key, KEY);
    await save(bucket, '--key-file', key);
    await write(10);
    await expect(backUp(kube, 'sts/db', bucket, '--log')).rejects.toThrow('is encrypted');
    await backUp(kube, 'sts/db', bucket, '--log', '--key-file', key);
    await restore(within('s3'), `${bucket}/db`, '--key-file', key, '--at', await committed(230));
    expect(await rows(within('s3'))).toBe('230|230');
  });

  it('restores examples/postgres with replicas that follow the restored primary', async () => {
    const example = parseAllDocuments(readFileSync(join(root, 'examples/postgres/postgres.yaml'), 'utf8'), {
      version: '1.1',
    });
    await install(
      kube.in('default'),
      example.map((each) => each.toJS()),
      EXCUSES,
    );
    await kube.ok(['rollout', 'status', 'sts/postgres']);
    await backUp(kube, 'sts/postgres', store);
    await psqlIn(kube, 'postgres-0', 'create table later as select 7 n');
    await backUp(kube, 'sts/postgres', store, '--log');
    const copy = within('copy');
    // The backup has no Secrets, so both passwords are new.
    await restore(copy, `${store}/postgres`);
    const [own, original] = await Promise.all([copy, kube].map((each) => each.json(['get', 'secret', 'postgres'])));
    for (const key of ['password', 'replication-password']) expect(own.data[key]).not.toBe(original.data[key]);
    await copy.ok(['rollout', 'status', 'sts/postgres']);
    await psqlIn(copy, 'postgres-0', 'insert into later values (8)');
    await until('the last replica has both', async () => (await psqlIn(copy, 'postgres-2', 'table later')) === '7\n8');
    expect(await psqlIn(kube, 'postgres-0', 'table later; select count(*) from pg_stat_replication')).toBe('7\n2');
  });

  it('follows a failover to a replica that lacked what the store has already', async () => {
    await kube.ok(['delete', 'namespace', 'copy', '--wait=false']);
    const lagging = (text: string): Promise<string> => psqlIn(kube, 'postgres-2', text);
    await lagging("alter system set primary_conninfo = ''; select pg_reload_conf()");
    await until('it follows no more', async () => (await lagging('select pid from pg_stat_wal_receiver')) === '');
    await psqlIn(kube, 'postgres-0', 'insert into later select generate_series(100, 2000)');
    const before = await backUp(kube, 'sts/postgres', store, '--log');
    await kube.ok(['cordon', '-l', 'kubernetes.io/hostname']);
    await kube.ok(['delete', 'pod', 'postgres-0']);
    await lagging('select pg_promote(); set synchronous_commit = local; insert into later values (9)');
    await backUp(kube, 'sts/postgres', store, '--log');
    await kube.ok(['delete', 'sts', 'postgres']);
    await kube.ok(['uncordon', '-l', 'kubernetes.io/hostname']);
    for (const [namespace, at, found] of [
      ['after', [], '2|9'],
      ['before', ['--at', before.status.holdsUntil], '1902|2000'],
    ] as const) {
      await restore(within(namespace), `${store}/postgres`, ...at);
      expect(await psqlIn(within(namespace), 'postgres-0', 'select count(*), max(n) from later')).toBe(found);
      await kube.ok(['delete', 'namespace', namespace, '--wait=false']);
    }
  });
});
