import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { harmed, perdure } from '../rig/cli.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, psqlIn, restore } from '../rig/databases/commands.ts';
import { hasPostgres } from '../rig/databases/postgres.ts';
import { fromConda, imagesOf } from '../rig/images/releases.ts';
import { install } from '../rig/install.ts';

const redis = fromConda('redis-server=7.4.0', 'redis-server');
const EXCUSES = { writer: 'only the counts of an idle source must match exactly' };

const set = (name: string, container: object) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name, volumeMounts: [{ name: 'data', mountPath: '/data' }], ...container }] },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
  },
});

/** Each check of a restore fails when what it looks at is wrong. */
describe.skipIf(kubectl === undefined || !hasPostgres || redis === null)('the checks of a restore', () => {
  let home: string;
  let cluster: Cluster;
  const saved: Record<string, string> = {};
  const sql = (text: string) => psqlIn(cluster.kube, 'pg-0', text);
  const cli = (...words: string[]) => cluster.kube.ok(['exec', 'cache-0', '--', 'redis-cli', ...words]);
  const test = (path: string, ...args: string[]) => restore(cluster.kube, path, '--test', ...args);
  const sha256 = (bytes: Buffer) => createHash('sha256').update(bytes).digest('hex');

  /** A copy of a backup that is wrong, with checksums that are right: as if the source had sent it so. */
  function forged(name: string, { text = '', from = '', to = '' }): string {
    const path = mkdtempSync(join(home, 'forged-'));
    cpSync(saved[name]!, path, { recursive: true });
    const data = readFileSync(join(path, 'data'));
    const before = sha256(data);
    if (text !== '') data[data.indexOf(text)]! ^= 1;
    writeFileSync(join(path, 'data'), data);
    const description = readFileSync(join(path, 'backup.yaml'), 'utf8');
    writeFileSync(join(path, 'backup.yaml'), description.replaceAll(before, sha256(data)).replace(from, to));
    return path;
  }

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'perdure-checks-'));
    cluster = await startCluster({ images: imagesOf('checks', { 'redis:7.4.0': redis! }), isUndisturbed: true });
    const pg = set('pg', {
      image: 'postgres',
      env: Object.entries({ POSTGRES_PASSWORD: 'secret', PGDATA: '/data/pg' }).map(([name, value]) => ({
        name,
        value,
      })),
      readinessProbe: { exec: { command: ['pg_isready'] }, periodSeconds: 1, timeoutSeconds: 9 },
    });
    const cache = set('cache', {
      image: 'redis:7.4.0',
      args: '--dir /data --appendonly yes --repl-diskless-sync no'.split(' '),
      readinessProbe: { tcpSocket: { port: 6379 }, periodSeconds: 1 },
    });
    await install(cluster.kube, [pg, cache], EXCUSES);
    for (const name of ['pg', 'cache']) await cluster.kube.ok(['rollout', 'status', `sts/${name}`]);
    await sql(
      "create table t (id int primary key, note text); insert into t select generate_series(1, 1000), 'a-known-value'",
    );
    await sql("alter system set wal_keep_size = '256MB'");
    // An automatic ANALYZE is a transaction, after which the source would not count as idle.
    await sql('alter system set autovacuum = off; select pg_reload_conf()');
    await cli('-n', '3', 'MSET', 'a', 'a-known-value', 'b', '2', 'c1', '', 'c2', '', 'c3', '', 'c4', '');
    await cli('SET', 'session', '1', 'EX', '86400');
    for (const name of ['pg', 'cache'])
      saved[name] = (
        await backUp(cluster.kube, `sts/${name}`, join(home, 'store'), '--compress=none', '--value-checksums')
      ).path;
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  it.for([
    ['pg', { text: 'a-known-value' }, /check pg_verifybackup failed: .*checksum mismatch/],
    ['pg', { from: 'atLeast: 1000', to: 'atLeast: 1001' }, /postgres\.public\.t has 1000, expected at least 1001/],
    ['pg', { from: 'atLeast: 1000', to: 'atLeast: 999' }, /has 1000, expected exactly 999/],
    [
      'cache',
      { from: /(with an expiry\s+count: 1\s+atLeast:) \S+/, to: '$1 2' },
      /keys with an expiry has 1, expected/,
    ],
    ['pg', { from: /checksum: \S+/, to: 'checksum: other' }, /values differ from the source's in postgres\.public\.t/],
    ['cache', { text: 'a-known-value' }, /check redis-check-rdb failed/],
    ['cache', { from: 'name: db3', to: 'name: db4' }, /db4 \(keys without expiry\) is missing/],
  ] as const)('%s with %j', async ([name, fault, message]) => {
    const path = forged(name, fault);
    await expect(test(path)).rejects.toThrow(message);
    expect(readFileSync(join(path, 'backup.yaml'), 'utf8')).not.toContain('verifiedAt');
  });

  it('saves unlogged tables and sequences, and restores no backup without their data unasked', async () => {
    const store = join(home, 'unlogged');
    await sql('create schema "a b"; create table "a b".bulk as select 1');
    await backUp(cluster.kube, 'sts/pg', store);
    await sql('alter table "a b".bulk set unlogged; create unlogged sequence "a b".numbers');
    await backUp(cluster.kube, 'sts/pg', store, '--log');
    await expect(restore(cluster.kube, join(store, 'pg'), '--in-place', '--dry-run')).rejects.toThrow(
      /the log does not have the data of unlogged.*--accept volatile-data/,
    );
    const replayed = await harmed(restore(cluster.kube.in('replayed'), join(store, 'pg')));
    expect(replayed.warnings.join()).toMatch(/the log does not have the data of unlogged/);
    await cluster.kube.ok(['delete', 'namespace', 'replayed', '--wait=false']);

    const whole = await backUp(cluster.kube, 'sts/pg', store);
    expect(await test(whole.path, '--query', 'select count(*) = 1 from "a b".bulk')).toMatchObject({ verified: true });
    await backUp(cluster.kube, 'sts/pg', store, '--log');
    await expect(restore(cluster.kube.in('copy'), join(store, 'pg'))).rejects.toThrow('--accept volatile-data');

    await sql(`create unlogged table "a b".large as select repeat('a', 5000000)`);
    const { path, warnings } = await harmed(backUp(cluster.kube, 'sts/pg', store));
    for (const name of ['table postgres."a b".bulk', 'sequence postgres."a b".numbers'])
      expect(warnings.join()).toContain(`unlogged ${name}`);
    await expect(restore(cluster.kube.in('copy'), path)).rejects.toThrow('--accept volatile-data');
    expect(await harmed(test(path))).toMatchObject({ verified: false, text: expect.stringMatching(/^only a part/) });
    expect(readFileSync(join(path, 'backup.yaml'), 'utf8')).not.toContain('verifiedAt');
    await sql('drop schema "a b" cascade');
  });

  it('names unlogged tables from the log, and does not verify a database that it cannot enter', async () => {
    const store = join(home, 'closed');
    await backUp(cluster.kube, 'sts/pg', store);
    await sql('create unlogged table u as select 1');
    await sql('create database closed allow_connections false');
    await backUp(cluster.kube, 'sts/pg', store, '--log');
    await sql('drop database closed');
    await sql('drop table u');
    expect(await harmed(test(join(store, 'pg')))).toMatchObject({
      verified: false,
      notRestored: [{ name: 'unlogged table postgres.public.u' }],
    });
  });

  it('reports a piece that is missing from the archived log', async () => {
    const store = join(home, 'gap');
    const save = (...more: string[]) => backUp(cluster.kube, 'sts/pg', store, ...more);
    const [, first, second] = [await save(), await save('--log'), await save('--log'), await save('--log')];
    rmSync(second.path, { recursive: true });
    await expect(save('--log')).rejects.toThrow('has a gap');
    const { backups } = JSON.parse(await perdure('backup', 'list', store, '-o', 'json'));
    expect(backups).toMatchObject([{ logUntil: first.status.holdsUntil, logBrokenAt: expect.any(String) }]);
  });

  it('recovers a database, with its last commit and a marker file, to a time just before it was dropped', async () => {
    const store = join(home, 'dropped');
    await sql('create database doomed');
    await cluster.kube.ok(['exec', 'pg-0', '--', 'touch', '/data/.seeded']);
    const { status } = await backUp(cluster.kube, 'sts/pg', store);
    const psql = ['exec', 'pg-0', '--', 'psql', '-XAtq', '-U', 'postgres', 'doomed', '-c'];
    await expect.poll(Date.now, { timeout: 60_000 }).toBeGreaterThan(Date.parse(status.endedAt));
    const at = (await cluster.kube.ok([...psql, 'create table last as select 1', '-c', 'select now()'])).trim();
    await sql('drop database doomed');
    await backUp(cluster.kube, 'sts/pg', store, '--log');
    const query = "select true from last, pg_stat_file('/data/.seeded')";
    expect(await test(join(store, 'pg'), '--at', at, '--database', 'doomed', '--query', query)).toMatchObject({
      verified: false,
      onlyBaseVerified: true,
    });
  });

  it('keeps the last backup from before a table became unreadable', async () => {
    const store = join(home, 'unreadable');
    await sql('create table damaged (n int)');
    await backUp(cluster.kube, 'sts/pg', store);
    const file = `/data/pg/${(await sql("select pg_relation_filepath('damaged')")).trim()}`;
    await cluster.kube.ok(['exec', 'pg-0', '--', 'sh', '-c', `yes | head -c 8192 >>${file}`]);
    const { warnings, retention } = await harmed(backUp(cluster.kube, 'sts/pg', store, '--keep', '1'));
    await sql('drop table damaged');
    expect(warnings.join()).toContain('could not read postgres.public.damaged');
    expect(retention.backups).toMatchObject([{ reason: 'Changed' }]);
  });

  it("fails if a table's file was cut short", async () => {
    await sql('create table cut (n int primary key); insert into cut select generate_series(1, 1000)');
    await sql('vacuum cut');
    await sql('checkpoint');
    const file = `/data/pg/${(await sql("select pg_relation_filepath('cut')")).trim()}`;
    await cluster.kube.ok(['exec', 'pg-0', '--', 'truncate', '-s', '24576', file]);
    const { path } = await backUp(cluster.kube, 'sts/pg', join(home, 'cut'));
    await sql('drop table cut');
    await expect(test(path)).rejects.toThrow(/check amcheck failed: .*(its index 1000|could not read block)/);
  });

  it('fails if the restored Redis evicts keys', async () => {
    const args = '--dir /data --maxmemory 2mb --maxmemory-policy volatile-lru --repl-diskless-sync no'.split(' ');
    const readinessProbe = { tcpSocket: { port: 6379 }, periodSeconds: 1 };
    await install(cluster.kube, [set('small', { image: 'redis:7.4.0', args, readinessProbe })], EXCUSES);
    await cluster.kube.ok(['rollout', 'status', 'sts/small']);
    const input = `CONFIG SET maxmemory 0\nEVAL "for n = 1, 3000 do redis.call('setex', n, 9000, ('x'):rep(1000)) end" 0\n`;
    await cluster.kube.ok(['exec', '-i', 'small-0', '--', 'redis-cli'], { input });
    const { path } = await backUp(cluster.kube, 'sts/small', join(home, 'small'));
    await expect(test(path)).rejects.toThrow(/check contents failed: .*expected at least 3000/);
    await expect(restore(cluster.kube, path, '--in-place')).rejects.toThrow(/would not survive.*maxmemory 2mb/);
    await cluster.kube.ok(['exec', 'small-0', '--', 'redis-cli', 'CONFIG', 'SET', 'requirepass', 'unknown']);
    await expect(restore(cluster.kube, path, '--in-place')).rejects.toThrow(/small-0 does not answer.*volatile-data/);
  });

  it("runs the user's queries", async () => {
    const queries = (...all: string[]) => all.flatMap((query) => ['--query', query]);
    await expect(
      test(saved.pg!, ...queries('select count(*) = 1000 from t', 'select count(*) = 7 from t', 'table nope')),
    ).rejects.toThrow(
      /perdure: check query failed: select count\(\*\) = 7 from t returned f\ncheck query failed: .*"nope" does not exist/,
    );
    await expect(test(saved.cache!, '--database', '3', ...queries('EXISTS a', 'EXISTS c', 'NOPE'))).rejects.toThrow(
      /perdure: check query failed: EXISTS c returned 0\ncheck query failed: \(error\)/,
    );
  });

  it('finds an index that lacks entries', async () => {
    await sql(`update pg_index set indisready = false where indexrelid = 't_pkey'::regclass; insert into t values (0);
      update pg_index set indisready = true where indexrelid = 't_pkey'::regclass`);
    const { path } = await backUp(cluster.kube, 'sts/pg', join(home, 'store'), '--compress=none');
    await expect(test(path)).rejects.toThrow(/check amcheck failed: .*lacks matching index tuple/);
  });

  it('takes no snapshot that Redis began before the backup', async () => {
    await cli('CONFIG', 'SET', 'rdb-key-save-delay', '3000000');
    const earlier = cli('--rdb', '/tmp/earlier.rdb');
    await expect.poll(() => cli('INFO', 'persistence'), { timeout: 60_000 }).toContain('rdb_bgsave_in_progress:1');
    await cli('CONFIG', 'SET', 'rdb-key-save-delay', '0');
    await cli('SET', 'late', 'written-last');
    const { path } = await backUp(cluster.kube, 'sts/cache', join(home, 'store'), '--compress=none');
    await earlier;
    expect(readFileSync(join(path, 'data')).includes('written-last')).toBe(true);
  });
});
