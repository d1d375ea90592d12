// The limits on what Perdure's scripts ask of a server, on real servers of this host.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { physicalBackup } from '../../src/operations/databases/mysql/backup/index.ts';
import { loginTo } from '../../src/operations/databases/mysql/client.ts';
import { inEachDatabase } from '../../src/operations/databases/postgresql/backup.ts';
import { psql } from '../../src/operations/databases/postgresql/login.ts';
import { redisMigration } from '../../src/operations/databases/redis/migration/index.ts';
import { shell } from '../../src/operations/databases/shell/script.ts';
import { has } from '../rig/process.ts';
import { mariadb, mysql } from './values/mysql.ts';
import { postgresql } from './values/postgresql.ts';
import { redis } from './values/redis.ts';
import { Server } from './values/server.ts';

const withFree = (command: readonly string[], mebibytes: number) =>
  command.map((word) => word.replace('room=$(free_memory)', `room=${mebibytes * 2 ** 20}`));

describe.skipIf(postgresql.programs().includes(null))('PostgreSQL', () => {
  const { commands } = postgresql;
  let server: Server;
  beforeAll(async () => {
    server = await Server.create(postgresql);
    await server.initialize();
  });
  afterAll(() => server?.remove());

  it('skips a database that is dropped before its turn, and fails on any other error', () => {
    server.ask('create database a; create database b; create database c');
    const script = `select 'drop database b' where current_database() = 'a' \\gexec\nselect current_database()`;
    expect(String(server.run(inEachDatabase(script)))).toBe('a\nc\npostgres\ntemplate1\n');
    expect(() => server.run(inEachDatabase("select 1 / (current_database() <> 'a')::int"))).toThrow('division by zero');
  });

  // Without a shared limit, 300 locked tables would take longer than this test may.
  it('counts and checks the other tables while many are locked', async () => {
    server.ask(`create table free as select 1 n; create table events (id int) partition by hash (id);
      select format('create table e%s partition of events for values with (modulus 300, remainder %1$s)', generate_series(0, 299)) \\gexec`);
    const migration = spawn('psql', ['-XAtq'], server.options);
    onTestFinished(() => void migration.kill());
    migration.stdin.write('begin; alter table events add x int; select 1;\n');
    await once(migration.stdout, 'data');
    const counted = server.count();
    expect(counted.filter(({ unread }) => unread)).toHaveLength(300);
    expect(counted.find(({ name }) => name.endsWith('.free'))).toMatchObject({ count: 1 });
    const checked = String(server.run(commands.checks.find(({ name }) => name === 'amcheck').command));
    expect(checked.match(/^unchecked.*lock timeout/gm)).toHaveLength(300);
  });

  it('has one limit on its waits in all databases', async () => {
    const source = await Server.create(postgresql);
    onTestFinished(() => source.remove());
    await source.initialize();
    source.ask('alter system set max_prepared_transactions = 3');
    await source.stop();
    await source.start();
    for (const name of ['a', 'b', 'c'])
      source.ask(
        `create database ${name};\n\\c ${name}\ncreate table t (); begin; lock t; prepare transaction '${name}'`,
      );
    const showingLimits = commands.count.map((word) => word.replace('count_database() {', '$& echo "limit $lock_ms";'));
    const printed = String(source.run(showingLimits));
    expect(printed.match(/(?<=^limit )\d+/gm).slice(0, 4)).toEqual(['5000', '2500', '1250', '625']);
    expect(printed.match(/unread$/gm)).toHaveLength(3);
  });

  it('saves unlogged rows of up to 4 MiB, unless they refer to logged ones', async () => {
    const source = await Server.create(postgresql);
    const copy = await Server.create(postgresql);
    onTestFinished(async () => void (await Promise.all([source.remove(), copy.remove()])));
    await source.initialize();
    const enter = '\\c "a b"\n';
    source.ask(`create database "a b";\n${enter}create table kept (id int primary key); insert into kept values (1);
      create unlogged table "s t" (id serial primary key, gone int, v text, f float8, twice int generated always as (2 * id) stored);
      alter table "s t" drop gone; create unlogged table child (id int references "s t"); create unlogged table empty ();
      insert into "s t" (v, f) values ('\\.', 0.1::float8 + 0.2), (E'ü\\n\\\\.\\tx', null); insert into child values (2);
      create unlogged table changed as select 1`);
    const saved = source.run(commands.volatile.save);
    source.ask(`${enter}alter table changed set logged`);
    const backup = source.backUp();
    copy.load(backup);
    copy.run(commands.volatile.load, { locations: backup.locations.replaceAll('@', copy.folder) }, saved);
    await copy.start();
    const print = `${enter}insert into "s t" default values; table "s t"; table child; table changed`;
    expect(copy.ask(print)).toBe(source.ask(print));

    for (const change of [
      'insert into child values (1); alter table child add k int references kept',
      `alter table child drop k; update "s t" set v = repeat('a', 5000000)`,
    ]) {
      source.ask(enter + change);
      expect(() => source.run(commands.volatile.save)).toThrow('larger than 4 MiB, or refers to a logged table');
    }
  });

  it('gives up on the lock of a prepared transaction, in the source and in its restored copy', async () => {
    const source = await Server.create(postgresql);
    const copy = await Server.create(postgresql);
    onTestFinished(async () => void (await Promise.all([source.remove(), copy.remove()])));
    await source.initialize();
    source.ask('alter system set max_prepared_transactions = 1');
    await source.stop();
    await source.start();
    source.ask("create table held (n int); begin; lock held; prepare transaction 'p'");
    expect(() => source.run(psql('select count(*) from held'))).toThrow('lock timeout');
    copy.load(source.backUp());
    await copy.start();
    expect(copy.count().filter(({ unread }) => unread)).toMatchObject([{ name: 'postgres.public.held' }]);
    expect(() => copy.run(commands.query, { query: 'table held' })).toThrow('lock timeout');
  });

  it('replays a log that needs a limit which was raised after the backup', async () => {
    const source = await Server.create(postgresql);
    const copy = await Server.create(postgresql);
    onTestFinished(async () => void (await Promise.all([source.remove(), copy.remove()])));
    await source.initialize();
    source.ask("create table t (n int); alter system set wal_keep_size = '1GB'; select pg_reload_conf()");
    const backup = source.backUp();
    source.ask('alter system set max_prepared_transactions = 10');
    await source.stop();
    await source.start();
    source.ask("begin; insert into t values (1); prepare transaction 'a'; commit prepared 'a'");
    source.ask("begin; insert into t values (2); prepare transaction 'b'; create table later (); select now()");
    const at = source.ask("select now() at time zone 'UTC'").trim();
    source.ask('create table last (); select pg_switch_wal()');
    const locations = backup.locations.replaceAll('@', copy.folder);
    copy.run(commands.load, { locations }, backup.data);
    copy.run(['sh', '-c', `cp ${source.data}/pg_wal/0???????????????????????  "$DATA/pg_wal"`]);
    copy.run(commands.recover, { locations, term: '1', at: `${at.replace(' ', 'T')}Z` });
    await copy.start();
    expect(copy.ask("commit prepared 'b'; select sum(n) from t").trim()).toBe('3');
  });
});

describe.skipIf(mariadb.programs().includes(null))('MariaDB', () => {
  let server: Server;
  beforeAll(async () => {
    server = await Server.create(mariadb);
    await server.initialize();
    server.ask('CREATE DATABASE s; CREATE TABLE s.t (id INT PRIMARY KEY, body LONGBLOB)');
  });
  afterAll(() => server?.remove());

  it('gives up on the lock of a prepared transaction in any script', () => {
    server.ask("XA START 'p'; INSERT INTO s.t VALUES (0, ''); XA END 'p'; XA PREPARE 'p'");
    onTestFinished(() => void server.ask("XA ROLLBACK 'p'"));
    const run = (query: string) => server.run(shell([...loginTo('mariadb'), 'sql -e "$1"'], query));
    expect(String(run('SELECT @@lock_wait_timeout, @@innodb_lock_wait_timeout'))).toBe('10\t10\n');
    expect(() => run('DELETE FROM s.t')).toThrow('Lock wait timeout');
  });

  it('dumps a value only if the container has the memory for it', () => {
    server.ask('SET GLOBAL max_allowed_packet = 16777216');
    server.ask("INSERT INTO s.t VALUES (1, 'a'), (2, REPEAT('a', 10000000))");
    expect(server.run(withFree(mariadb.commands.save, 40)).length).toBeGreaterThan(1e7);
    expect(() => server.run(withFree(mariadb.commands.save, 30))).toThrow('a value is larger than 8 MiB');
  });

  it('computes a checksum only if the values must fit into the container', () => {
    server.ask(
      "CREATE TABLE s.large (v LONGTEXT) SELECT REPEAT('a', 10000000) v; CREATE TABLE s.small (v LONGTEXT) SELECT 'a' v",
    );
    const summed = (mebibytes: number) =>
      String(server.run(withFree(mariadb.commands.count, mebibytes), { checksums: 'true' })).match(
        /^s.(large|small)(?=.*exact\t\d)/gm,
      );
    expect(summed(1000).sort()).toEqual(['s.large', 's.small']);
    expect(summed(30)).toEqual(['s.small']);
  });

  async function lock(statement: string): Promise<void> {
    const client = spawn('sh', ['-c', `exec ${mariadb.shell.client} --unbuffered`], server.options);
    onTestFinished(() => void client.kill());
    client.stdin.write(`${statement}; SELECT 1;\n`);
    await once(client.stdout, 'data');
  }

  it('ends the dump program if it waits for a lock', async () => {
    await lock('LOCK TABLES mysql.db WRITE');
    expect(() => server.run(mariadb.commands.save)).toThrow('it had waited 10 seconds for a lock');
  });

  it.runIf(has('mariadb-backup'))('ends mariadb-backup if it waits for a lock', async () => {
    await lock('BACKUP STAGE START');
    expect(() => server.run(physicalBackup('mariadb').save)).toThrow('it had waited 3 seconds for a lock');
  });
});

it.skipIf(mysql.programs().includes(null))('expands a JSON document of MySQL only if it fits', async () => {
  const server = await Server.create(mysql);
  onTestFinished(() => server.remove());
  await server.initialize();
  server.ask(
    "CREATE DATABASE s; CREATE TABLE s.t (j JSON); INSERT INTO s.t VALUES (NULL), (JSON_ARRAY(REPEAT('a', 3000000)))",
  );
  for (const command of [mysql.commands.survey, mysql.commands.save]) {
    server.run(withFree(command, 60));
    expect(() => server.run(withFree(command, 30))).toThrow('too little memory');
  }
});

describe.skipIf(redis.programs().includes(null))('Redis', () => {
  const fill = (count: number, call: string) => `EVAL "for i = 1, ${count} do redis.call(${call}) end" 0\n`;
  let server: Server;
  const contents = () => String(server.run(redisMigration.contents));
  beforeAll(async () => {
    server = await Server.create(redis);
    await server.initialize();
  });
  afterAll(() => server?.remove());

  it.for([
    ['string', 'SETRANGE k 9000000 x\n', 'SETRANGE k 8000000 y\n'],
    ['list', fill(100_000, "'RPUSH', 'k', i"), 'LSET k 99000 x\n'],
    ['set', fill(100_000, "'SADD', 'k', 'm' .. i"), 'SREM k m7\nSADD k x\n'],
    ['hash', fill(100_000, "'HSET', 'k', i, i"), 'HSET k 7 x\n'],
    ['zset', fill(100_000, "'ZADD', 'k', i, i"), 'ZINCRBY k 0.5 99000\n'],
    ['stream', fill(100_000, "'XADD', 'k', i .. '-1', 'a', i"), 'XDEL k 99000-1\n'],
  ])('compares a large %s in pages for a migration, and only counts it for a backup', ([, create, change]) => {
    server.ask(`FLUSHALL\n${create}`);
    const [[, state]] = server.survey().filter(([kind]) => kind === 'state');
    expect(server.count(state)[0]).toEqual({ name: expect.any(String), count: 1, atLeast: 1, exact: true });
    const before = contents();
    expect(Number(/used_memory_lua:(\d+)/.exec(server.ask('INFO memory\n'))[1])).toBeLessThan(4e6);
    expect(contents()).toBe(before);
    server.ask(change);
    expect(contents()).not.toBe(before);
  });
});
