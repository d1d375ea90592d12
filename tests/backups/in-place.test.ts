// `restore --in-place` of a real PostgreSQL is killed, and made to fail. psql is the witness. It also runs on the test bed.

import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { CONFIG_MAPS, PERSISTENT_VOLUME_CLAIMS, STATEFUL_SETS, STORAGE_CLASSES } from '../../src/client/resources.ts';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { cluster, home, install, LANES, STRIDE, start } from '../rig/backups/shop.ts';
import { canRun, KEY_FILE, statefulSet } from '../rig/backups/site.ts';
import { connect } from '../rig/database.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { manifestOf } from '../rig/kubectl.ts';
import { has } from '../rig/process.ts';
import { retry, until } from '../rig/waiting.ts';

describe.skipIf(!canRun || !hasPostgres).concurrent('a restore in place', { timeout: 20 * 60_000 }, () => {
  beforeAll(() => start());

  it('is finished by a second run after a kill at any write, and the old data stays whole', {
    timeout: 3_600_000,
  }, async (test) => {
    let [count, kills] = [0, 0];
    const lane = async (index: number) => {
      const shop = await install(`kill-${index}`, test);
      const saved = await shop.save();
      for (;;) {
        count += STRIDE;
        const [write, old] = [count, await shop.write()];
        if ((await shop.restore([], write)) !== null) return;
        kills++;
        expect((await shop.restore()).verified, `write ${write}`).toBe(true);
        expect(await shop.digest(), `write ${write}`).toBe(saved);
        await shop.run(['volumes', 'use', (await shop.run(['volumes', 'kept'])).kept[0].name]);
        expect(await shop.digest(), `write ${write}`).toBe(old);
        await shop.expectTidy();
        expect(await shop.names(CONFIG_MAPS), `write ${write}`).toEqual(['kube-root-ca.crt']);
      }
    };
    await Promise.all(Array.from({ length: LANES }, (_, index) => lane(index)));
    console.log(`killed after ${kills} different writes`);
    expect(kills).toBeGreaterThanOrEqual(Math.floor(40 / STRIDE));
  });

  it.skipIf(!has('age-keygen'))(
    'does not stop the database for a damaged piece, a wrong key or a lack of quota',
    async (test) => {
      const shop = await install('refused', test);
      const key = ['--key-file', KEY_FILE];
      await shop.save(...key);
      const saved = await shop.write();
      const { path } = await shop.run(['backup', 'sts/db', shop.store, '--log', ...key]);
      const [old, { metadata }] = [await shop.write(), await shop.pod('db-0')];

      const piece = join(
        path,
        readdirSync(path).find((name) => name.startsWith('data')),
      );
      cpSync(piece, join(home, 'piece'));
      truncateSync(piece, 300);
      await expect(shop.restore(key)).rejects.toThrow(/corrupt|mismatch|incomplete/);
      cpSync(join(home, 'piece'), piece);
      execFileSync('age-keygen', ['-o', join(home, 'other-key')], { stdio: 'ignore' });
      await expect(shop.restore(['--key-file', join(home, 'other-key')])).rejects.toThrow(
        /perdure: .*key|error: .*key/i,
      );
      await shop.kube.ok(['create', 'quota', 'claims', '--hard=persistentvolumeclaims=1']);
      await shop.kube.ok(['wait', 'quota/claims', '--for=jsonpath={.status.used.persistentvolumeclaims}=1']);
      // The damage is on record until a test passes.
      await expect(shop.restore(key)).rejects.toThrow('failed its test');
      const accepted = [...key, '--accept', 'other-data'];
      await expect(shop.restore(accepted)).rejects.toThrow('exceeded quota');
      expect([await shop.digest(), (await shop.pod('db-0')).metadata.uid]).toEqual([old, metadata.uid]);
      await shop.expectTidy();

      await shop.restore([...accepted, '--overwrite']);
      expect(await shop.digest()).toBe(saved);
    },
  );

  it('returns to the old volumes if the database does not start, and later to the safety copy', async (test) => {
    const shop = await install('crash', test, ({ template }) => {
      const [container] = template.spec.containers;
      container.args.push('-c', 'work_mem=200$(SUFFIX)');
      container.env.push({ name: 'SUFFIX', value: '0' });
    });
    await shop.kube.ok([
      'patch',
      'sts/db',
      '-p',
      '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}',
    ]);
    await shop.kube.ok(['set', 'env', 'sts/db', 'SUFFIX=wrong']);
    const broken = await shop.run(['backup', 'sts/db', join(shop.store, 'broken')]);
    await shop.kube.ok(['set', 'env', 'sts/db', 'SUFFIX=0']);
    const [saved, old] = [await shop.save(), await shop.write()];
    await expect(shop.run(['restore', broken.path, '--in-place'])).rejects.toThrow('back on its previous volumes');
    expect(await shop.digest()).toBe(old);
    const { safetyCopy } = await shop.restore();
    expect(await shop.digest()).toBe(saved);
    await shop.expectTidy();
    await shop.run(['restore', safetyCopy, '--in-place', '--no-safety-copy']);
    expect(await shop.digest()).toBe(old);
  });

  it('fails if the files of a safety copy bring two primaries back', async (test) => {
    const shop = await install(
      'split',
      test,
      ({ template: { spec } }) => {
        const [{ image, env, volumeMounts }] = spec.containers;
        const clone = `[ "$HOSTNAME" = db-0 ] || [ -e "$PGDATA" ] || PGPASSWORD=test pg_basebackup -h db-0.db -U postgres -R -c fast -D "$PGDATA"`;
        spec.initContainers = [{ name: 'clone', image, env, volumeMounts, command: ['sh', '-c', clone] }];
      },
      { quota: 'it is scaled up', writer: 'the test is about roles' },
    );
    const sh = (pod, script) => shop.kube.ok(['exec', pod, '--', 'sh', '-c', script]);
    await sh('db-0', 'echo host replication all all md5 >>"$PGDATA/pg_hba.conf"');
    await shop.sql('select pg_reload_conf()');
    await shop.kube.ok(['scale', 'sts/db', '--replicas=2']);
    await shop.kube.ok(['rollout', 'status', 'sts/db']);
    await shop.save();
    await sh('db-1', 'psql -h 127.0.0.1 -U postgres -c "select pg_promote()"');
    const { safetyCopy } = await shop.restore(['--accept=stored-passwords']);
    await expect(shop.run(['restore', safetyCopy, '--in-place'])).rejects.toThrow('each report being the leader');
    // With two leaders, it cannot compare the accounts.
    await expect(shop.run(['restore', safetyCopy, '--in-place', '--no-verify'])).rejects.toMatchObject({ code: 2 });
    await expect(shop.run(['rebuild', 'pod/db-1', '--dry-run', '--accept=side-effects'])).rejects.toThrow(
      'make it a replica again',
    );
  });

  it('gives new volumes to a user without fsGroup, or refuses before the stop if it may not', async (test) => {
    const shop = await install('owner', test);
    await shop.change({ template: { spec: { securityContext: { fsGroup: null } } } });
    await shop.kube.ok(['rollout', 'status', 'sts/db']);
    const [saved, , { metadata }] = [await shop.save(), await shop.write(), await shop.pod('db-0')];
    expect((await shop.restore(['--dry-run'])).warnings.join()).toContain('fsGroup');
    await expect(shop.restore()).rejects.toThrow(/cannot write to .*fsGroup.*--overwrite/);
    expect((await shop.pod('db-0')).metadata.uid).toBe(metadata.uid);
    await shop.kube.ok(['label', 'namespace', shop.kube.namespace, 'pod-security.kubernetes.io/enforce-']);
    const { checks } = await shop.restore(['--no-safety-copy']);
    expect(checks).toContainEqual(expect.objectContaining({ name: 'durable-write', result: 'passed' }));
    expect(await shop.digest()).toBe(saved);
  });

  it('gives the restored data the password that the Secret has now', async (test) => {
    const shop = await install('password', test);
    await shop.kube.ok(['create', 'secret', 'generic', 'login', '--from-literal=POSTGRES_PASSWORD=test']);
    await shop.kube.ok(['set', 'env', 'sts/db', '--from=secret/login']);
    await shop.kube.ok(['rollout', 'status', 'sts/db']);
    const saved = await shop.digest();
    await shop.save('--with-secrets');
    const newer = "it's $new\\ é";
    const write = (password: string) =>
      shop.kube.ok(['patch', 'secret/login', '-p', JSON.stringify({ stringData: { POSTGRES_PASSWORD: password } })]);
    await write(newer);
    const logsIn = (password: string) =>
      shop.exec('db-0', [
        'sh',
        '-c',
        'PGPASSWORD=$0 psql -wAt -h db-0.db -U postgres -c "select 1" 2>&1 || :',
        password,
      ]);
    const { warnings, keptVolumes } = await shop.restore(['--no-safety-copy']);
    expect(warnings.join()).not.toContain('password');
    expect(await shop.digest()).toBe(saved);
    expect((await logsIn(newer)).trim()).toBe('1');
    expect(await logsIn('test')).toContain('password authentication failed');
    await write('newest');
    await shop.run(['volumes', 'use', keptVolumes, '--accept', 'later-writes']);
    expect((await logsIn('newest')).trim()).toBe('1');
    expect(await logsIn('test')).toContain('password authentication failed');
  });

  it("goes on with the database's own archive, in which no file collides", async (test) => {
    const shop = await install('archive', test, ({ template: { spec } }) => {
      // The server's log stands for the archive, because no volume outlasts the restores.
      spec.containers[0].args.push('-c', 'archive_mode=on', '-c', 'archive_command=echo archived %f >&2');
    });
    await shop.save();
    for (const timeline of ['00000002', '00000003']) {
      const { warnings } = await shop.restore(['--no-safety-copy']);
      expect(warnings.join()).not.toContain('archive_mode');
      await shop.sql('select txid_current(); select pg_switch_wal(); checkpoint');
      const archived = async () => (await shop.kube.ok(['logs', 'db-0'])).match(/(?<=archived )0\S+/g) ?? [];
      await until('a segment is archived', async () => (await archived()).some((file) => file.length === 24));
      expect(await archived()).toContain(`${timeline}.history`);
      expect((await archived()).filter((file) => !file.startsWith(timeline))).toEqual([]);
    }
  });

  it.skipIf(!has('redis-server'))('saves every acknowledged write of a Redis without persistence', async (test) => {
    const [kube, store] = [cluster.kube.in(`memory-${process.pid}`), join(home, 'memory')];
    const command = ['redis-server', '--dir', '/data', '--save', '', '--protected-mode', 'no'];
    const readinessProbe = { tcpSocket: { port: 6379 }, periodSeconds: 1 };
    const objects = statefulSet('db', { container: { image: 'redis:7.0', command, readinessProbe } });
    await kube.ok(['create', 'namespace', kube.namespace]);
    test.onTestFinished(async () => void (await kube.ok(['delete', 'namespace', kube.namespace, '--wait=false'])));
    await kube.ok(['create', '--validate=false', '-f', '-'], { input: manifestOf(objects) });
    await kube.ok(['rollout', 'status', 'sts/db']);
    await backUp(kube, 'sts/db', store);
    // It ends with its connection, and so never writes to the restored server.
    const write = 'until redis-cli -h db-0.db ping; do sleep 1; done; redis-cli -h db-0.db -r -1 -i 0.01 incr n';
    await kube.ok(['run', 'writer', '--image=redis:7.0', '--restart=Never', '--command', '--', 'sh', '-c', write]);
    const acknowledged = async () => Number((await kube.ok(['logs', 'writer'])).match(/^\d+$/gm)?.at(-1));
    await until('it writes', acknowledged);
    const { safetyCopy } = await restore(kube, join(store, 'db'), '--in-place', '--overwrite');
    const last = await acknowledged();
    await restore(kube, safetyCopy, '--name', 'before');
    expect(Number(await kube.ok(['exec', 'before-0', '--', 'redis-cli', 'get', 'n']))).toBeGreaterThanOrEqual(last);
  });

  it('keeps the old volumes if the restored database is later reinitialized', async (test) => {
    const shop = await install('emptied', test);
    await shop.save();
    const { keptVolumes } = await shop.restore();
    await shop.kube.ok(['set', 'env', 'sts/db', 'PGDATA=/data/other']);
    await shop.kube.ok(['rollout', 'status', 'sts/db']);
    await retry('the new database answers', () => shop.sql('select 1'));
    await expect(shop.run(['volumes', 'release', keptVolumes])).rejects.toThrow('may have lost data');
  });

  it('releases the old volumes of a recreated workload only if it has kept its data', async (test) => {
    const shop = await install('recreated', test, undefined, { quota: 'it keeps the volumes of three restores' });
    await shop.save();
    const restore = async () => (await shop.restore()).keptVolumes;
    const release = (name) =>
      retry('the database answers', () => shop.sql('select 1')).then(() => shop.run(['volumes', 'release', name]));
    const [first, second] = [await restore(), await restore()];
    const { spec } = await shop.api.get(shop.in(STATEFUL_SETS), 'db');
    const recreate = async (...deleted: string[]) => {
      await shop.kube.ok(['delete', ...deleted]);
      await shop.api.create(shop.in(STATEFUL_SETS), { metadata: { name: 'db' }, spec });
      await shop.kube.ok(['rollout', 'status', 'sts/db']);
    };
    await recreate('sts/db', '--cascade=orphan');
    expect((await release(first)).deleted).toHaveLength(1);
    await recreate('sts/db', 'pvc/data-db-0');
    await expect(release(second)).rejects.toThrow('no longer has the volume');
    await restore();
    await expect(release(second)).rejects.toThrow('--accept only-copy');
  });

  it('copies the old volumes even if it has backed up the running database', async (test) => {
    const shop = await install('spread', test, ({ template: { spec } }) => {
      spec.volumes = [...(spec.volumes ?? []), { name: 'scratch', emptyDir: {} }];
      spec.containers[0].volumeMounts.push({ name: 'scratch', mountPath: '/scratch' });
    });
    await shop.save();
    await shop.sql("copy (select where false) to program 'mkdir /scratch/space'");
    await shop.sql("create tablespace space location '/scratch/space'");
    const { code, stderr } = await shop.start(['restore', join(shop.store, 'db'), '--in-place']).done;
    expect(code, stderr).toBe(0);
    const [, files] = /previous volumes are in (\S+)/.exec(stderr);
    expect(readdirSync(files)).toContain('volume.data-db-0.tar');
  });

  it.for(['killed', 'volatile'])('remembers a data loss when it returns to the safety copy: %s', async (kind, test) => {
    const shop = await install(kind, test);
    await shop.save();
    if (kind === 'volatile') {
      const { name } = (await shop.pod('db-0')).spec.containers[0];
      const env = [{ name: 'PGDATA', value: '/scratch/data' }];
      const containers = [{ name, env, volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }] }];
      const spec = { containers, volumes: [{ name: 'scratch', emptyDir: {} }] };
      await shop.api.patch(shop.in(STATEFUL_SETS), 'db', 'strategic', { spec: { template: { spec } } });
      await shop.kube.ok(['rollout', 'status', 'sts/db']);
      await retry('the table is created', () => shop.sql('create table witness (value text)'));
    }
    const old = await shop.write();
    const record = async () => {
      const { uid } = (await shop.api.get(shop.in(STATEFUL_SETS), 'db')).metadata;
      const status = JSON.stringify({ history: [{ setUid: uid, lost: { reason: 'LeaderRewound' } }] });
      return { metadata: { name: 'perdure-history-db' }, data: { status } };
    };
    await shop.api.create(shop.in(CONFIG_MAPS), await record());
    if (kind === 'killed') {
      const running = shop.start(['restore', join(shop.store, 'db'), '--in-place', '--overwrite']);
      await until('the workload is deleted', async () => (await shop.names(STATEFUL_SETS)).length === 0);
      running.child.kill('SIGKILL');
      await running.done;
      const { items } = await shop.api.list(shop.in(CONFIG_MAPS));
      const [, safetyCopy] = /"safetyCopy":"(.+?)"/.exec(items.flatMap(({ data }) => Object.values(data)).join());
      await shop.run(['restore', safetyCopy, '--in-place']);
    } else await expect(shop.restore(['--query', 'select 1/0'])).rejects.toThrow('has its previous data again');
    expect(await shop.digest()).toBe(old);
    const { custody } = (await shop.api.get(shop.in(CONFIG_MAPS), 'perdure-history-db')).data;
    const { volumeName } = (await shop.api.get(shop.in(PERSISTENT_VOLUME_CLAIMS), 'data-db-0')).spec;
    expect(JSON.parse(custody).losses).toMatchObject([
      { volumes: [volumeName], history: [{ lost: { reason: 'LeaderRewound' } }] },
    ]);
  });

  it('does not stop the database if the new volume fills up', async (test) => {
    test.skip(cluster.dataDir === undefined || !has('mkfs.ext4'), 'it needs volumes with a size limit');
    const limited = {
      provisioner: 'perdure.dev/local',
      parameters: { enforce: 'loop' },
      volumeBindingMode: 'WaitForFirstConsumer',
    };
    await (await connect(cluster)).create(STORAGE_CLASSES, { metadata: { name: 'limited' }, ...limited });
    const shop = await install('full', test, ({ volumeClaimTemplates: [{ spec }], template }) => {
      Object.assign(spec, { storageClassName: 'limited', resources: { requests: { storage: '128Mi' } } });
      const env = [
        { name: 'BALLAST', valueFrom: { configMapKeyRef: { name: 'ballast', key: 'size', optional: true } } },
      ];
      const command = [
        'sh',
        '-c',
        '[ -z "$BALLAST" ] || fallocate -l $(( $(df -k --output=avail /data | tail -n 1) - 5000 ))K /data/ballast',
      ];
      template.spec.initContainers = [
        { name: 'fill', image: 'debian:12', env, command, volumeMounts: [{ name: 'data', mountPath: '/data' }] },
      ];
    });
    const [saved, old, { metadata }] = [await shop.save(), await shop.write(), await shop.pod('db-0')];
    await shop.kube.ok(['create', 'configmap', 'ballast', '--from-literal=size=all']);
    await expect(shop.restore()).rejects.toThrow('No space left');
    expect([await shop.digest(), (await shop.pod('db-0')).metadata.uid]).toEqual([old, metadata.uid]);
    await shop.expectTidy();
    await shop.kube.ok(['delete', 'configmap', 'ballast']);
    await shop.restore();
    expect(await shop.digest()).toBe(saved);
  });
});
