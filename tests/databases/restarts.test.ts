// The scripts that protect a restart, on single servers without a cluster.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { restartOf } from '../../src/operations/databases/day-two.ts';
import { leaseScript } from '../../src/operations/workload/transfer/lease.ts';
import { has } from '../rig/process.ts';
import { until } from '../rig/waiting.ts';
import { postgresql } from './values/postgresql.ts';
import { Server } from './values/server.ts';

const POSTGRES = '/usr/lib/postgresql/15/bin/postgres';

async function started(subject) {
  const server = await Server.create({ programs: () => [], env: () => ({}), ...subject });
  onTestFinished(() => server.remove());
  await server.initialize();
  return server;
}

/** Starts a profile's `keepLog`. `printed` has both of its outputs. */
function keeping(server, profile, seconds = undefined) {
  const [program, ...args] = restartOf(profile).keepLog(leaseScript(seconds));
  const child = spawn(program, args, server.options);
  onTestFinished(() => void child.stdin.end());
  const hold = { child, printed: '', ended: once(child, 'close'), prints: undefined };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (hold.printed += text));
  hold.prints = (word) => until(`it prints ${word}`, () => hold.printed.includes(word), 60_000);
  return hold;
}

describe.skipIf(!existsSync(POSTGRES))("PostgreSQL's log for a stopped standby", () => {
  const primary = (options = '') =>
    started({
      ...postgresql,
      programs: () => [POSTGRES],
      shell: {
        ...postgresql.shell,
        initialize: `${postgresql.shell.initialize} --wal-segsize=1`,
        serve: `${postgresql.shell.serve} ${options}`,
      },
    });
  const WRITE = 'create table if not exists t (n int); insert into t values (1); select pg_switch_wal(); checkpoint;';
  const slotsOf = (server) => Number(server.ask('select count(*) from pg_replication_slots'));

  it.each([
    ['the lease ends', ({ stdin }) => stdin.write('end\n'), 'ended\nintact'],
    ['the client is killed', ({ stdin }) => stdin.end(), 'begun'],
  ])('is kept until %s', async (_, end, printed) => {
    const server = await primary();
    const hold = keeping(server, 'postgresql');
    await hold.prints('begun');
    const segment = `${server.data}/pg_wal/${server.ask('select pg_walfile_name(pg_current_wal_lsn())').trim()}`;
    server.ask(WRITE.repeat(4));
    expect(existsSync(segment)).toBe(true);
    end(hold.child);
    await hold.ended;
    expect(hold.printed).toContain(printed);
    await until('the slot is gone', () => slotsOf(server) === 0);
    server.ask(WRITE);
    expect(existsSync(segment)).toBe(false);
  });

  it('is released if the client freezes', async () => {
    const server = await primary();
    const hold = keeping(server, 'patroni', 1);
    await hold.ended;
    expect(hold.printed.match(/begun|ended/g)).toEqual(['begun']);
    await until('the slot is gone', () => slotsOf(server) === 0);
  });

  it('is not claimed to be kept without a free slot', async () => {
    const hold = keeping(await primary('-c max_replication_slots=0'), 'postgresql');
    await hold.ended;
    expect(hold.printed).toContain('max_replication_slots');
    expect(hold.printed).not.toContain('begun');
  });
});

it.skipIf(!has('mariadb-install-db'))("MariaDB's short-lived log is kept until the client is killed", async () => {
  const server = await started({
    isUnprivileged: true,
    ping: 'select 1',
    env: ({ folder }) => ({ MYSQL_UNIX_PORT: `${folder}/s` }),
    shell: {
      initialize:
        'mariadb-install-db --no-defaults --datadir="$DATA" --innodb-log-file-size=8M --auth-root-authentication-method=normal',
      serve: `mariadbd --no-defaults --datadir="$DATA" --innodb-log-file-size=8M --bind-address=127.0.0.1 --port=$PERDURE_PORT \
        --socket="$HOME/s" --tmpdir="$DATA" --log-bin=log --binlog-expire-logs-seconds=60`,
      client: 'mariadb --no-defaults -NB -u root -S "$HOME/s"',
    },
  });
  const expiry = () => Number(server.ask('select @@binlog_expire_logs_seconds'));
  const hold = keeping(server, 'mariadb');
  await hold.prints('begun');
  expect(expiry()).toBe(86_400);
  // After a crash, only the file's date keeps it.
  const isDatedAhead = () => statSync(`${server.data}/log.000001`).mtimeMs > Date.now() + 60_000;
  expect(isDatedAhead()).toBe(true);
  hold.child.stdin.end();
  await hold.ended;
  expect([expiry(), isDatedAhead()]).toEqual([60, false]);
});

describe.skipIf(!has('redis-server'))("the copy of Redis's data", () => {
  const [SAVES, APPENDS] = ['save 3600 1', 'appendonly yes'];
  const inspect = (server, path) => restartOf('redis').copies.inspect(async (each) => String(server.run(each)), path);

  it.each([
    SAVES,
    APPENDS,
  ])('is recognized after a restart with %j, also once the files are replaced', async (settings) => {
    const server = await started({
      ping: 'PING\n',
      shell: {
        initialize: ':',
        serve: `redis-server --${settings} --bind 127.0.0.1 --port $PERDURE_PORT`,
        client: 'redis-cli -p $PERDURE_PORT | grep .',
      },
    });
    server.ask('SET a 1\nSAVE\n');
    const [path] = String(server.run(restartOf('redis').copies.keep('copy'))).split('\n');
    await server.stop();
    await server.start();
    expect((await inspect(server, path)).files).toBe('kept');
    server.ask('SAVE\nBGREWRITEAOF\n');
    await until('the rewrite has ended', () => server.ask('INFO\n').includes('aof_rewrite_in_progress:0'));
    expect((await inspect(server, path)).files).toBe('kept');
  });

  it.each([SAVES, APPENDS])('is not called for if clients have emptied a server with %j', async (settings) => {
    const server = await started({
      ping: 'PING\n',
      shell: {
        serve: `redis-server --${settings} --bind 127.0.0.1 --port $PERDURE_PORT`,
        client: 'redis-cli -p $PERDURE_PORT | grep .',
      },
    });
    const { copies } = restartOf('redis');
    server.ask('SET job 1\nSAVE\n');
    const [path] = String(server.run(copies.keep('copy'))).split('\n');
    server.ask('DEL job\nBGREWRITEAOF\n');
    await until('the rewrite has ended', () => server.ask('INFO\n').includes('aof_rewrite_in_progress:0'));
    await server.stop();
    await server.start();
    expect((await inspect(server, path)).files).not.toBe('other');
  });

  it.each([
    ['', 'evicted'],
    ['CONFIG SET maxmemory 1 maxmemory-policy allkeys-lru', 'kept'],
  ])('that evicts keys, after %j before its restart, counts as %s', async (setting, verdict) => {
    const server = await started({
      ping: 'PING\n',
      shell: {
        initialize: ':',
        serve: 'redis-server --appendonly yes --bind 127.0.0.1 --port $PERDURE_PORT',
        client: 'redis-cli -p $PERDURE_PORT | grep .',
      },
    });
    const { copies } = restartOf('redis');
    server.ask(`SET a 1\n${setting}\n`);
    const [path, source] = String(server.run(copies.keep('copy'))).split('\n');
    await server.stop();
    await server.start();
    server.ask('SET b 1\nCONFIG SET maxmemory 1 maxmemory-policy allkeys-lru\n');
    expect(await inspect(server, path)).toEqual({ source, files: verdict, hasRemovalsByClients: false });
    if (verdict !== 'evicted') return;
    server.run(copies.returnFiles(path, source));
    await server.stop();
    await server.start();
    expect(server.ask('KEYS *\n')).toBe('a\n');
  });

  it.each([
    [SAVES, APPENDS],
    [SAVES, `${SAVES}\ndbfilename other.rdb`],
    [SAVES, `${SAVES}\ndir elsewhere`],
    [`${APPENDS}\nappendfilename my.aof\nsave ""`, 'save ""'],
    [APPENDS, `${APPENDS}\nappenddirname other`],
  ])('survives a restart from %j to %j, and is put back', async (before, after) => {
    const server = await started({
      ping: 'PING\n',
      shell: {
        initialize: `mkdir elsewhere; printf '%s\\n' '${before}' >redis.conf`,
        serve: 'redis-server "$HOME/redis.conf" --bind 127.0.0.1 --port $PERDURE_PORT',
        client: 'redis-cli -p $PERDURE_PORT | grep .',
      },
    });
    const { copies } = restartOf('redis');
    server.ask(`SET former 1\n${before === SAVES ? 'SAVE\n' : ''}`);
    const [path, source] = String(server.run(copies.keep('copy'))).split('\n');
    await server.stop();
    writeFileSync(`${server.folder}/redis.conf`, after);
    await server.start();
    expect(server.ask('SET between 1\nSAVE\nKEYS *\n')).toBe('OK\nOK\nbetween\n');
    const loaded = await inspect(server, path);
    expect([loaded.source === source, loaded.files]).toEqual([false, 'other']);
    server.run(copies.putBack(path));
    await server.start();
    expect(server.ask('KEYS *\n')).toBe('former\n');
    expect(String(server.run(['grep', '-rl', 'between', `${path}/replaced`]))).not.toBe('');
  });
});

it.skipIf(!has('redis-server')).each(['', 'masteruser sync\nmasterauth secret'])(
  'the hold on a Redis replica with %j ends by itself, also in its configuration file',
  async (login) => {
    const server = await started({
      ping: 'PING\n',
      shell: {
        initialize: `printf '%s\\n' '${login}' >redis.conf`,
        serve: 'redis-server "$HOME/redis.conf" --bind 127.0.0.1 --port $PERDURE_PORT',
        client: 'redis-cli -p $PERDURE_PORT | grep .',
      },
    });
    const { copies } = restartOf('redis');
    const settings = () => server.ask('CONFIG GET masteruser\nCONFIG GET masterauth\n');
    const before = settings();
    server.run(copies.holdFollower('always'));
    server.ask('CONFIG REWRITE\n');
    const isSaved = () => readFileSync(`${server.folder}/redis.conf`, 'utf8').includes('perdure-held');
    expect(isSaved()).toBe(true);
    server.run(copies.holdFollower(1));
    await until('the hold has ended', () => !isSaved());
    expect(settings()).toBe(before);
  },
);

it.skipIf(!has('redis-server')).each(['no', 'yes'])(
  'Redis that cannot save starts from a rescue of its memory, with appendonly %s',
  async (appends) => {
    const server = await started({
      ping: 'PING\n',
      shell: {
        initialize: 'mkdir data',
        serve: `redis-server --dir data --appendonly ${appends} --repl-diskless-sync-delay 0 --bind 127.0.0.1 --port $PERDURE_PORT`,
        client: 'redis-cli -p $PERDURE_PORT | grep .',
      },
    });
    const { rescue } = restartOf('redis');
    // A server that cannot save ignores SIGTERM.
    onTestFinished(() => void server.run(['sh', '-c', 'redis-cli -p $PERDURE_PORT SHUTDOWN NOSAVE || :']));
    const sh = (script) => server.run(['sh', '-c', script]);
    server.ask('SET saved 1\nSAVE\n');
    sh('cp -r data new; rm data/dump.rdb; mkdir data/dump.rdb');
    server.ask('SET unsaved 1\nBGSAVE\n');
    await until('the save has failed', () => server.ask('INFO\n').includes('rdb_last_bgsave_status:err'));
    const staging = `${server.folder}/new/staging`;
    const install = rescue.install(staging, `${server.folder}/new`, String(server.run(rescue.layout)));
    server.run(rescue.receive(staging), {}, server.run(rescue.save(1)));
    sh('redis-cli -p $PERDURE_PORT SHUTDOWN NOSAVE');
    server.run(install);
    sh('mv data old; mv new data');
    await server.start();
    await until('it has loaded its data', () => server.ask('INFO\n').includes('loading:0'));
    expect(server.ask('MGET saved unsaved\n')).toBe('1\n1\n');
  },
);
