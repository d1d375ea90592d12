// The standbys that the operator runs for a single PostgreSQL. standbys-changes.test.ts takes them through the changes.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { canRun, Site } from '../rig/backups/site.ts';
import { SingleServer } from '../rig/failover/single-server.ts';
import { retry, succeeds, until } from '../rig/waiting.ts';

describe.skipIf(!canRun || !hasPostgres)('a single server with failover', { timeout: 1_200_000 }, () => {
  const site = new Site();
  const db = new SingleServer(site);
  const store = () => `${site.home}/store`;

  beforeAll(async () => {
    await site.start();
    await db.install('single', 'postgres:15');
  }, 600_000);

  afterAll(() => {
    db.writer?.stop();
    return site.remove();
  });

  it('is refused while it has rows that no standby would have', async () => {
    await db.sql('create unlogged table cache as select 1');
    await expect(db.run('protect', 'sts/db', '--failover', '--yes')).rejects.toThrow('--accept volatile-data');
    expect(await db.kube.ok(['get', 'datapolicies', '-o', 'name'])).toBe('');
    await db.sql('drop table cache');
  });

  it('gets two standbys on other nodes, which serve reads', async () => {
    const { failover, armsFailover } = await db.run('protect', 'sts/db', '--failover', '--yes');
    expect([failover.state, armsFailover.waitMs > 0]).toEqual(['armed', true]);
    await db.settled();
    const { items: pods } = await db.kube.json(['get', 'pods']);
    expect(new Set(pods.map(({ spec }) => spec.nodeName)).size).toBe(3);
    expect(await retry('a standby answers', () => db.through('db-follower', 'select pg_is_in_recovery()'))).toBe('t');
  });

  it("gives them the leader's access rules and settings", async () => {
    await db.sql("alter system set work_mem = '7MB'");
    await db.kube.ok([
      'exec',
      'db-0',
      '--',
      'sh',
      '-c',
      'sed -i "1i host all former all reject" "$PGDATA/pg_hba.conf"',
    ]);
    await db.sql('select pg_reload_conf()');
    const query = "select current_setting('work_mem'), count(*) from pg_hba_file_rules where user_name = '{former}'";
    await until('a standby has them', async () => (await db.sql(query, db.standby(1))) === '7MB|1');
  });

  it('puts back a wait that has been removed from the configuration', async () => {
    await db.sql('alter system reset synchronous_standby_names');
    const saved = "select count(*) from pg_file_settings where setting like 'ANY 1 (perdure%'";
    await until('it is back', async () => (await db.sql(saved)) === '1');
    await db.settled();
  });

  it('fails over without a loss, and its log continues', async () => {
    await db.run('backup', 'sts/db', store());
    const { spec } = await db.kube.json(['get', 'pod', 'db-0']);
    const volume = async () => `pv/${(await db.kube.json(['get', 'pvc', 'data-db-0'])).spec.volumeName}`;
    await db.kube.ok(['patch', await volume(), '-p', '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}']);
    await site.perdure.command(['fault', 'inject', 'partition', `node/${spec.nodeName}`]);
    await until('it has failed over', async () => (await db.status()).failover.timeline === 2);
    await site.perdure.command(['fault', 'heal', '--all']);
    await db.settled();
    expect((await db.kube.json(['get', await volume()])).spec.persistentVolumeReclaimPolicy).toBe('Retain');
    const acknowledged = db.writer.writes.map(({ n }) => String(n));
    const at = new Date().toISOString();
    await db.run('backup', 'sts/db', store(), '--log');
    await site.run('restore', `${store()}/db`, `--at=${at}`, '-n', 'single', '--name=copy');
    expect((await db.sql('table ledger', 'copy-0')).split('\n')).toEqual(expect.arrayContaining(acknowledged));
    expect(await db.sql('show synchronous_standby_names', 'copy-0')).toBe('');
    expect((await db.kube.json(['get', 'datapolicy', 'copy'])).spec.failover).toBeUndefined();
  });

  it('replaces a leader that keeps crashing on a damaged volume', async () => {
    const { timeline } = (await db.status()).failover;
    const damage = 'cd "$PGDATA"; truncate -s 8 global/pg_control; kill -QUIT "$(head -n 1 postmaster.pid)"';
    // The command ends with the container.
    await succeeds(db.kube.ok(['exec', 'db-0', '--', 'sh', '-ec', damage]));
    await until('it has failed over', async () => (await db.status()).failover.timeline > timeline);
    await db.settled();
  });

  /** As an application that creates its tables when it starts, and tries again if it cannot connect. */
  const writeAsOwner = (n: number) => {
    const query = `create table if not exists notes (n int); insert into notes values (${n})`;
    const login = { PGUSER: 'postgres', PGPASSWORD: 'test' };
    return retry(`the write of ${n} is acknowledged`, () => db.through('db-clients', query, login));
  };

  const pause = (paused: boolean) =>
    db.kube.ok(['patch', 'datapolicy/db', '--type=merge', '-p', JSON.stringify({ spec: { paused } })]);
  const condition = async () => (await db.status()).conditions.find(({ type }) => type === 'CanFailOver');

  async function loseVolume() {
    await db.kube.ok(['annotate', '--overwrite', 'datapolicy/db', 'perdure.dev/let-go=db-0']);
    await db.kube.ok(['delete', 'pvc/data-db-0', 'pod/db-0']);
  }

  it('replaces a leader that starts empty before it acknowledges anything', async () => {
    await loseVolume();
    await writeAsOwner(1);
    await db.settled();
    expect(await db.sql('table notes')).toBe('1');
  });

  it('silences an empty leader that has acknowledged a write, and leaves the choice to the user', async () => {
    await pause(true);
    await until('the operator has seen the pause', async () => (await condition()).reason === 'PolicyPaused');
    await loseVolume();
    await writeAsOwner(2);
    await pause(false);
    await until('the operator refuses', async () => (await condition()).message.includes('may have acknowledged'));
    expect(await db.sql('show synchronous_standby_names')).toContain('perdure_nobody');
    expect(await db.sql('table notes')).toBe('2');
    await expect(db.run('switchover', 'sts/db', '--yes')).rejects.toThrow('--accept lost-commits');
    const { stdout: advice } = await site.spawn('why', 'sts/db', '-n', 'single').done;
    for (const way of ['--accept lost-commits', '--no-failover']) expect(advice).toContain(way);
    // The exit status reports the loss.
    await expect(db.run('switchover', 'sts/db', '--yes', '--accept=lost-commits')).rejects.toMatchObject({ code: 2 });
    await db.settled();
    expect(await db.sql('table notes')).toBe('1');
  });

  it('commits without them once failover is off, and keeps their claims', async () => {
    const { failover } = await db.run('protect', 'sts/db', '--no-failover', '--yes');
    expect(failover.message).toContain('data-db-standby-0');
    const since = Date.now();
    await until('a write is acknowledged', () => db.writer.hasWrittenSince(since));
    const kinds = 'statefulsets,services,secrets,networkpolicies,pdb,pvc';
    const left = async () =>
      (await db.kube.ok(['get', kinds, '-l', 'perdure.dev/standby-of', '-o', 'name'])).trim().split('\n');
    await until('only the claims are left', async () => (await left()).length === 2);
    expect(await left()).toEqual([0, 1].map((ordinal) => `persistentvolumeclaim/data-${db.standby(ordinal)}`));
    const traces =
      "select count(*) from pg_roles where rolname ~ 'perdure' union all select count(*) from pg_hba_file_rules where user_name::text ~ 'perdure'";
    expect(await db.sql(traces)).toBe('0\n0');
  });

  it('silences a leader whose volume was rolled back, and leaves its standbys running', async () => {
    await db.run('protect', 'sts/db', '--failover', '--yes');
    await db.settled();
    const inLeader = (script: string) => db.kube.ok(['exec', 'db-0', '--', 'sh', '-ec', script]);
    await inLeader('pg_basebackup -U postgres -D "$PGDATA.before" -c fast -N');
    await writeAsOwner(3);
    await pause(true);
    await until('the operator has seen the pause', async () => (await condition()).reason === 'PolicyPaused');
    await inLeader('mv "$PGDATA" "$PGDATA.after"; mv "$PGDATA.before" "$PGDATA"');
    await db.kube.ok(['annotate', '--overwrite', 'datapolicy/db', 'perdure.dev/let-go=db-0']);
    await db.kube.ok(['delete', 'pod/db-0']);
    const grow = "set synchronous_commit = local; select pg_logical_emit_message(true, 'test', repeat(' ', 20000000))";
    await until("its log has outgrown the standbys'", () => succeeds(db.sql(grow)));
    await pause(false);
    await until('the operator refuses', async () => (await condition()).message.includes('Dump that from a standby'));
    expect(await db.sql('show synchronous_standby_names')).toContain('perdure_nobody');
    await expect(db.run('switchover', 'sts/db', '--yes', '--accept=lost-commits')).rejects.toThrow('could destroy');
    expect(await db.sql('select max(n) from notes', db.standby(0))).toBe('3');
    const turnOff = (...more: string[]) => db.run('protect', 'sts/db', '--no-failover', '--yes', ...more);
    await expect(turnOff()).rejects.toThrow('--accept lost-commits');
    // The command fails, because the DataPolicy still reports the loss.
    const { code, stdout } = await turnOff('--accept=lost-commits').catch((error) => error);
    expect([code, JSON.parse(stdout).failover.state]).toEqual([1, 'off']);
    await writeAsOwner(4);
  });
});
