// The operator's standbys follow each change of their leader, under a writer.
import { writeFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { canRun, Site } from '../rig/backups/site.ts';
import { SingleServer, singleServer } from '../rig/failover/single-server.ts';
import { restrictedPod } from '../rig/harsh.ts';
import { canBuild, importImage } from '../rig/images/database-images.ts';
import { until } from '../rig/waiting.ts';

const IMAGES = ['postgres:15', 'postgres:18'];

describe.skipIf(!canRun || !IMAGES.every(canBuild))('standbys follow', { timeout: 1_800_000 }, () => {
  const site = new Site();
  const db = new SingleServer(site);
  const store = () => `${site.home}/store`;
  const claims = async () =>
    (await db.kube.json(['get', 'pvc', '-l', `perdure.dev/standby-of=${db.name},!perdure.dev/volume-set`])).items;
  const untilAll = (what: string, holds) => until(what, async () => (await claims()).filter(holds).length === 2);

  beforeAll(async () => {
    await site.start();
    for (const image of IMAGES) await importImage(site.perdure, image);
    await db.install('changes', IMAGES[0]);
    await db.run('protect', 'sts/db', '--failover', '--yes');
  }, 900_000);

  afterEach(() => db.settled(), 900_000);

  afterAll(() => {
    db.writer?.stop();
    return site.remove();
  });

  it('a switchover', () => db.run('switchover', 'sts/db', '--yes'));

  it('a rotation', () => db.run('rotate', 'sts/db', '--yes'));

  it('a limit that the leader raises with a restart', async () => {
    await db.sql('alter system set max_connections = 120');
    await db.kube.ok(['rollout', 'restart', 'sts/db']);
    for (const ordinal of [0, 1])
      await until(
        'a standby has it',
        async () => (await db.sql('show max_connections', db.standby(ordinal))) === '120',
      );
  });

  it('a resize', async () => {
    await db.run('resize', 'sts/db', '--to=2Gi', '--yes');
    await untilAll('the claims have grown', ({ spec }) => spec.resources.requests.storage === '2Gi');
  });

  it('a move to another class', async () => {
    await db.run('move', 'sts/db', '--storage-class=standard-retain', '--yes');
    await untilAll('the claims have that class', ({ spec }) => spec.storageClassName === 'standard-retain');
  });

  it('a leader that has removed the log which one of them needs', async () => {
    const uidOfLast = async () => (await claims()).find(({ metadata }) => metadata.name.endsWith('-1'))?.metadata.uid;
    const before = await uidOfLast();
    await db.sql("alter system set wal_keep_size = '1MB'; select pg_reload_conf()");
    await site.perdure.command(['fault', 'inject', 'pause', `pod/${db.standby(1)}`, '-n', 'changes']);
    await db.sql(`select pg_terminate_backend(pid) from pg_stat_replication where application_name like '%standby_1'`);
    await db.sql("select pg_logical_emit_message(false, 'test', ''), pg_switch_wal(); checkpoint;".repeat(5));
    await site.perdure.command(['fault', 'heal', '--all']);
    await until('it has a new claim', async () => ![before, undefined].includes(await uidOfLast()));
    await db.sql('alter system reset wal_keep_size; select pg_reload_conf()');
  });

  it('a new tablespace', async () => {
    await db.kube.ok(['exec', 'db-0', '--', 'mkdir', '/data/space']);
    await db.sql("create tablespace space location '/data/space'");
    const has = async (ordinal: number) =>
      (await db.sql("select count(*) from pg_tablespace where spcname = 'space'", db.standby(ordinal))) === '1';
    for (const ordinal of [0, 1]) await until('a standby has it', () => has(ordinal), 600_000);
    await db.sql('drop tablespace space');
  });

  it('a restore in place', async () => {
    await db.run('backup', 'sts/db', store());
    await db.sql('create table later ()');
    db.writer.stop();
    await db.run('restore', `${store()}/db`, '--in-place', '--yes');
    await db.startWriting();
    expect(await db.sql("select to_regclass('later') is null", db.standby(0))).toBe('t');
  });

  it('a major upgrade, and the way back', async () => {
    const major = async () => (await db.sql('show server_version', db.standby(0))).slice(0, 2);
    const { keptVolumes } = await db.run('upgrade', 'sts/db', `--image=${IMAGES[1]}`, '--no-backup', '--yes');
    await db.settled();
    expect(await major()).toBe('18');
    db.writer.stop();
    await db.run('volumes', 'use', keptVolumes[0], '--accept=later-writes');
    await db.startWriting();
    await db.settled();
    expect(await major()).toBe('15');
  });

  it('a migration to another chart', async () => {
    const items = singleServer('next', IMAGES[0]);
    items.at(-1).spec.template.spec = restrictedPod(items.at(-1).spec.template.spec);
    writeFileSync(`${site.home}/next.json`, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await db.run(
      'migrate',
      'sts/db',
      '-f',
      `${site.home}/next.json`,
      '--no-backup',
      '--accept=broken-connections',
      '--yes',
    );
    db.name = 'next';
  });
});
