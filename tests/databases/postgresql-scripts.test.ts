// PostgreSQL's scripts on one server, without a cluster.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmdirSync, utimesSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ENGINES } from '../../src/operations/accounts/engines.ts';
import { parseReport } from '../../src/operations/accounts/reports.ts';
import { runScripts } from '../../src/operations/accounts/script.ts';
import { inEachDatabase } from '../../src/operations/databases/postgresql/backup.ts';
import { TLS } from '../../src/operations/databases/postgresql/tls.ts';
import { ANALYZE_SQL, DEDUPLICATED_SQL } from '../../src/operations/databases/postgresql/upgrade/converter.ts';
import { logicalObjections, whyProgressIsLost } from '../../src/operations/databases/postgresql/upgrade/logical.ts';
import { objectsInTheWay, SKIPPED_SQL } from '../../src/operations/databases/postgresql/upgrade/rejected.ts';
import SERVER_SQL from '../../src/operations/databases/postgresql/upgrade/server.sql?raw';
import { PROVIDERS_SQL, REINDEX_SQL } from '../../src/operations/databases/postgresql/upgrade/sort-order.ts';
import { postgresql } from './values/postgresql.ts';
import { Server } from './values/server.ts';

const PATIENT = { timeout: 60_000 };
const { commands } = postgresql;
/** Debian's build, because that of conda-forge lacks ICU. */
const PROGRAM = '/usr/lib/postgresql/15/bin/postgres';

describe.skipIf(!existsSync(PROGRAM))('PostgreSQL', () => {
  let server: Server;
  const amcheck = () => String(server.run(commands.checks.find(({ name }) => name === 'amcheck').command));
  beforeAll(async () => {
    server = await Server.create({ ...postgresql, programs: () => [PROGRAM] });
    await server.initialize();
  });
  afterAll(() => server?.remove());

  it('reloads for a certificate only if that applies no staged setting', () => {
    const reload = () => TLS.reload({ exec: (_, command) => String(server.run(command)) });
    const file = `${server.data}/postgresql.auto.conf`;
    expect(reload()).toContain('true');
    utimesSync(file, new Date(), new Date(Date.now() + 60_000));
    onTestFinished(() => utimesSync(file, new Date(0), new Date(0)));
    expect(reload).toThrow('postgresql.auto.conf was edited');
  });

  describe('with an index on a function that calls another without its schema', () => {
    beforeEach(() => {
      server.ask(`create schema app; create schema "Util"; set search_path = app, "Util";
        create function "Util".folded(text) returns text immutable language sql as 'select lower($1)';
        create function key(text) returns text immutable language sql as 'select folded($1)';
        create table people as select 'Name ' || generate_series(1, 100) as name; create index on people (key(name))`);
      return () => server.ask('drop schema app, "Util" cascade');
    });

    it('counts and checks the table', () => {
      server.ask('create table app.plain as select 1 n; create index on app.plain (abs(n))');
      expect(server.count().filter(({ name }) => name.includes('.app.'))).toMatchObject([
        { count: 100, checksum: expect.any(String) },
        { count: 1 },
      ]);
      expect(amcheck()).toMatch(/^detail\t\d{3,} B-tree indexes and \d{3,} tables.*\n$/);
    });

    it('rebuilds and analyzes it in an upgrade', () => {
      server.ask('create collation app.own (provider = icu, locale = en); create table app.t (s text collate app.own)');
      const file = () => server.ask("select pg_relation_filenode('app.people_key_idx')");
      const before = file();
      server.run(inEachDatabase(REINDEX_SQL + ANALYZE_SQL));
      expect(file()).not.toBe(before);
      expect(server.ask("select count(*) from pg_stats where tablename = 'people_key_idx'")).toBe('1\n');
    });

    it('finds corruption in that index', () => {
      server.ask(`create or replace function "Util".folded(text) returns text immutable return upper($1)`);
      expect(amcheck).toThrow(/people_key_idx .* is corrupt: .*lacks matching index tuple/);
    });

    it('reports an error of the function as unchecked', () => {
      server.ask(`create or replace function "Util".folded(text) returns text immutable return current_setting('a.b')`);
      expect(amcheck()).toMatch(/^unchecked\tpostgres.app.people_key_idx .*"a.b"/m);
    });
  });

  /** Creates an index as a release that still deduplicated its type would have. */
  function deduplicating(type: string) {
    server.ask(`create table older as select '1'::${type} x; create index on older (x)`);
    onTestFinished(() => void server.ask('drop table older'));
    const path = `${server.data}/${server.ask("select pg_relation_filepath('older_x_idx')").trim()}`;
    writeFileSync(path, readFileSync(path).fill(1, 64, 65));
  }

  it('asks for a REINDEX of an index that a minor release has outdated, and does not call it corrupt', () => {
    deduplicating('numeric');
    expect(amcheck()).toMatch(/^unchecked\tpostgres.*older_x_idx .*REINDEX/m);
  });

  it('rebuilds such an index on char(n) for the new image', () => {
    deduplicating('char(3)');
    server.run(inEachDatabase(DEDUPLICATED_SQL));
    expect(amcheck()).toMatch(/^detail\t.*\n$/);
  });

  it('counts a table with a huge value without reading that value', () => {
    server.ask(`create table small as select 'a' t, '{"a": 1}'::jsonb j;
      create table files as select convert_to(repeat('0123456789', 1000000), 'UTF8') body;
      create table documents as select to_jsonb(repeat('0123456789', 1000000)) body`);
    onTestFinished(() => void server.ask('drop table small, files, documents'));
    // Reading either value would now fail.
    for (const toast of server
      .ask("select reltoastrelid::regclass from pg_class where relname in ('files', 'documents')")
      .trim()
      .split('\n'))
      server.ask(`update pg_class set relkind = 'r' where oid = '${toast}'::regclass; delete from ${toast};
        update pg_class set relkind = 't' where oid = '${toast}'::regclass`);
    expect(() => server.ask('select md5(body) from files')).toThrow('for toast value');
    const counted = (table: string) => server.count().find(({ name }) => name.endsWith(`.${table}`));
    expect(counted('small')).toMatchObject({ count: 1, checksum: expect.any(String) });
    for (const table of ['files', 'documents']) {
      expect(counted(table)).toMatchObject({ count: 1 });
      expect(counted(table).checksum).toBeUndefined();
    }
  });

  it('finds a damaged page that the server is told to read past', () => {
    server.ask('create table torn (n int); alter database postgres set zero_damaged_pages = on');
    onTestFinished(() => void server.ask('drop table torn; alter database postgres reset zero_damaged_pages'));
    writeFileSync(
      `${server.data}/${server.ask("select pg_relation_filepath('torn')").trim()}`,
      Buffer.alloc(8192, 'x'),
    );
    expect(server.count().find(({ name }) => name.endsWith('.torn')).unread).toBe(true);
    expect(amcheck).toThrow('is corrupt');
  });

  it('saves a data directory whose lost+found it may not read', async () => {
    mkdirSync(`${server.data}/lost+found`, { mode: 0 });
    onTestFinished(() => rmdirSync(`${server.data}/lost+found`));
    server.ask('create table kept as select 7 n');
    onTestFinished(() => void server.ask('drop table kept'));
    const copy = await Server.create({ ...postgresql, programs: () => [PROGRAM] });
    onTestFinished(() => copy.remove());
    copy.load(server.backUp());
    await copy.start();
    expect(copy.ask('table kept')).toBe('7\n');
  });

  it('finds the tables that pg_upgrade would empty', async () => {
    const seeded = await Server.create({ ...postgresql, programs: () => [PROGRAM] });
    onTestFinished(() => seeded.remove());
    seeded.run(['sh', '-c', postgresql.shell.initialize]);
    seeded.run(['postgres', '--single', '-D', seeded.data, 'postgres'], {}, 'create table early (s text)\n');
    await seeded.start();
    seeded.ask('create table late (s text)');
    expect(String(seeded.run(inEachDatabase(SKIPPED_SQL)))).toBe('postgres.public.early\n');
  });

  it('names the objects that pg_upgrade rejects', async () => {
    const primary = { text: async (command) => String(server.run(command)) };
    const named = async (to: string) => (await objectsInTheWay({ primary, to }))[0]?.why.match(/(?<=odd\.)\w\.\w+/g);
    expect(await objectsInTheWay({ primary, to: '17' })).toEqual([]);
    server.ask(`create schema odd; create domain odd.d as regproc[]; create type odd.pair as (d odd.d);
      create table odd.t (acl aclitem, fine regclass, nested odd.pair, system pg_am); create view odd.v as table odd.t;
      create table odd.p (n int); create table odd.c (n int generated always as (1) stored) inherits (odd.p)`);
    onTestFinished(() => void server.ask('drop schema odd cascade'));
    expect(await named('17')).toEqual(['c.n', 't.acl', 't.nested', 't.system']);
    expect(await named('15')).toEqual(['t.nested', 't.system']);
  });

  it('names a half-dropped database, and an extension that the new version lacks', async () => {
    const primary = { text: async (command) => String(server.run(command)) };
    const why = async (to: string) => (await objectsInTheWay({ primary, to }))[0].why;
    const rename = (from, to) => server.ask(`update pg_extension set extname = '${to}' where extname = '${from}'`);
    server.ask('create database half');
    server.ask("update pg_database set datconnlimit = -2 where datname = 'half'");
    rename('plpgsql', 'adminpack');
    onTestFinished(() => {
      rename('adminpack', 'plpgsql');
      server.ask('drop database half');
    });
    expect(await why('17')).toMatch(/database half.*extension adminpack/);
    expect(await why('16')).not.toContain('adminpack');
  });

  it('finds the logical slots that would fail an upgrade from version 17', async () => {
    const own = await Server.create({ ...postgresql, programs: () => [PROGRAM] });
    onTestFinished(() => own.remove());
    own.run(['sh', '-c', postgresql.shell.initialize]);
    writeFileSync(
      `${own.data}/postgresql.auto.conf`,
      'wal_level = logical\nmax_slot_wal_keep_size = 0\nwal_keep_size = 0\n',
    );
    await own.start();
    const state = () => JSON.parse(own.ask(SERVER_SQL));
    own.ask("select pg_create_logical_replication_slot('feed', 'pgoutput')");
    const idle = state();
    expect(logicalObjections(idle, '17')).toEqual([
      { why: expect.stringContaining('reading feed'), risk: 'unchecked-prerequisite' },
    ]);
    expect(logicalObjections({ ...idle, slots: [{ ...idle.slots[0], isActive: true }] }, '17')).toEqual([]);
    own.ask('select pg_switch_wal(); checkpoint; select pg_switch_wal(); checkpoint');
    expect(logicalObjections(state(), '17')).toEqual([{ why: expect.stringContaining('Drop feed') }]);
  });

  it('finds the positions that pg_upgrade loses', () => {
    const lost = (from: string) => whyProgressIsLost(JSON.parse(server.ask(SERVER_SQL)), from);
    expect(lost('16')).toBeUndefined();
    server.ask("create subscription orders connection '' publication p with (connect = false, slot_name = none)");
    onTestFinished(() => void server.ask('drop subscription orders'));
    expect([lost('16'), lost('17')]).toEqual([expect.stringContaining('of subscription orders,'), undefined]);
    server.ask("select pg_replication_origin_create('pgl')");
    onTestFinished(() => void server.ask("select pg_replication_origin_drop('pgl')"));
    expect(lost('17')).toContain('of replication origin pgl,');
  });

  it.for([
    ['2001-01-01', true],
    ['infinity', false],
  ])('tells whether a role that is valid until %s has expired', async ([date, isExpired]) => {
    server.ask(`create role app login password 'old' valid until '${date}'`);
    onTestFinished(() => void server.ask('drop role app'));
    const session = { exec: async (_, command, { input }) => String(server.run(command, {}, input)) };
    const peer = { pod: { status: { podIP: '127.0.0.1' } } };
    const request = { user: 'app', isAdmin: false, old: 'old', new: 'new' };
    const printed = await runScripts(session, peer, ENGINES.get('postgresql'), request, ['inspect']);
    expect(parseReport(printed)).toMatchObject({ isWritable: true, isExpired });
  });

  it('rebuilds every index that a new sort order has corrupted', () => {
    const providers = () => String(server.run(inEachDatabase(PROVIDERS_SQL)));
    const ask = (script: string) => server.ask(`\\c sorted\n${script}`);
    server.ask("create database sorted template template0 locale_provider icu icu_locale 'en' locale 'C'");
    onTestFinished(() => void server.ask('drop database sorted'));
    ask(`create type pair as (a text, b int); create table t (n int primary key, s text, j jsonb, p pair);
      insert into t select n, s, to_jsonb(s), (s, 0)::pair from generate_series(1, 300) n, cast(n as text) s`);
    expect(providers()).toBe('');
    ask(`create index on t (s); create index on t (j); create index on t (p); create index on t (n) where s < '5'`);
    expect(providers()).toBe('i\n');
    const key = "select pg_relation_filenode('t_pkey')";
    const before = ask(key);

    // This locale sorts digits as numbers.
    server.ask("update pg_database set daticulocale = 'en-u-kn' where datname = 'sorted'");
    expect(amcheck).toThrow('is corrupt');
    server.run(inEachDatabase(REINDEX_SQL));
    expect(amcheck()).toMatch(/^detail/);
    expect(ask("set enable_seqscan = off; select count(n) from t where s < '5'")).toBe('4\n');
    expect(ask(key)).toBe(before);
  });

  it.for([
    ['a stream', commands.save],
    ['files', commands.files.hold],
  ] as const)('releases the WAL of a stalled backup of %s before the volume is full', async ([name, command]) => {
    // The backup sees a volume with 1 MiB free.
    const bin = `${server.folder}/${name}`;
    mkdirSync(bin);
    const { env } = server.options;
    const stat = `#!/bin/sh\nif [ "$1" = -f ]; then echo '256 * 4096'; else PATH='${env.PATH}' exec stat "$@"; fi\n`;
    writeFileSync(`${bin}/stat`, stat, { mode: 0o755 });
    const backup = spawn(command[0], command.slice(1), {
      ...server.options,
      env: { ...env, PATH: `${bin}:${env.PATH}` },
    });
    let printed = '';
    backup.stderr.on('data', (chunk) => (printed += chunk));
    const ended = once(backup, 'exit');
    const finish = () => {
      backup.stdin.end();
      backup.stdout.resume();
      return ended;
    };
    onTestFinished(async () => void (await finish()));
    const slots = () => server.ask('select count(*) from pg_replication_slots').trim();
    await expect.poll(slots, PATIENT).toBe('1');
    const write = () => server.ask("select pg_logical_emit_message(true, '', ''); select pg_switch_wal()");
    await expect.poll(() => write() && slots(), { ...PATIENT, interval: 500 }).toBe('0');
    await expect.poll(() => printed, PATIENT).toContain('released its WAL');
  });
});
