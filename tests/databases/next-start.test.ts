// The checks of what a restart would load, on single servers without a cluster.

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { restartOf } from '../../src/operations/databases/day-two.ts';
import { PROFILES } from '../../src/operations/databases/index.ts';
import { judgeReconnect } from '../../src/operations/databases/restart/reconnect.ts';
import { has } from '../rig/process.ts';
import { until } from '../rig/waiting.ts';
import { postgresql } from './values/postgresql.ts';
import { Server } from './values/server.ts';

const POSTGRES = '/usr/lib/postgresql/15/bin/postgres';
const one = (text: string) => [expect.stringContaining(text)];

const CLEAN = { dangers: [], notes: [], unknowns: [] };

async function started(profile: string, subject, facts = {}) {
  const server = await Server.create({ programs: () => [], env: () => ({}), ...subject });
  onTestFinished(() => server.remove());
  await server.initialize();
  const { command, judge } = restartOf(profile).nextStart;
  const check = (...args: string[]) => {
    const now = { name: 'db', command: ['redis-server', `${server.folder}/redis.conf`], args };
    const restart = {
      member: 'db-0',
      leads: true,
      switchesOver: false,
      hasPeers: false,
      keepsMounts: true,
      dropsFile: (path) => path.includes('/scratch/'),
      now,
      next: now,
      ...facts,
    };
    return judge(String(server.run(command(restart))), restart);
  };
  const sh = (script: string) => server.run(['sh', '-c', script]);
  const settings = async (declared = '') =>
    restartOf(profile).settings.judge(
      String(server.run(restartOf(profile).settings.command)),
      'db-0',
      async () => declared,
    );
  const login = () => judgeReconnect(String(server.run(restartOf(profile).reconnect)), 'db-1');
  sh('mkdir bin');
  server.options.env.PATH = `${server.folder}/bin:${server.options.env.PATH}`;
  /** Runs a line of shell before each call of a program. */
  const intercept = (program: string, line: string) =>
    writeFileSync(`${server.folder}/bin/${program}`, `#!/bin/sh\n${line}\nPATH=\${PATH#*:} exec ${program} "$@"`, {
      mode: 0o755,
    });
  return { server, check, sh, settings, intercept, login };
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

  /** As in the official image: arguments only, and the data in the working directory. */
  const plain = (args: string, facts = {}, initialize = ':') => {
    const now = { name: 'db', args: args.split(' ') };
    const serve = `redis-server ${args} --bind 127.0.0.1 --port $PERDURE_PORT`;
    const shell = { initialize, serve, client: 'redis-cli -p $PERDURE_PORT | grep .' };
    return started('redis', { ping: 'PING\n', shell }, { now, next: now, ...facts });
  };
  const reports = ({ server }, text: RegExp, command = 'INFO') =>
    until(`Redis reports ${text}`, () => text.test(server.ask(`${command}\n`)), 60_000);
  const REWRITTEN = /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/;
  const APPENDS = '--appendonly yes --repl-diskless-sync-delay 0';
  const accepts = async (member) => {
    await reports(member, REWRITTEN);
    expect.soft([...member.check().dangers, ...(await member.settings()).dangers]).toEqual([]);
  };

  it('accepts the layout of the official image', async () => {
    const member = await plain(APPENDS);
    await accepts(member);
    member.server.ask(
      'SET a 1\nHSET h f 1\nHEXPIRE h 999 FIELDS 1 f\nXADD s * a 1\nCONFIG SET hz 11\nBGREWRITEAOF\nSET b 1\n',
    );
    await accepts(member);
  });

  it('finds a connected replica whose masterauth no longer works', async () => {
    const master = await plain(APPENDS);
    master.server.ask('ACL SETUSER copy on >old +psync +replconf\n');
    const source = `--replicaof 127.0.0.1 ${master.server.ports[0]}`;
    const replica = await plain(`${APPENDS} ${source} --masteruser copy --masterauth old`);
    await reports(replica, /master_link_status:up/);
    expect(replica.login()).toEqual(CLEAN);
    master.server.ask('ACL SETUSER copy resetpass >new\n');
    expect(replica.login().dangers).toEqual(one('WRONGPASS'));
    replica.server.ask('CONFIG SET masterauth "" masteruser ""\n');
    expect(replica.login()).toEqual(CLEAN);
    master.server.ask('CONFIG SET requirepass other\n');
    expect(replica.login().dangers).toEqual(one('NOAUTH'));
  });

  it('accepts both members after a Sentinel failover', async () => {
    const first = await plain(`./r.conf ${APPENDS}`, { hasPeers: true, leads: false }, 'touch r.conf');
    const address = `127.0.0.1 ${first.server.ports[0]}`;
    first.server.ask('SET a 1\n');
    const second = await plain(`${APPENDS} --replicaof ${address}`, { hasPeers: true });
    await reports(second, /master_link_status:up/);
    const sentinel = await plain('./s.conf --sentinel', {}, `echo sentinel monitor m ${address} 1 >s.conf`);
    await reports(sentinel, /OK/, 'SENTINEL FAILOVER m');
    await reports(first, /master_link_status:up/);
    for (const member of [first, second]) await accepts(member);
    expect(sentinel.check()).toEqual(CLEAN);
  });

  it('switches over through a Sentinel that runs elsewhere', async () => {
    const first = await plain(`./r.conf ${APPENDS}`, {}, 'touch r.conf');
    const address = `127.0.0.1 ${first.server.ports[0]}`;
    const second = await plain(`${APPENDS} --replicaof ${address}`);
    await reports(second, /master_link_status:up/);
    const { observe, derive, handOver } = PROFILES.find(({ name }) => name === 'redis');
    const isManaged = () => {
      const peer = { name: 'db-0', pod: { spec: { containers: [] } }, container: { name: 'db' } };
      const responses = { peer, answers: [String(first.server.run(observe[0].exec.command))] };
      return derive(responses, [responses]).managed;
    };
    expect(isManaged()).toBeUndefined();
    const settings = `printf '%s\\n' 'requirepass other' 'sentinel monitor m ${address} 1' >s.conf`;
    const sentinel = await plain('./s.conf --sentinel', {}, settings);
    await reports(sentinel, /^flags\nslave$/m, 'AUTH other\nSENTINEL REPLICAS m');
    await until('the Sentinel has subscribed', isManaged);
    expect(() => first.server.run(handOver.exec.command)).toThrow('REDIS_SENTINEL_PASSWORD');
    expect(first.server.ask('SET a 1\n')).toContain('OK');
    first.server.run(['env', 'REDIS_SENTINEL_PASSWORD=other', ...handOver.exec.command]);
    expect(first.server.ask('SET b 1\n')).toContain('READONLY');
    expect(second.server.ask('GET a\nSET b 1\n')).toBe('1\nOK\n');
  });

  it('accepts both members after a Redis Cluster failover', async () => {
    const node = async () => {
      const spare = await Server.create({ programs: () => [], env: () => ({}) } as never);
      await spare.remove();
      const [bus] = spare.ports;
      return {
        bus,
        ...(await plain(`./r.conf ${APPENDS} --cluster-enabled yes --cluster-port ${bus}`, {}, 'touch r.conf')),
      };
    };
    const [first, second] = [await node(), await node()];
    first.server.ask(`CLUSTER ADDSLOTSRANGE 0 16383\nCLUSTER MEET 127.0.0.1 ${second.server.ports[0]} ${second.bus}\n`);
    await reports(first, /OK/, 'SET a 1');
    await reports(second, /OK/, `CLUSTER REPLICATE ${first.server.ask('CLUSTER MYID\n').trim()}`);
    await reports(second, /master_link_status:up/);
    second.server.ask('CONFIG REWRITE\nCLUSTER FAILOVER TAKEOVER\n');
    await reports(first, /master_link_status:up/);
    for (const member of [first, second]) await accepts(member);
  });

  it('finds a declared user whose password was changed, or who was turned off, at run time', async () => {
    const { server, settings } = await plain('./r.conf', {}, "mkdir data; echo 'user filed on >first' >r.conf");
    const declared = 'user app on >$(PASSWORD)\nfrom a Secret';
    server.ask('ACL SETUSER app on ">from a Secret"\n');
    expect((await settings(declared)).dangers).toEqual([]);
    server.ask('ACL SETUSER app resetpass >fresh\nACL SETUSER filed off\n');
    expect((await settings(declared)).dangers).toEqual([
      ...one('user app its former'),
      ...one('user filed its former'),
    ]);
  });

  it.each([
    ['a relative path', 'dir data\naclfile users.acl', ''],
    ['CONFIG renamed', 'aclfile $DATA/users.acl\nrename-command CONFIG other', ''],
    ['CONFIG renamed and an argument', 'rename-command CONFIG other', '--aclfile $DATA/users.acl'],
  ])('accepts a user in an ACL file, with %s', async (_, file, args) => {
    const { server, settings } = await plain(
      `./r.conf ${args}`,
      {},
      `mkdir data; touch data/users.acl; echo "${file}" >r.conf`,
    );
    server.ask('ACL SETUSER app on\n');
    expect
      .soft(await settings(args))
      .toMatchObject(args ? { unknowns: [...one('CONFIG'), ...one('ACL file')] } : { dangers: one('user app') });
    server.ask('ACL SAVE\n');
    expect((await settings(args)).dangers).toEqual([]);
  });

  it('checks the files of Valkey 9 one by one, because its checker rejects a valid manifest', async () => {
    const { server, check, intercept, sh } = await redis('appendonly yes');
    server.ask('SET a 1\n');
    if (!server.ask('INFO\n').includes('valkey_version'))
      intercept('redis-cli', "case $* in *'INFO server') echo valkey_version:9.1.0 ;; esac");
    intercept('redis-check-aof', 'case $1 in *.manifest | *.rdb) echo format error; exit 1 ;; esac');
    expect(check()).toEqual(CLEAN);
    sh('echo damage >>data/appendonlydir/appendonly.aof.1.incr.aof');
    expect(check().dangers).toEqual(one('is corrupt'));
  });

  it('reports a renamed CONFIG as unknown', async () => {
    const { server, check, settings } = await redis('appendonly yes\nrename-command CONFIG ""');
    server.ask('SET a 1\n');
    expect(check()).toEqual({ ...CLEAN, unknowns: one('CONFIG') });
    expect(await settings()).toEqual(check());
  });

  it('reports unusable tools and files as unknown', async () => {
    const { server, check, settings, intercept, sh } = await redis('appendonly yes');
    server.ask('SET a 1\n');
    for (const tool of ['find', 'readlink', 'sed', 'grep', 'redis-check-aof', 'stat']) {
      sh('rm -f bin/*');
      intercept(tool, 'exit 127');
      expect.soft(check()).toEqual({ ...CLEAN, unknowns: expect.arrayContaining(one(tool)) });
    }
    expect(await settings()).toEqual({ ...CLEAN, unknowns: one('stat') });
    sh('rm bin/* more.conf');
    expect(check()).toEqual({ ...CLEAN, unknowns: one('configuration file') });
  });

  it.skipIf(!existsSync('/usr/bin/busybox'))('checks everything with BusyBox', async () => {
    const { server, check, settings, sh } = await redis('appendonly yes');
    server.ask('SET a 1\n');
    sh('busybox --install -s bin');
    expect([check(), await settings()]).toEqual([CLEAN, CLEAN]);
  });

  it.each(['exit 1', 'echo BUSY running a script; exit'])('fails if a query ends with: %s', async (failure) => {
    const { server, check, settings, intercept } = await redis('appendonly yes');
    server.ask('SET a 1\n');
    for (const query of ['GET dir', 'GET appenddirname', 'INFO persistence']) {
      intercept('redis-cli', `case $* in *'${query}') ${failure} ;; esac`);
      expect(check).toThrow();
      await expect(settings()).rejects.toThrow();
    }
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

it.skipIf(!has('mariadbd'))(
  "finds MariaDB's edited datadir, deleted tablespace, MEMORY table and dead login",
  async () => {
    const { server, check, sh, settings, intercept, login } = await started('mariadb', {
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
    server.ask(`create user copy@'127.0.0.1' identified by 'a b'; grant replication slave on *.* to copy@'127.0.0.1';
    change master to master_host='127.0.0.1', master_port=${server.ports[0]}, master_user='copy', master_password='a b'`);
    expect.soft(login()).toEqual(CLEAN);
    server.ask("revoke replication slave on *.* from copy@'127.0.0.1'");
    expect.soft(login().dangers).toEqual(one('lacks REPLICATION SLAVE'));
    server.ask("alter user copy@'127.0.0.1' identified by 'other'");
    expect.soft(login().dangers).toEqual(one('ERROR 1045'));
    server.ask('create database s; use s; create table t select 1 n; create table u select 1 n; drop table u');
    sh('rm data/all.log; echo "datadir = $DATA/" >>my.cnf');
    expect.soft(check()).toEqual(CLEAN);
    for (const [tool, why] of [
      ['ls', '/proc'],
      ['stat', 'stat'],
      ['mariadbd', '--print-defaults'],
    ]) {
      intercept(tool, 'exit 1');
      expect.soft(check()).toEqual({ ...CLEAN, unknowns: one(why) });
      sh('rm bin/*');
    }
    sh('chmod 0 data/*.pid');
    expect.soft(check()).toEqual({ ...CLEAN, unknowns: [...one('datadir'), ...one('deleted')] });
    intercept('mariadb', 'case $* in *information_schema*) echo "ERROR 2013 (HY000)" >&2; exit 1 ;; esac');
    expect.soft(check).toThrow('2013');
    await expect(settings()).rejects.toThrow('2013');
    intercept('mariadb', 'case $* in *information_schema*) echo "ERROR 1142 (42000)" >&2; exit 1 ;; esac');
    expect.soft(await settings()).toEqual({ ...CLEAN, unknowns: one('SET GLOBAL') });
    sh('rm bin/*; chmod 600 data/*.pid; mkdir -m 0 data/lost+found');
    expect.soft(check()).toEqual(CLEAN);
    sh('rmdir data/lost+found');
    sh('mkdir scratch');
    server.ask(`create table s.y engine=MyISAM data directory='${server.folder}/scratch' select 1 n`);
    expect.soft(check().dangers).toEqual(one('s/y.MYD -> '));
    server.ask('drop table s.y');
    sh('echo "datadir=$HOME/new one" >>my.cnf');
    expect.soft(check().dangers).toEqual(one('/new one, so'));
    server.ask('create table s.m engine=memory select 1 n; create table s.e (n int) engine=memory');
    sh('rm data/s/t.ibd; echo "[mysqld]" >my.cnf');
    expect(check()).toEqual({
      dangers: [...one('to the default'), ...one('s/t.ibd'), expect.stringMatching(/MEMORY tables: s\.m$/)],
      notes: [],
      unknowns: [],
    });
  },
);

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
  expect(check()).toEqual(CLEAN);
  const path = server.ask("select pg_relation_filepath('t')").trim();
  rmSync(`${server.data}/${path}`);
  expect(check().dangers).toEqual(one(path));
});

it.skipIf(!existsSync(POSTGRES) || process.getuid() !== 0)(
  "reads the open files of another user's server as a container's root, without gosu",
  async () => {
    const { server } = await started('postgresql', { ...postgresql, programs: () => [POSTGRES] });
    const user = server.ask('select current_user').trim();
    const { env } = server.options;
    const asContainerRoot = ['--bounding-set=-sys_ptrace', ...restartOf('postgresql').nextStart.command()];
    const printed = execFileSync('setpriv', asContainerRoot, { env: { PGUSER: user, ...env }, encoding: 'utf8' });
    expect(printed).not.toContain('unknown');
  },
);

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

it.skipIf(!existsSync(POSTGRES))('finds a streaming standby that could not log in again', async () => {
  const subject = { ...postgresql, programs: () => [POSTGRES] };
  const primary = await started('postgresql', subject);
  const allow = async (rule: string) => {
    const loaded = () => primary.server.ask('select pg_conf_load_time()');
    const before = loaded();
    primary.sh(`printf '%s\\n' 'local all all trust' '${rule}' >data/pg_hba.conf`);
    primary.server.ask('select pg_reload_conf()');
    await until('the rule is loaded', () => loaded() !== before);
  };
  await allow('host replication all 127.0.0.1/32 scram-sha-256');
  primary.server.ask("create role copy login replication password 'a b'");
  const initialize = `PGPASSWORD='a b' pg_basebackup -h 127.0.0.1 -p ${primary.server.ports[0]} -U copy -D "$DATA" -R -N -c fast`;
  const { server, login } = await started('postgresql', { ...subject, shell: { ...subject.shell, initialize } });
  await until('it streams', () => server.ask('select status from pg_stat_wal_receiver').includes('streaming'));
  expect(login()).toEqual(CLEAN);
  for (const [change, error] of [
    ["password 'other'", 'password authentication failed'],
    ['nologin', 'not permitted to log in'],
    ['noreplication', 'walsender'],
  ]) {
    primary.server.ask(`alter role copy login replication password 'a b'; alter role copy ${change}`);
    expect.soft(login().dangers).toEqual(one(error));
  }
  await allow('');
  expect(login().dangers).toEqual(one('pg_hba.conf'));
});
