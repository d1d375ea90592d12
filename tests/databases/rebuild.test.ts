import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PERSISTENT_VOLUME_CLAIMS, PODS, STORAGE_CLASSES } from '../../src/client/resources.ts';
import { startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { DIGEST, SEED } from '../rig/databases/mysql.ts';
import { makeRoom } from '../rig/install.ts';
import { until } from '../rig/waiting.ts';
import { PASSWORD } from '../troubles/databases/common.ts';
import { mariadb, mysql, sql } from '../troubles/databases/mysql.ts';
import { storageClassOf } from '../troubles/manifests.ts';
import { Stage } from '../troubles/stage.ts';

const STRIDE = Number(process.env.PERDURE_KILL_STRIDE ?? 1);
const EXTRAS = `CREATE TABLE shop.plain (n INT PRIMARY KEY) ENGINE = MyISAM; INSERT INTO shop.plain VALUES (1), (2);
CREATE EVENT shop.tick ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO INSERT INTO shop.first VALUES ()`;

/** As Bitnami's charts do: file positions, and a start script that sets up replication only on an empty volume. */
const byFilePosition = (subject) => ({
  ...subject,
  adapt(object) {
    subject.adapt(object);
    if (object.data?.['start.sh'])
      object.data['start.sh'] = object.data['start.sh']
        .replace('SOURCE_AUTO_POSITION = 1, ', '')
        .replace('slave_pos', 'no')
        .replace('mv new data', '$&; is_new=1')
        .replace('(until follow', '[ -z "$is_new" ] || $&');
    const [container] = object.spec?.template?.spec.containers ?? [];
    if (container) container.args = container.args.filter((arg: string) => !/gtid|relay-log/.test(arg));
  },
});

const CASES = Object.entries({
  mariadb,
  mysql,
  'mariadb-files': byFilePosition(mariadb),
  'mysql-files': byFilePosition(mysql),
}).filter(([name]) => process.env.PERDURE_DATABASES?.split(',').includes(name) ?? true);

describe.skipIf(!kubectl || process.getuid() !== 0)('perdure rebuild', { timeout: 5_400_000 }, () => {
  let cluster: Cluster;
  let api: Stage['api'];
  beforeAll(async () => {
    const images = CASES.flatMap(([, subject]) => subject.install()).filter(Boolean);
    cluster = await startCluster({ images: imagesFile('rebuild', images) });
    api = await connect(cluster);
    await api.create(STORAGE_CLASSES, storageClassOf(cluster, false));
  });
  afterAll(() => cluster?.remove());

  describe.for(CASES)('%s', ([name, subject]) => {
    const [primary, other, replica] = [0, 1, 2].map((ordinal) => `${subject.name}-${ordinal}`);
    const isMysql = subject.name === 'mysql';
    let stage: Stage;
    let primaryUid: string;

    async function perdure(args: readonly string[], killAfter?: number) {
      await makeRoom(stage.kube);
      const where = ['--yes', '-n', stage.kube.namespace, '--kubeconfig', cluster.kubeconfig];
      const env = { ...process.env, KILL_AFTER_WRITE: `${killAfter}` };
      const result = await startCli(
        [...args, ...where],
        killAfter ? { preload: 'tests/rig/kill-after-write.mjs', env } : {},
      ).done;
      console.log(name, args.join(' '), killAfter ?? '', `\n${result.stdout}${result.stderr}`);
      expect(result.stdout + result.stderr).not.toContain(PASSWORD);
      return result;
    }
    const rebuild = (flags: readonly string[] = [], killAfter?: number) =>
      perdure(['rebuild', `pod/${replica}`, '--timeout=5m', ...flags], killAfter);
    const volumes = async (): Promise<Record<string, string>> =>
      Object.fromEntries(
        (await api.list(stage.in(PERSISTENT_VOLUME_CLAIMS))).items.map(({ metadata, spec }) => [
          metadata.name,
          spec.volumeName,
        ]),
      );
    const onReplica = (statements: string) =>
      sql(
        stage,
        replica,
        isMysql ? `SET GLOBAL super_read_only = 0; ${statements}; SET GLOBAL super_read_only = 1` : statements,
      );

    /** The replica has a new volume with the primary's data, the old one is kept, and the primary was left alone. */
    async function expectRebuilt(before: Record<string, string>) {
      const after = await volumes();
      expect(after[`data-${replica}`]).not.toBe(before[`data-${replica}`]);
      expect(Object.values(after)).toEqual(expect.arrayContaining(Object.values(before)));
      expect(Object.keys(after)).toHaveLength(Object.keys(before).length + 1);
      expect((await api.list(stage.in(PODS))).items.filter(({ metadata }) => /restore/.test(metadata.name))).toEqual(
        [],
      );
      await stage.witness.findsAll(`on ${replica}`, () => subject.read(stage, replica));
      expect(await sql(stage, replica, DIGEST)).toBe(await sql(stage, primary, DIGEST));
      expect(await sql(stage, replica, 'SELECT COUNT(*) FROM shop.plain')).toBe('2');
      expect(await sql(stage, replica, 'SELECT status FROM information_schema.events')).toMatch(/SIDE_DISABLED/);
      const { metadata, status } = await stage.pod(primary);
      expect([metadata.uid, status.containerStatuses[0].restartCount]).toEqual([primaryUid, 0]);
    }

    beforeAll(async () => {
      stage = new Stage(cluster, api, subject);
      await stage.install();
      await sql(stage, primary, SEED);
      await sql(stage, primary, EXTRAS);
      await stage.healthy();
      // An empty replica can no longer get the data by replication.
      await until('the first binary log is purged', async () => {
        const logs = await sql(stage, primary, 'FLUSH LOCAL BINARY LOGS; SHOW BINARY LOGS');
        await sql(stage, primary, `PURGE BINARY LOGS TO '${logs.split('\n').at(-1).split('\t')[0]}'`);
        return !logs.includes('.000001') && !logs.includes('.000002');
      });
      primaryUid = (await stage.pod(primary)).metadata.uid;
      await stage.writer.call('resume', 100);
    });
    afterAll(() => stage?.remove());

    it('replaces a replica that has silently lost rows, which then acknowledges commits and survives a restart', async () => {
      const before = await volumes();
      await onReplica('SET sql_log_bin = 0; DELETE FROM shop.items WHERE n < 10');
      const { code, stderr } = await rebuild();
      expect(code, stderr).toBe(0);
      await expectRebuilt(before);
      expect(await stage.evict(replica)).toEqual([]);
      await stage.healthy();
      await sql(stage, other, 'STOP REPLICA IO_THREAD');
      await stage.writable('with the rebuilt replica as the only one');
      await sql(stage, other, 'START REPLICA');
    });

    it('needs --accept for errant transactions, and finds an account if no replica is connected', async () => {
      const before = await volumes();
      await onReplica('CREATE DATABASE errant');
      // Without GTIDs, MySQL keeps no record of such a write.
      if (name !== 'mysql-files')
        expect((await rebuild()).stderr).toMatch(/nothing was changed.*that the leader lacks/s);
      const semiSync = isMysql ? 'rpl_semi_sync_source_enabled' : 'rpl_semi_sync_master_enabled';
      await sql(stage, primary, `SET GLOBAL ${semiSync} = 0`);
      for (const pod of [other, replica]) await sql(stage, pod, 'STOP REPLICA');
      const { code, stderr } = await rebuild(['--accept=replica-data,later-writes']);
      await sql(stage, primary, `SET GLOBAL ${semiSync} = 1`);
      await sql(stage, other, 'START REPLICA');
      expect(code, stderr).toBe(0);
      await expectRebuilt(before);
      expect(await sql(stage, replica, "SHOW DATABASES LIKE 'errant'")).toBe('');
    });

    it('replaces a replica that cannot start', async () => {
      const before = await volumes();
      await stage.faults.restart(replica, 'rm data/ibdata1 data/mysql.ibd data/undo_00* || :');
      const { code, stderr } = await rebuild(['--accept=replica-data,later-writes']);
      expect(code, stderr).toBe(0);
      await expectRebuilt(before);
    });

    it('fails if the running replica differs, and leaves it replicating', async () => {
      const { uid } = (await stage.pod(replica)).metadata;
      const running = rebuild();
      const damage = async () =>
        (await stage.pod(replica)).metadata.uid !== uid &&
        onReplica('SET sql_log_bin = 0; UPDATE shop.items SET text = NULL WHERE n = 7').then(() => true);
      await until('the new replica is damaged', damage, 600_000);
      expect((await running).stderr).toContain(`differs from ${primary} in shop.items.`);
      await stage.healthy();
    });

    it.runIf(name === subject.name)('is finished by a second run after a kill at each write', async () => {
      for (let write = STRIDE; ; write += STRIDE) {
        const before = await volumes();
        const killed = await rebuild([], write);
        if (killed.signal === null) return expectRebuilt(before);
        await stage.writable('after the kill');
        const { code, stderr } = await rebuild();
        expect(code, stderr).toBe(0);
        await stage.witness.findsAll(`on ${replica}`, () => subject.read(stage, replica));
        expect(await sql(stage, replica, DIGEST)).toBe(await sql(stage, primary, DIGEST));
        expect(Object.values(await volumes())).toEqual(expect.arrayContaining(Object.values(before)));
      }
    });
  });
});
