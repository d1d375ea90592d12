// The steps of PostgreSQL's failover on real servers, without a cluster.
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { postgresqlStandbys as driver } from '../../src/operations/databases/postgresql/failover/index.ts';
import { postgresqlStandbySet } from '../../src/operations/databases/postgresql/standby-set/index.ts';
import { NO_STANDBY } from '../../src/operations/databases/standby-driver.ts';
import { markOf } from '../../src/operations/failover/survey.ts';
import { until } from '../rig/waiting.ts';
import { initialize, KEEP, type Member, PROGRAM, startLeader, startStandby } from './postgresql-failover-servers.ts';

const [A, B] = ['perdure_1_a', 'perdure_1_b'];
const ROWS = 'select array(select n from numbers order by n)';

const attach = (standby: Member, term: number, name: string | null) =>
  driver.attach(standby.exec, { term, name, avoid: undefined, ...KEEP });
const untilProved = (leader: Member, term: number, names: string[]) =>
  until('the wait is proved', () => driver.prove(leader.exec, { term, names }));
const untilConnected = (leader: Member, name: string) =>
  leader.until(`exists (select from pg_stat_replication where application_name = '${name}' and state = 'streaming')`);
const obstacleOf = async (member: Member) => (await member.report()).obstacle?.reason;

describe.skipIf(!PROGRAM || !existsSync(PROGRAM))('PostgreSQL failover', () => {
  let template: Member;
  beforeAll(async () => {
    template = await initialize();
  });
  afterAll(() => template?.remove());

  /** A leader whose commits wait for one of its standbys, at term 1. */
  async function armed(names = [A], prepare = (_: Member): unknown => undefined) {
    const leader = await startLeader(template);
    await prepare(leader);
    const standbys: Member[] = [];
    for (const name of names) {
      const standby = await startStandby(leader);
      standbys.push(standby);
      await attach(standby, 1, name);
      await driver.copySettings(leader.exec, standby.exec, { term: 1 });
    }
    await driver.waitFor(leader.exec, { term: 1, names, ...KEEP });
    await untilProved(leader, 1, names);
    return [leader, ...standbys];
  }

  it('proves the wait only once commits wait and a standby has the earlier ones', async () => {
    const leader = await startLeader(template);
    const standby = await startStandby(leader);
    await attach(standby, 1, A);
    await untilConnected(leader, A);
    expect(await driver.measureWait(leader.exec)).toBeGreaterThan(0);
    const step = { term: 1, names: [A], ...KEEP };

    const thawCheckpointer = await leader.freeze('checkpointer');
    await driver.waitFor(leader.exec, step);
    expect(await driver.prove(leader.exec, step)).toBe(false);

    const thawReceiver = await standby.freeze('walreceiver');
    await leader.sql('insert into numbers values (1)');
    thawCheckpointer();
    expect(await driver.prove(leader.exec, step)).toBe(false);

    thawReceiver();
    await untilProved(leader, 1, [A]);
    expect(await leader.report()).toMatchObject({ waitsFor: [A], term: 1, obstacle: null, hasWaitingCommits: false });
    expect(await standby.report()).toMatchObject({ name: A, isAttached: true, isStreaming: true, obstacle: null });
  });

  it('does not begin to wait while a session may have inherited asynchronous commits', async () => {
    const leader = await startLeader(template);
    const step = { term: 1, names: [A], ...KEEP };
    await leader.sql('alter database postgres set synchronous_commit = off');
    const session = leader.sql('select pg_sleep(600)').catch(() => {});
    const sleeping = "from pg_stat_activity where wait_event = 'PgSleep'";
    await leader.until(`exists (select ${sleeping})`);
    await leader.sql('alter database postgres reset synchronous_commit');
    await leader.until("pg_stat_get_tuples_deleted('pg_db_role_setting'::regclass) > 0");
    expect(await obstacleOf(leader)).toBeUndefined();
    await expect(driver.waitFor(leader.exec, step)).rejects.toThrow('Reconnect them');
    expect(await leader.report()).toMatchObject({ waitsFor: [] });

    await leader.sql(`select pg_terminate_backend(pid) ${sleeping}`);
    await session;
    await driver.waitFor(leader.exec, step);
    expect(await leader.report()).toMatchObject({ waitsFor: [A] });
  });

  it.each([
    'reset all',
    "set synchronous_standby_names = ''",
    'set synchronous_commit = local',
  ])('does not trust a wait that the next reload would end: alter system %s', async (edit) => {
    const leader = await startLeader(template);
    await driver.waitFor(leader.exec, { term: 1, names: [A], ...KEEP });
    expect(await obstacleOf(leader)).toBeUndefined();
    await leader.sql(`alter system ${edit}`);
    expect(await leader.report()).toMatchObject({ waitsFor: [A], obstacle: { reason: expect.any(String) } });
  });

  it('tells a new database from the recorded one without a server', async () => {
    const leader = await startLeader(template);
    const { identity, directory, createdAt: since } = await leader.report();
    leader.stop();
    const startsEmpty = (changes) => driver.startsEmpty(leader.exec, { identity, directory, since, ...changes });
    expect(await startsEmpty({ identity: '1', since: since + 1000 }), 'one from an earlier pod').toBeUndefined();
    expect(await startsEmpty({})).toBe(false);
    expect(await startsEmpty({ identity: '1' })).toBe(true);
    expect(await startsEmpty({ directory: `${directory}/none` })).toBe(true);
    leader.shell('rm "$PGDATA/global/pg_control" && mkdir "$PGDATA/global/pg_control"');
    expect(await startsEmpty({}), 'an unreadable control file').toBeUndefined();
  });

  it('silences a server, and tells the commits that it has acknowledged from those that wait', async () => {
    const leader = await startLeader(template);
    const step = { term: 1, directory: leader.data };
    await leader.sql('insert into numbers values (1)');
    expect(await leader.report()).toMatchObject({ hasCommitted: true });
    await leader.restart();
    await leader.sql('begin', 'insert into numbers values (2)', 'rollback');
    await driver.silence(leader.exec, step);
    await leader.until("current_setting('synchronous_standby_names') <> ''");
    await leader.restart();
    expect(await leader.acknowledges(3)).toBe(false);
    await leader.sql('begin', 'insert into numbers values (4)', 'rollback');
    expect(await leader.report()).toMatchObject({ waitsFor: [NO_STANDBY], hasCommitted: false });

    await driver.waitFor(leader.exec, { term: 2, names: [], ...KEEP });
    await expect(driver.silence(leader.exec, step)).rejects.toThrow('the server is at 2');
    await leader.sql('insert into numbers values (5)', 'checkpoint');
    expect(await leader.report()).toMatchObject({ waitsFor: [], hasCommitted: true });
  });

  it('does not count a standby as following a leader that was rolled back a little', async () => {
    const [leader, standby] = await armed();
    await leader.sql('select pg_switch_wal()', 'insert into numbers values (0)', 'checkpoint');
    leader.stop();
    leader.shell('cp -a "$PGDATA" "$PGDATA.before"');
    await leader.start();
    await leader.sql('insert into numbers select generate_series(1, 1000)');
    await standby.until('(select count(*) from numbers) = 1001');
    expect(await standby.report()).toMatchObject({ isStreaming: true });
    leader.stop();
    leader.shell('rm -r "$PGDATA" && mv "$PGDATA.before" "$PGDATA"');
    await leader.start();
    await untilConnected(leader, A);
    await until('it reports that', async () => !(await standby.report()).isStreaming);
    await standby.until("exists (select from pg_stat_wal_receiver where status = 'streaming')");
    expect((await standby.report()).position).toBeGreaterThan((await leader.report()).position);
  });

  it("notices a rollback after the leader's log has outgrown the standby's, and no ordinary restart", async () => {
    const [leader, standby] = await armed();
    const hasDiverged = () => driver.hasDiverged(leader.exec, standby.exec, { timeline: 1 });
    const write = (text: string) => leader.sql('set synchronous_commit = local', text);
    for (const each of ['select pg_switch_wal()', 'insert into numbers select generate_series(1, 500)', 'checkpoint']) {
      await leader.sql(each);
      await driver.detach(standby.exec, { term: 1, name: A });
      await leader.restart();
      expect(await hasDiverged(), `after ${each}`).toBe(false);
      await attach(standby, 1, A);
      await untilProved(leader, 1, [A]);
      expect(await hasDiverged(), `after ${each}`).toBe(false);
    }
    leader.stop();
    leader.shell('cp -a "$PGDATA" "$PGDATA.before"');
    await leader.start();
    await leader.sql('insert into numbers select generate_series(1, 500)');
    await standby.until('(select count(*) from numbers) = 1000');
    const { position, resumesAt } = await standby.report();
    await driver.detach(standby.exec, { term: 1, name: A });
    leader.stop();
    leader.shell('rm -r "$PGDATA" && mv "$PGDATA.before" "$PGDATA"');
    await leader.start();
    expect((await leader.report()).position).toBeGreaterThan(resumesAt);
    // No record begins within this one.
    await write("select pg_logical_emit_message(true, 'test', repeat(' ', 200000))");
    expect((await leader.report()).position).toBeGreaterThan(position);
    expect(await hasDiverged(), 'before the standby has connected').toBe(true);

    await attach(standby, 1, A);
    await standby.until('pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 65536');
    expect(await hasDiverged(), 'after it has fetched the log over its own').toBe(true);
    await until('its replay has stopped', async () => (await standby.report()).hasUnreplayedLog);
    expect(await standby.report()).toMatchObject({ isOverwritten: false });
    await driver.markOverwritten(standby.exec, { term: 1 });
    expect(await standby.report()).toMatchObject({ isOverwritten: true });
  });

  it('notices a rollback to before an earlier report, and no ordinary restart', async () => {
    const [leader] = await armed();
    const mark = async () => markOf(await leader.report());
    const rewrittenBefore = async (earlier) => (await driver.report(leader.exec, { mark: earlier })).rewrittenBefore;
    const insert = 'insert into numbers select generate_series(1, 500)';
    for (const each of [insert, 'select pg_switch_wal()', 'select pg_switch_wal(); checkpoint']) {
      await leader.sql(each);
      const earlier = await mark();
      expect(earlier.digest).toHaveLength(64);
      await leader.restart();
      await leader.sql('set synchronous_commit = local', insert);
      expect(await rewrittenBefore(earlier), `after ${each}`).toBeNull();
    }
    leader.stop();
    leader.shell('cp -a "$PGDATA" "$PGDATA.before"');
    await leader.start();
    await leader.sql('set synchronous_commit = local', insert);
    const earlier = await mark();
    leader.stop();
    leader.shell('rm -r "$PGDATA" && mv "$PGDATA.before" "$PGDATA"');
    await leader.start();
    // The same statement gives records at the same positions.
    await leader.sql('set synchronous_commit = local', insert, insert);
    expect(await rewrittenBefore(earlier)).toBe(earlier.position);
    expect(await rewrittenBefore({ ...earlier, timeline: 2 })).toBeNull();
    expect(await rewrittenBefore({ ...earlier, position: 2 ** 40 }), 'a segment that it lacks').toBe(2 ** 40);
    expect(await rewrittenBefore({ ...earlier, position: 100 }), 'a segment that it has removed').toBeNull();
  });

  it('notices a rollback although both logs end at the same switch of segments', async () => {
    const [leader, standby] = await armed();
    const writeAndSwitch = (rows: number) =>
      leader.sql(
        'set synchronous_commit = local',
        `insert into numbers select generate_series(1, ${rows})`,
        'select pg_switch_wal()',
      );
    await writeAndSwitch(1);
    await leader.sql('checkpoint');
    leader.stop();
    leader.shell('cp -a "$PGDATA" "$PGDATA.before"');
    await leader.start();
    await writeAndSwitch(500);
    await standby.until("(pg_last_wal_replay_lsn() - '0/0') % 1048576 = 0 and (select count(*) from numbers) = 501");
    await driver.detach(standby.exec, { term: 1, name: A });
    leader.stop();
    leader.shell('rm -r "$PGDATA" && mv "$PGDATA.before" "$PGDATA"');
    await leader.start();
    await writeAndSwitch(2);
    await leader.sql('checkpoint');
    expect(await driver.hasDiverged(leader.exec, standby.exec, { timeline: 1 })).toBe(true);
  });

  it('does not prove a wait for a standby that has the log but cannot replay it', async () => {
    const [leader, standby] = await armed();
    await standby.freeze('startup');
    await leader.sql('insert into numbers values (1)');
    await standby.until('pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()');
    await leader.sql('insert into numbers values (2)');
    expect(await driver.prove(leader.exec, { term: 1, names: [A] })).toBe(false);
    expect(await standby.report(), 'its replay is only slow').toMatchObject({ hasUnreplayedLog: false });
  });

  it('drops the mark of an overwritten log once the standby replays again', async () => {
    const [leader, standby] = await armed();
    await driver.markOverwritten(standby.exec, { term: 1 });
    await leader.sql('insert into numbers values (1)');
    await standby.until('exists (select from numbers)');
    expect(await standby.report()).toMatchObject({ isOverwritten: false });
  });

  it('fences the leader across restarts, refuses older terms, and logs no password', async () => {
    const [leader, a, b] = await armed([A, B]);
    await driver.detach(a.exec, { term: 2, name: A });
    expect(await leader.acknowledges(1)).toBe(true);
    await expect(driver.detach(b.exec, { term: 2, name: A })).rejects.toThrow('it is not the standby');
    const position = await driver.detach(b.exec, { term: 2, name: B });
    expect(await driver.detach(a.exec, { term: 2, name: A })).toBeLessThan(position);
    expect(await leader.acknowledges(2)).toBe(false);

    // This rewrites the file that has Perdure's settings.
    await b.sql("alter system set work_mem = '5MB'");
    await b.restart();
    await leader.restart();
    expect(await b.report()).toMatchObject({ name: B, term: 2, isAttached: false, isStreaming: false });
    expect(await driver.detach(b.exec, { term: 2, name: B })).toBeGreaterThanOrEqual(position);
    await expect(attach(b, 1, B)).rejects.toThrow('the server is at 2');
    await expect(driver.promote(b.exec, { term: 1, slots: [] })).rejects.toThrow('the server is at 2');
    await expect(driver.waitFor(leader.exec, { term: 0, names: [], ...KEEP })).rejects.toThrow('the server is at 1');

    // Under its own name, a standby replicates and acknowledges nothing.
    await attach(a, 2, null);
    await untilConnected(leader, 'walreceiver');
    expect(await leader.acknowledges(3)).toBe(false);

    await driver.promote(b.exec, { term: 2, slots: [] });
    expect(await b.sql(ROWS)).toBe('{1}');
    for (const member of [leader, a, b]) expect(member.log()).not.toContain('top-secret');
    expect(a.log()).toContain('parameter "primary_conninfo" changed');
  });

  it("promotes a standby with the leader's present settings, and keeps it from acknowledging commits", async () => {
    const [leader, standby] = await armed([A], (member) => {
      member.append('postgresql.conf', "include_dir 'conf.d'");
      member.write('conf.d/old.conf', 'log_connections = on');
    });
    rmSync(join(leader.data, 'conf.d/old.conf'));
    leader.write('conf.d/new one.conf', 'temp_buffers = 9MB');
    leader.write('empty.conf', '# Nothing yet');
    leader.write('../beside/more.conf', 'work_mem = 7MB');
    writeFileSync(join(leader.data, '../.user_scripts_initialized'), '', { mode: 0 });
    leader.append('postgresql.conf', "include 'empty.conf'\ninclude '../beside/more.conf'");
    leader.write('barred', 'copier');
    leader.write('pg_hba.conf', `local all @barred reject\n${leader.read('pg_hba.conf')}`);
    await leader.sql("alter system set application_name = 'a \\ ''b'''", 'select pg_reload_conf()');
    const { settings } = await leader.report();
    expect((await standby.report()).settings).not.toBe(settings);
    await driver.copySettings(leader.exec, standby.exec, { term: 1 });
    expect((await standby.report()).settings).toBe(settings);
    const cutShort = async (command) => (await leader.exec(command)).slice(0, -5);
    await expect(driver.copySettings(cutShort, standby.exec, { term: 1 })).rejects.toThrow('cut short');
    await driver.waitFor(leader.exec, { term: 2, names: [A, B], ...KEEP });
    expect((await leader.report()).settings, 'the digest after a step').toBe(settings);

    const step = { term: 3, slots: ['other'] };
    await expect(driver.promote(standby.exec, step)).rejects.toThrow('it is not detached');
    await expect(driver.promote(leader.exec, step)).rejects.toThrow('it is not detached');
    await driver.detach(standby.exec, { term: 2, name: A });
    await expect(driver.promote(standby.exec, step)).rejects.toThrow('it is not detached in this term');
    await driver.detach(standby.exec, { term: 3, name: A });
    await driver.promote(standby.exec, step);
    expect(await standby.acknowledges(0)).toBe(false);
    // A chart starts it as a standby again if its pod restarts before the swap.
    standby.write('standby.signal', '');
    await standby.restart();
    await driver.promote(standby.exec, step);
    await driver.stop(standby.exec, standby.data);
    await standby.start();

    expect(await standby.report()).toMatchObject({ role: 'leader', term: 3, waitsFor: [NO_STANDBY], settings });
    expect(await standby.acknowledges(2), 'after a restart').toBe(false);
    await driver.waitFor(standby.exec, { term: 3, names: [], ...KEEP });
    const inEffect = `select array(select name || setting from pg_settings where source = 'configuration file' and name !~ '^(sync|wal_keep)'),
      array(select (user_name, auth_method) from pg_hba_file_rules)`;
    expect(await standby.sql(inEffect)).toBe(await leader.sql(inEffect));
    expect(await standby.sql('select slot_name from pg_replication_slots')).toBe('other');
    expect(await standby.acknowledges(1)).toBe(true);
  });

  it("gives a running standby the leader's rules and settings", async () => {
    const [leader, standby] = await armed();
    const adopt = async () => {
      await driver.copySettings(leader.exec, standby.exec, { term: 1 });
      return postgresqlStandbySet.adoptSettings(standby.exec, { term: 1 });
    };
    leader.write('pg_hba.conf', `local all copier reject\n${leader.read('pg_hba.conf')}`);
    expect(await adopt(), 'needs a restart').toBe(false);
    await expect(standby.exec(['psql', '-U', 'copier', 'postgres', '-c', 'select'])).rejects.toThrow('rejects');
    await leader.sql('alter system set max_connections = 30');
    expect(await adopt(), 'needs a restart').toBe(true);
    expect(await standby.report()).toMatchObject({ name: A, isAttached: true });
  });

  it('promotes despite a query that blocks the replay and an incomplete record', async () => {
    const [leader, standby] = await armed([A], (member) => {
      member.append('postgresql.conf', 'max_standby_streaming_delay = -1\nmax_standby_archive_delay = -1');
    });
    standby.sql('select pg_sleep(600), (select count(*) from numbers)').catch(() => {});
    await standby.until("exists (select from pg_stat_activity where wait_event = 'PgSleep')");
    await leader.sql('truncate numbers; insert into numbers values (1)');
    // The standby gets only what fits into the sockets' buffers.
    const thaw = await standby.freeze('walreceiver');
    const end = await leader.sql(
      'set synchronous_commit = local',
      "select pg_logical_emit_message(true, 'test', repeat(' ', 30000000)) - '0/0'",
    );
    await leader.until('exists (select from pg_stat_replication where sent_lsn - flush_lsn > 100000)');
    leader.stop();
    thaw();
    await standby.until('not exists (select from pg_stat_wal_receiver where pid is not null)');

    const position = await driver.detach(standby.exec, { term: 2, name: A });
    expect(position).toBeLessThan(Number(end));
    await driver.promote(standby.exec, { term: 2, slots: [] });
    await driver.stop(standby.exec, standby.data);
    await standby.start();
    expect(await standby.sql(ROWS)).toBe('{1}');
    expect((await standby.report()).position).toBeGreaterThanOrEqual(position);
  });

  it("turns the leader's files into a standby of its successor", async () => {
    const [leader, standby] = await armed();
    await leader.sql('insert into numbers values (1)');
    const { position: since } = await leader.report();
    await driver.flush(leader.exec);
    expect(await driver.hasSeenShutdown(standby.exec, { term: 2, since })).toBe(false);
    await driver.demote(leader.exec, standby.exec, { term: 2 });
    await driver.stop(leader.exec, leader.data);
    await driver.detach(standby.exec, { term: 2, name: A });
    expect(await driver.hasSeenShutdown(standby.exec, { term: 2, since })).toBe(true);
    await driver.promote(standby.exec, { term: 2, slots: [] });
    await driver.stop(standby.exec, standby.data);

    renameSync(leader.data, `${standby.data}.next`);
    renameSync(standby.data, leader.data);
    renameSync(`${standby.data}.next`, standby.data);
    await leader.start();
    await standby.start();
    await attach(standby, 3, B);
    await driver.waitFor(leader.exec, { term: 3, names: [B], ...KEEP });
    await untilProved(leader, 3, [B]);
    expect(await leader.acknowledges(2)).toBe(true);
    await standby.until(`(${ROWS}) = '{1,2}'`);
    for (const member of [leader, standby]) expect(member.log()).not.toContain('top-secret');
  });

  it('lets a demoted leader acknowledge nothing until it has resumed and has its standby back', async () => {
    const [leader, standby] = await armed();
    await driver.demote(leader.exec, standby.exec, { term: 2 });
    await driver.detach(standby.exec, { term: 2, name: A });
    await leader.restart();
    expect((await leader.report()).role).toBe('follower');
    await driver.resume(leader.exec, { term: 2 });
    await leader.restart();
    expect(await leader.acknowledges(1)).toBe(false);
    await attach(standby, 2, A);
    await untilProved(leader, 2, [A]);
  });

  it("returns to the user's own settings, and works despite them", async () => {
    const own = `synchronous_standby_names = 'theirs'\ndefault_transaction_isolation = serializable\nstatement_timeout = 900`;
    const [leader, standby] = await armed([A], (member) => member.append('postgresql.conf', own));
    expect(await leader.report()).toMatchObject({ waitsFor: [A], ownWait: ['theirs'] });
    expect(await leader.sql('show wal_keep_size')).toBe('64MB');
    leader.append('postgresql.conf', 'wal_keep_size = 3MB');
    await driver.waitFor(leader.exec, { term: 2, names: [A], ...KEEP });
    expect(await leader.sql('show wal_keep_size')).toBe('3MB');

    await driver.waitFor(leader.exec, { term: 3, names: [], keepBytes: 0 });
    await attach(standby, 3, null);
    expect(await leader.sql('show synchronous_standby_names')).toBe('theirs');
    expect(await standby.sql('show wal_keep_size')).toBe('0');
    expect(await standby.report()).toMatchObject({ name: null, isAttached: true, settings: null });
  });

  it('names what rules out a failover', async () => {
    const leader = await startLeader(template);
    const withSql = async (change: string[], undo: string[]) => {
      await leader.sql(...change);
      const code = await obstacleOf(leader);
      await leader.sql(...undo);
      return code;
    };
    const withLine = async (file: string, line: string) => {
      const before = leader.read(file);
      leader.append(file, line);
      const code = await obstacleOf(leader);
      leader.write(file, before);
      return code;
    };
    expect(await withSql(['alter role copier set synchronous_commit = off'], ['alter role copier reset all'])).toBe(
      'PostgresAsynchronous',
    );
    const subscribe = "create subscription s connection 'host=/none' publication p with (connect = false)";
    expect(await withSql([subscribe, 'alter subscription s enable'], ['alter subscription s disable'])).toBe(
      'PostgresAsynchronous',
    );
    expect(await withLine('postgresql.conf', "synchronous_standby_names = '2 (x, y)'")).toBe('PostgresStrongerWait');
    expect(await withLine('postgresql.conf', 'no such setting')).toBe('PostgresBrokenSettings');
    expect(await withLine('pg_hba.conf', 'host all')).toBe('PostgresBrokenSettings');
    expect(await withLine('pg_hba.conf', 'hostssl all all all reject')).toBeUndefined();
    expect(await withLine('postgresql.conf', 'shared_buffers = 3MB')).toBeUndefined();
    leader.write('postgresql.conf', leader.read('postgresql.conf').replaceAll(/^shared_buffers/gm, '#'));
    expect(await obstacleOf(leader), 'after a removal that needs a restart').toBeUndefined();
    renameSync(join(leader.data, 'pg_hba.conf'), join(leader.data, 'moved'));
    expect((await leader.report()).role).toBe('leader');
    renameSync(join(leader.data, 'moved'), join(leader.data, 'pg_hba.conf'));

    const otherMount = leader.shell('mktemp -d -p /dev/shm').trim();
    onTestFinished(() => rmSync(otherMount, { recursive: true }));
    const withTablespace = (path: string) => withSql([`create tablespace t location '${path}'`], ['drop tablespace t']);
    expect(await withTablespace(leader.shell('mktemp -d -p "$HOME"').trim())).toBeUndefined();
    expect(await withTablespace(otherMount)).toBe('PostgresOutsideVolume');

    await leader.restart('-c synchronous_standby_names=');
    expect(await obstacleOf(leader)).toBe('PostgresSettingOnCommandLine');
    leader.stop();
    leader.shell('mv "$PGDATA/pg_wal" "$1" && ln -s "$1/pg_wal" "$PGDATA"', otherMount);
    await leader.start();
    expect(await obstacleOf(leader)).toBe('PostgresOutsideVolume');
    leader.stop();
  });
});
