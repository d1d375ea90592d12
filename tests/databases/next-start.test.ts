// The checks of what a restart would load, on single servers without a cluster.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { START_CHECKS } from '../../src/operations/changes/gate/next-start/checks.ts';
import { launchOf } from '../../src/operations/changes/gate/next-start/launch.ts';
import { has } from '../rig/process.ts';
import { until } from '../rig/waiting.ts';
import { postgresql } from './values/postgresql.ts';
import { Server } from './values/server.ts';

const POSTGRES = '/usr/lib/postgresql/15/bin/postgres';
const one = (text: string) => [expect.stringContaining(text)];

async function started(profile: string, subject) {
  const server = await Server.create({ programs: () => [], env: () => ({}), ...subject });
  onTestFinished(() => server.remove());
  await server.initialize();
  const { command, judge } = START_CHECKS[profile];
  const check = (...args: string[]) => {
    const now = launchOf({ name: 'db', command: ['redis-server', `${server.folder}/redis.conf`], args });
    const restart = {
      member: 'db-0',
      leads: true,
      switchesOver: false,
      hasPeers: false,
      keepsMounts: true,
      dropsFile: (path) => path.includes('/scratch/'),
      now,
      next: now,
    };
    return judge(String(server.run(command(restart))), restart);
  };
  return { server, check, sh: (script: string) => server.run(['sh', '-c', script]) };
}

describe.skipIf(!has('redis-server'))('Redis', () => {
  const redis = (settings: string) =>
    started('redis', {
      ping: 'PING\n',
      shell: {
        initialize: `mkdir data other; ln -s data link; echo '${settings}' >more.conf
          printf 'dir "./link/"\ninclude %s\n' "$HOME/more.conf" >redis.conf`,
        serve: 'redis-server "$HOME/redis.conf" --bind 127.0.0.1 --port $PERDURE_PORT --enable-protected-configs yes',
        client: 'redis-cli -p $PERDURE_PORT | grep .',
      },
    });

  it('finds a leader that would restart as a replica', async () => {
    const { server, check, sh } = await redis('');
    sh(`echo SLAVEOF 127.0.0.1 ${server.ports[1]} >more.conf`);
    expect(check().dangers).toEqual(one('as a replica of 127.0.0.1'));
  });

  it('finds paths from CONFIG SET, until they are saved', async () => {
    const { server, check } = await redis('');
    server.ask('CONFIG SET hz 11\n');
    expect(check().dangers).toEqual([]);
    server.ask(`CONFIG SET dir ${server.folder}/other dbfilename "b c.rdb"\n`);
    expect(check().dangers).toEqual([...one('the dir of'), ...one('from b c.rdb to dump.rdb')]);
    server.ask('CONFIG REWRITE\n');
    expect(check().dangers).toEqual([]);
  });

  it('finds edited paths, unless an argument overrides them', async () => {
    const { server, check, sh } = await redis('appendonly yes');
    for (const [name, value] of [
      ['dir', server.data],
      ['appenddirname', 'appendonlydir'],
      ['appendfilename', 'appendonly.aof'],
    ]) {
      sh(`echo ${name} ${name === 'dir' ? '$HOME/' : ''}other >more.conf`);
      expect(check().dangers).toEqual(one(`the ${name} of`));
      expect(check(`--${name}`, value).dangers).toEqual([]);
    }
  });

  it('finds append-only files that are linked to a scratch volume, or have no manifest', async () => {
    const { server, check, sh } = await redis('appendonly yes');
    server.ask('SET a 1\n');
    sh('mv data/appendonlydir other/; ln -s ../other/appendonlydir data/');
    expect(check().dangers).toEqual([]);
    sh('mv other scratch; ln -s scratch other; rm data/appendonlydir/*.manifest');
    expect(check().dangers).toEqual([...one('appendonlydir -> '), ...one('no manifest')]);
  });

  it.each([
    ['incr.aof', '*3', '?3'],
    ['incr.aof', '$3', '$9'],
    ['base.rdb', 'first', 'worst'],
  ])('finds a corrupt %s (%s), and does not change it', async (name, good, bad) => {
    const { server, check } = await redis('appendonly yes');
    const library = `"#!lua name=l\\nredis.register_function('f', function() return 1 end)"`;
    server.ask(`SET a first\nBGREWRITEAOF\nSET b 2\nSET c 3\nFUNCTION LOAD ${library}\n`);
    const rewritten = () => until('the rewrite ends', () => server.ask('INFO\n').includes('aof_rewrite_in_progress:0'));
    await rewritten();
    expect(check().dangers).toEqual([]);
    const path = `${server.data}/appendonlydir/appendonly.aof.2.${name}`;
    const damaged = readFileSync(path, 'latin1').replace(good, () => bad);
    writeFileSync(path, damaged, 'latin1');
    expect(check().dangers).toEqual(one('is corrupt'));
    expect(readFileSync(path, 'latin1')).toBe(damaged);
    server.ask('BGREWRITEAOF\n');
    await rewritten();
    expect(check().dangers).toEqual([]);
  });
});

it.skipIf(!has('mariadbd'))("finds MariaDB's edited datadir, deleted tablespace and MEMORY table", async () => {
  const { server, check, sh } = await started('mariadb', {
    isUnprivileged: true,
    ping: 'select 1',
    shell: {
      initialize: `mariadb-install-db --no-defaults --datadir="$DATA" --innodb-log-file-size=8M --auth-root-authentication-method=normal
        ln -s data link; printf '[mysqld]\ndatadir=%s\ninnodb-log-file-size=8M\n' "$HOME/link" >my.cnf`,
      serve:
        'mariadbd --defaults-file="$HOME/my.cnf" --bind-address=127.0.0.1 --port=$PERDURE_PORT --socket="$HOME/s" --tmpdir="$DATA" --general-log --general-log-file=all.log',
      client: 'mariadb --no-defaults -uroot --socket="$HOME/s"',
    },
  });
  server.ask('create database s; use s; create table t select 1 n; create table u select 1 n; drop table u');
  sh('rm data/all.log; echo "datadir = $DATA/" >>my.cnf');
  expect(check()).toEqual({ dangers: [], notes: [] });
  sh('mkdir scratch');
  server.ask(`create table s.y engine=MyISAM data directory='${server.folder}/scratch' select 1 n`);
  expect.soft(check().dangers).toEqual(one('s/y.MYD -> '));
  server.ask('drop table s.y');
  sh('echo "datadir=$HOME/new one" >>my.cnf');
  expect.soft(check().dangers).toEqual(one('/new one, so'));
  server.ask('create table s.m engine=memory select 1 n');
  sh('rm data/s/t.ibd; echo "[mysqld]" >my.cnf');
  expect(check()).toEqual({ dangers: [...one('to the default'), ...one('s/t.ibd')], notes: one('s.m') });
});

it.skipIf(!existsSync(POSTGRES))("tells PostgreSQL's deleted relation from a dropped one", async () => {
  const { server, check } = await started('postgresql', { ...postgresql, programs: () => [POSTGRES] });
  server.ask('create table t as select 1 n; create table u as select 1 n');
  server.run([
    'sh',
    '-c',
    `psql -Xc 'update t set n = 2; update u set n = 2; commit; select pg_relation_size($$t$$), pg_sleep(600)' >/dev/null 2>&1 &`,
  ]);
  await until('a session has both files open', () => server.ask('select n from u').trim() === '2');
  onTestFinished(
    () => void server.ask("select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'"),
  );
  server.ask('drop table u; checkpoint');
  expect(check().dangers).toEqual([]);
  const path = server.ask("select pg_relation_filepath('t')").trim();
  rmSync(`${server.data}/${path}`);
  expect(check().dangers).toEqual(one(path));
});

it.skipIf(!existsSync(POSTGRES))(
  'finds a tablespace that is linked to a scratch volume, once it has data',
  async () => {
    const { server, check, sh } = await started('postgresql', { ...postgresql, programs: () => [POSTGRES] });
    sh('mkdir -p scratch/space; ln -s scratch/space space');
    server.ask(`create tablespace space location '${server.folder}/space'`);
    expect(check().dangers).toEqual([]);
    server.ask('create table t tablespace space as select 1 n');
    expect(check().dangers).toEqual(one('pg_tblspc/'));
  },
);
