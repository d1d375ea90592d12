// The proofs and limits of PostgreSQL's log. PERDURE_PG_REGRESS is the directory src/test/regress of the server's source.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { harmed, perdure } from '../rig/cli.ts';
import { kubectl, startCluster } from '../rig/cluster.ts';
import { parseManifests } from '../rig/database.ts';
import { backUp, psqlIn, restore } from '../rig/databases/commands.ts';
import { hasPostgres } from '../rig/databases/postgres.ts';
import { loadRegression, REGRESS } from '../rig/databases/postgres-regression.ts';
import { install as installObjects } from '../rig/install.ts';
import { eventually, until } from '../rig/waiting.ts';

const manifests = (keeps, storageClass, size) => `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: bounded}
provisioner: perdure.dev/local
parameters: {enforce: loop}
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Secret
metadata: {name: db}
stringData: {password: first}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
      containers:
        - name: db
          image: postgres
          args: [-cwal_keep_size=${keeps}, -cmax_wal_size=${keeps}, -cfsync=off, -cmax_prepared_transactions=2]
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
            - {name: POSTGRES_INITDB_ARGS, value: --wal-segsize=4}
            - {name: PGDATA, value: /data/pgdata}
          readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts: [{name: data, mountPath: /data}, {name: spare, mountPath: /spare}]
      volumes: [{name: spare, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: ${storageClass}, accessModes: [ReadWriteOnce], resources: {requests: {storage: ${size}}}}
`;

describe.skipIf(kubectl === undefined || !hasPostgres)("PostgreSQL's log", () => {
  let [home, cluster] = [];
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'perdure-log-'));
    cluster = await startCluster();
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  /** Installs a server, and takes its first backup. */
  async function install(name, keeps = '48MB', storageClass = 'standard', size = '2Gi') {
    const [kube, copy, store] = [cluster.kube.in(name), cluster.kube.in(`${name}-copy`), join(home, name)];
    await installObjects(kube, parseManifests(manifests(keeps, storageClass, size)), {
      writer: 'it controls what is in each segment of the log',
    });
    await kube.ok(['rollout', 'status', 'sts/db']);
    const sql = (text, where = kube) => psqlIn(where, 'db-0', text);
    const save = async (...flags) => {
      const saved = await backUp(kube, 'sts/db', store, '--with-secrets', ...flags);
      await until('its last second is over', () => Date.now() > Date.parse(saved.status.endedAt));
      return saved;
    };
    await sql('create table t as select 1 n');
    const ship = (...flags) => backUp(kube, 'sts/db', store, '--log', ...flags);
    const list = async () => JSON.parse(await perdure('backup', 'list', store, '-o', 'json'));
    return { kube, copy, sql, save, ship, list, latest: join(store, 'db'), base: await save() };
  }

  it('is verified only where the source was measured, and a difference does not count against the base', async () => {
    const { kube, sql, ship, list, latest } = await install('proof');
    await sql('insert into t values (2)');
    const measurement = join((await ship()).path, 'data.file.measurement');
    writeFileSync(measurement, readFileSync(measurement, 'utf8').replace(/"checksum":"[^"]*"/, '"checksum":"1"'));
    await expect(restore(kube, latest, '--test')).rejects.toThrow('check log-contents failed: values differ');
    expect(await list()).toMatchObject({
      backups: [{ state: 'Stored' }],
      histories: [{ windows: [], gaps: [{ reason: 'TestFailed' }] }],
    });
    await expect(ship('--no-measure')).rejects.toThrow('Take a backup');
    expect((await restore(kube, latest, '--test')).text).toMatch(/^only the base was verified/);
    expect(await restore(kube, latest, '--test', '--measure')).toMatchObject({ verified: true });
    expect((await list()).histories).toMatchObject([{ gaps: [], verifiedLog: expect.any(Object) }]);
  });

  it('reports what cannot be replayed, unless the newest backup has it', async () => {
    const { kube, sql, save, ship, list } = await install('notice');
    await ship();
    for (const change of ["set wal_level = 'minimal'; alter system set max_wal_senders = 0", 'reset all']) {
      await sql(`alter system ${change}`);
      await kube.ok(['delete', 'pod', 'db-0']);
      await eventually(() => sql('select 1'), 120_000);
    }
    await save();
    await ship();
    expect((await list()).histories).toMatchObject([{ windows: [{}, {}], gaps: [{ reason: 'Unreplayable' }] }]);
    await sql("copy t to program 'cat >/dev/null; mkdir /spare/cold'; create tablespace cold location '/spare/cold'");
    await expect(ship()).rejects.toThrow('a tablespace was created in /spare/cold');
  });

  it('carries the Secret and the pod template, and a restore continues the history', async () => {
    const { kube, sql, save, ship, list, latest, base } = await install('carried');
    await kube.ok(['set', 'env', 'sts/db', 'LATER=yes']);
    await kube.ok(['rollout', 'status', 'sts/db']);
    await ship();
    await kube.ok(['patch', 'secret', 'db', '-p={"stringData":{"password":"second"}}']);
    const at = await sql("alter role postgres password 'second'; select now()");
    await ship();
    await kube.ok(['delete', 'sts,pods,pvc,secrets', '--all']);
    await restore(kube, latest, '--at', at);
    expect(await kube.ok(['exec', 'db-0', '--', 'printenv', 'LATER', 'POSTGRES_PASSWORD'])).toBe('yes\nsecond\n');
    await save();
    expect((await list()).histories).toHaveLength(1);
    expect(await save('--keep', '2')).toMatchObject({ deleted: [base.path], deletedLogPieces: 2, warnings: [] });
  });

  it('does not continue the log of a volume that was rolled back, and says if the copy cannot commit', async () => {
    const { kube, copy, sql, save, ship, list, latest } = await install('branch');
    const shell = (script) => kube.ok(['exec', 'db-0', '--', 'sh', '-c', `cd /data; ${script}`]);
    await shell('cp -a pgdata snapshot; rm snapshot/postmaster.pid');
    await sql('insert into t select 2 from generate_series(1, 2000)');
    await ship();
    // A clean shutdown would write to the snapshot's control file.
    await shell('mv pgdata abandoned; mv snapshot pgdata; kill -QUIT $(head -n 1 abandoned/postmaster.pid)').catch(
      () => {},
    );
    await kube.ok(['delete', 'pod', 'db-0']);
    await eventually(() => sql('insert into t select 3 from generate_series(1, 5000)'), 120_000);
    await expect(ship()).rejects.toThrow('does not match the end of the stored log');
    await sql("alter system set synchronous_standby_names = 'gone'");
    await save();
    await ship();
    expect((await list()).histories).toMatchObject([{ windows: [{}, {}] }]);
    expect((await harmed(restore(copy, latest))).warnings.join()).toContain('db-0 cannot commit');
    expect(await sql('select sum(n) from t', copy)).toBe('15001');
  });

  it('is replayed on a volume that is smaller than it', async () => {
    const { copy, sql, ship, latest } = await install('room', '48MB', 'bounded', '192Mi');
    for (let round = 0; round < 12; round++) {
      await sql(`insert into t select 2 from pg_logical_emit_message(true, 'pad', repeat('x', 22000000)); checkpoint`);
      if (round === 3)
        await sql("copy t to program 'cat >/dev/null; mkdir /data/cold'; create tablespace cold location '/data/cold'");
      await ship();
    }
    const at = await sql('create database doomed; select now(); drop database doomed; delete from t');
    await restore(copy, latest, '--at', at);
    expect(await sql('select count(*) from t;\n\\c doomed\nselect 1', copy)).toBe('13\n1');
  });

  it.skipIf(!REGRESS)('carries the regression suite', async () => {
    const { kube, copy, sql, ship, latest } = await install('regress', '1GB');
    await sql('create database regression');
    const files = await loadRegression(kube, (index) => index % 4 === 0 && ship());
    const { contents } = (await ship('--measure', '--value-checksums')).status;
    const restored = await restore(copy, latest);
    const dump = ['exec', 'db-0', '--', 'pg_dumpall', '-U', 'postgres', '--no-unlogged-table-data'];
    const [source, replayed] = await Promise.all([kube, copy].map(async (each) => (await each.ok(dump)).split('\n')));
    // A sequence is logged ahead, and each dump has a random key.
    const differing = source.filter((line, index) => line !== replayed[index] && !/^\\(un)?restrict /.test(line));
    expect(differing.filter((line) => !line.startsWith('SELECT pg_catalog.setval'))).toEqual([]);
    expect(replayed.length).toBe(source.length);
    expect(restored.verified, JSON.stringify(restored.checks)).toBe(true);
    expect(contents.total).toBeGreaterThan(100_000);
    console.log(
      `${files} files, ${contents.objectCount} objects, ${source.length} lines, ${differing.length} sequences ahead`,
    );
  });
});
