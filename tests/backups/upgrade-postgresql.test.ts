import { basename } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { CONFIG_MAPS, PERSISTENT_VOLUME_CLAIMS, PODS } from '../../src/client/resources.ts';
import { cluster, install, LANES, STRIDE, start } from '../rig/backups/shop.ts';
import { canRun } from '../rig/backups/site.ts';
import { recordUpgrade } from '../rig/backups/upgrades.ts';
import { QUOTA, quotaLimits } from '../rig/harsh.ts';
import { canBuild, importImage, versionOf } from '../rig/images/database-images.ts';
import { retry, until } from '../rig/waiting.ts';

const IMAGES = ['postgres:13', 'postgres:18', 'postgres:13-alpine', 'postgres:18-alpine'];
const CLONE = `[ "$HOSTNAME" = db-0 ] || [ -s "$PGDATA/PG_VERSION" ] ||
  until PGPASSWORD=test pg_basebackup -h db-0.db -U postgres -D "$PGDATA" -R -c fast -S replica; do sleep 1; done`;

const version13 =
  (edit = (_container, _spec) => {}) =>
  (spec) => {
    const [container] = spec.template.spec.containers;
    container.image = 'postgres:13';
    spec.persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete', whenScaled: 'Delete' };
    edit(container, spec);
  };
const command = (shop, ...more) => ['upgrade', 'sts/db', '--image=postgres:18', '--backup-to', shop.store, ...more];
const major = async (shop) => (await shop.sql('show server_version')).slice(0, 2);

/** Inserts rows until the returned function is called, which resolves with those that were acknowledged. */
function keepWriting(shop) {
  const acknowledged: string[] = [];
  let isStopped = false;
  const writing = (async () => {
    for (let n = 0; !isStopped; n++)
      await retry('a write succeeds', () => shop.sql(`insert into numbers values (${++n}) returning n`)).then((each) =>
        acknowledged.push(each),
      );
  })();
  return () => {
    isStopped = true;
    return writing.then(() => acknowledged);
  };
}

describe.skipIf(!canRun || !IMAGES.every(canBuild))(
  'PostgreSQL 13 to 18',
  { timeout: 3_600_000, concurrent: true },
  () => {
    beforeAll(async () => {
      await start();
      for (const image of IMAGES) await importImage(cluster.perdure!, image);
    }, 600_000);

    it('keeps every row, the extensions and the settings, rebuilds the replica, and goes back', async (test) => {
      const shop = await install(
        'major',
        test,
        version13((container, spec) => {
          container.args.push('-c', 'shared_preload_libraries=pg_stat_statements');
          const { image, env, volumeMounts } = container;
          spec.template.spec.initContainers = [
            { name: 'clone', image, env, volumeMounts, command: ['sh', '-c', CLONE] },
          ];
        }),
      );
      await shop.exec('db-0', ['sh', '-c', 'echo host replication all all md5 >>$PGDATA/pg_hba.conf']);
      await shop.sql("alter system set work_mem = '7MB'");
      await shop.sql("select pg_reload_conf(), pg_create_physical_replication_slot('replica')");
      await shop.sql(`create extension hstore; create extension pg_stat_statements; create table numbers (n int); create index on witness (value);
      create unlogged table tags as select 'a=>1'::hstore tag`);
      const [set] = await shop.sets();
      const hard = quotaLimits([{ kind: 'StatefulSet', spec: { ...set.spec, replicas: 2 } }], 1024);
      await shop.kube.ok(['patch', 'quota', QUOTA, '-p', JSON.stringify({ spec: { hard } })]);
      await shop.kube.ok(['scale', 'sts/db', '--replicas=2']);
      const before = await shop.digest();
      await retry('the replica streams', () => shop.run(command(shop, '--dry-run')));
      const stopWriting = keepWriting(shop);
      const result = await shop.run(command(shop, '--accept=partial-backup')).finally(stopWriting);
      const acknowledged = await stopWriting();
      expect(result.steps.map(({ name }) => name)).toEqual(['backup', 'rehearse', 'convert', 'check']);
      expect([await major(shop), await shop.digest()]).toEqual(['18', before]);
      expect((await shop.sql('select n from numbers')).split('\n')).toEqual(expect.arrayContaining(acknowledged));
      expect(
        await shop.sql(`select tag['a'], current_setting('work_mem'), (select state from pg_stat_replication),
        (select bool_and(installed_version = default_version) from pg_available_extensions) from tags`),
      ).toBe('1|7MB|streaming|t');

      await shop.write();
      await shop.run(result.wayBack.command.split(' ').slice(1));
      expect([await shop.digest(), await major(shop)]).toEqual([before, '13']);
      await until(
        'the old replica streams',
        async () => (await shop.sql('select state from pg_stat_replication')) === 'streaming',
      );
      recordUpgrade('postgresql', versionOf('postgres:13'), versionOf('postgres:18'));
    });

    it('goes to another C library within a major version only if it may rebuild the indexes', async (test) => {
      const scripts = { getconf: '#!/bin/sh\necho glibc 9.9\n' };
      await importImage(cluster.perdure!, 'postgres:13', { as: 'postgres:13-other', scripts });
      const shop = await install('order', test, version13());
      await shop.sql("create collation own (locale = 'C'); create index sorted on witness (value collate own)");
      const state = () => shop.sql("select pg_relation_filenode('sorted')");
      const before = await state();
      await shop.run(command(shop, '--image=postgres:13-alpine', '--no-backup', '--accept=downtime'));

      const other = command(shop, '--image=postgres:13-other', '--accept=downtime');
      await expect(shop.run(other)).rejects.toThrow(/not changed.*C library is glibc 9\.9.*--accept sort-order/);
      expect([await state(), await shop.names(PODS)]).toEqual([before, ['db-0']]);
      await shop.run([...other, '--accept=sort-order']);
      expect(await state()).not.toBe(before);
    });

    it('keeps names that are not ASCII among several encodings, and continues the history of its backups', async (test) => {
      const shop = await install('names', test, version13());
      await shop.sql("create role andré login password 'x'");
      await shop.sql("create database café owner andré template template0 encoding 'LATIN1'");
      const inCafe = (query: string) => shop.exec('db-0', ['psql', '-U', 'postgres', '-d', 'café', '-qAtc', query]);
      await inCafe('create table crème as select chr(233) as letter');
      const state = async () => [
        await inCafe('select ascii(letter) from crème'),
        await shop.sql(`select datname, encoding, rolname, rolpassword from pg_database
          join pg_authid r on r.oid = datdba where datname !~ '^(template|postgres)'`),
      ];
      const before = await state();
      const { backup } = await shop.run(command(shop, '--no-rehearsal'));
      expect([await major(shop), await state()]).toEqual(['18', before]);
      const { retention } = await shop.run(['backup', 'sts/db', shop.store, '--keep=1']);
      expect(retention.backups).toEqual([{ name: basename(backup), reason: 'Outdated' }]);
    });

    it('only warns of a table that cannot be analyzed', async (test) => {
      const shop = await install('analyze', test, version13());
      await shop.sql(`create function twice(int) returns int immutable language sql as 'select 2 * $1';
        create function key(n int) returns int immutable language plpgsql as 'begin return twice(n); end';
        create table a as select 1 n; create index on a (key(n)); create table z as select 1 n`);
      const { warnings } = await shop.run(command(shop, '--no-backup'));
      expect(warnings.join()).toMatch(/run ANALYZE: .*twice/);
      expect(await shop.sql("select count(*) from pg_stats where tablename = 'z'")).toBe('1');
    });

    it('changes nothing if a check of pg_upgrade fails', async (test) => {
      const shop = await install('check', test, version13());
      // The extension of that name would be refused before pg_upgrade runs.
      await shop.sql("create function gone(text) returns bool language c as '$libdir/adminpack', 'pg_file_unlink'");
      const state = async () => [
        await shop.digest(),
        (await shop.sets())[0].spec,
        await shop.names(PERSISTENT_VOLUME_CLAIMS),
        (await shop.names(CONFIG_MAPS)).filter((name) => name !== 'perdure-history-db'),
      ];
      const [before, pod] = [await state(), await shop.pod('db-0')];
      await expect(shop.run(command(shop))).rejects.toThrow(/not changed.*pg_upgrade failed.*adminpack/);
      expect([await state(), (await shop.pod('db-0')).metadata.uid]).toEqual([before, pod.metadata.uid]);
      await expect(shop.run(command(shop, '--no-backup'))).rejects.toThrow(/undone.*adminpack/s);
      expect(await state()).toEqual(before);
    });

    it("moves to the layout of version 18's image, with its WAL and a tablespace on another volume", async (test) => {
      const shop = await install(
        'layout',
        test,
        version13((container, spec) => {
          container.image = 'postgres:13-alpine';
          container.env = [
            ...container.env.filter(({ name }) => name === 'POSTGRES_PASSWORD'),
            { name: 'POSTGRES_INITDB_ARGS', value: '--no-sync -k --waldir=/more/wal' },
          ];
          container.volumeMounts = [
            { name: 'data', mountPath: '/var/lib/postgresql/data' },
            { name: 'more', mountPath: '/more' },
          ];
          spec.template.spec.securityContext = { fsGroup: 999 };
          spec.volumeClaimTemplates.push({ ...spec.volumeClaimTemplates[0], metadata: { name: 'more' } });
          // initdb refuses a directory that has lost+found.
          const { image, volumeMounts } = container;
          const command = ['rm', '-rf', '/var/lib/postgresql/data/lost+found'];
          spec.template.spec.initContainers = [{ name: 'prepare', image, volumeMounts, command }];
        }),
        { restricted: "only root can give the server the volume's top directory" },
      );
      await shop.exec('db-0', ['sh', '-c', 'mkdir /more/space && chown postgres /more/space']);
      await shop.sql("create tablespace more location '/more/space'");
      await shop.sql('alter table witness set tablespace more');
      const before = await shop.digest();
      await shop.run(command(shop, '--image=postgres:18-alpine', '--pgdata=/var/lib/postgresql/18/docker'));
      expect([
        await shop.digest(),
        await shop.exec('db-0', ['sh', '-c', 'readlink /var/lib/postgresql/18/docker/pg_wal; ls /more/space']),
      ]).toEqual([before, expect.stringMatching(/^\/more\/wal\nPG_18_\d+$/)]);
    });

    it('is finished by a second run after a kill at any write', async (test) => {
      let [count, kills] = [0, 0];
      const lane = async () => {
        for (;;) {
          count += STRIDE;
          const write = count;
          const shop = await install(`kill-${write}`, test, version13());
          const before = await shop.digest();
          if ((await shop.run(command(shop, '--no-backup'), write)) !== null) return;
          kills++;
          await shop.run(command(shop, '--no-backup'));
          expect([await shop.digest(), await major(shop)], `write ${write}`).toEqual([before, '18']);
          await shop.expectTidy();
          await shop.kube.ok(['delete', 'sts/db']);
        }
      };
      await Promise.all(Array.from({ length: LANES }, lane));
      console.log(`upgrade was killed after ${kills} different writes`);
      expect(kills).toBeGreaterThanOrEqual(Math.floor(30 / STRIDE));
    });
  },
);
