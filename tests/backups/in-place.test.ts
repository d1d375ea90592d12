// `restore --in-place` of a real PostgreSQL is killed, and made to fail. psql is the witness. It also runs on the test bed.
import { execFile, execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import * as resources from '../../src/client/resources.ts';
import { has } from '../e2e/support/kubectl.ts';
import { root } from '../e2e/support/perdure.ts';
import { type Cluster, startCluster } from '../rig/cluster.ts';
import { connect, Database } from '../rig/database.ts';
import { until } from '../rig/waiting.ts';
import { hasPostgres, postgres } from './support/postgres.ts';
import { canRun, KEY_FILE } from './support/site.ts';

const { NAMESPACES, SERVICES, STATEFUL_SETS, STORAGE_CLASSES, CONFIG_MAPS, PODS, PERSISTENT_VOLUME_CLAIMS } = resources;
/** Kills after every write if 1, and after every tenth if 10. */
const STRIDE = Number(process.env.PERDURE_KILL_STRIDE ?? 1);
const LANES = Number(process.env.PERDURE_AT_ONCE ?? 4);
const DIGEST = "select count(*), md5(string_agg(value, '' order by value)) from witness";
const ADD = 'insert into witness select md5(random()::text) from generate_series(1, 1000)';

const home = mkdtempSync(join(tmpdir(), 'perdure-in-place-'));
let cluster: Cluster;
afterAll(async () => {
  await cluster?.remove();
  rmSync(home, { recursive: true, force: true });
});

class Shop extends Database {
  readonly store = join(home, this.kube.namespace);

  sql = (query: string) => this.exec('db-0', ['psql', '-XAtq', '-h', '127.0.0.1', '-U', 'postgres', '-c', query]);
  digest = () => until('the database answers', async () => (await this.changing()).length === 0 && this.sql(DIGEST));
  write = () => this.sql(`${ADD}; ${DIGEST}`);
  names = async (resource) => (await this.api.list(this.in(resource))).items.map(({ metadata }) => metadata.name);

  /** The command's result, or null if it was killed. */
  run(args: readonly string[], killAfter = 0) {
    const node = ['--import', join(root, 'tests/rig/kill-after-write.mjs'), join(root, 'bin/perdure')];
    const env = { ...process.env, KUBECONFIG: cluster.kubeconfig, KILL_AFTER_WRITE: `${killAfter}` };
    return new Promise<any>((resolve, reject) =>
      execFile(
        process.execPath,
        [...node, ...args, '-n', this.kube.namespace, '-o', 'json'],
        { env },
        (error, stdout) => {
          if (error === null) resolve(JSON.parse(stdout));
          else if (error.signal === 'SIGKILL') resolve(null);
          else reject(error);
        },
      ),
    );
  }

  restore = (more: readonly string[] = [], killAfter = 0) =>
    this.run(['restore', join(this.store, 'db'), '--in-place', ...more], killAfter);

  async save(...more: string[]) {
    await this.run(['backup', 'sts/db', this.store, ...more]);
    return this.digest();
  }

  async expectTidy() {
    for (const { name } of (await this.run(['volumes', 'kept'])).kept) await this.run(['volumes', 'release', name]);
    expect([await this.names(PERSISTENT_VOLUME_CLAIMS), await this.names(PODS)]).toEqual([['data-db-0'], ['db-0']]);
  }
}

async function install(name: string, { onTestFinished }, change = (_spec) => {}) {
  const namespace = `in-place-${name}-${process.pid}`;
  const api = await connect(cluster);
  const shop = new Shop(cluster, api, { namespace, policy: 'db', set: 'db' });
  const [service, set] = postgres('db');
  Object.assign(set.spec.template.spec, { terminationGracePeriodSeconds: 30 });
  const [container] = set.spec.template.spec.containers;
  container.readinessProbe = { tcpSocket: { port: 5432 }, periodSeconds: 1 };
  container.env.push({ name: 'POSTGRES_INITDB_ARGS', value: '--wal-segsize=1 --no-sync' });
  change(set.spec);
  await api.create(NAMESPACES, { metadata: { name: namespace } });
  onTestFinished(() => api.delete(NAMESPACES, namespace));
  await api.create(shop.in(SERVICES), service);
  await api.create(shop.in(STATEFUL_SETS), set);
  await until('the table is created', () => shop.sql(`create table witness (value text); ${ADD}`));
  return shop;
}

describe.skipIf(!canRun || !hasPostgres).concurrent('a restore in place', () => {
  beforeAll(async () => {
    cluster = await startCluster();
  });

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
      await expect(shop.restore(key)).rejects.toThrow('exceeded quota');
      expect([await shop.digest(), (await shop.pod('db-0')).metadata.uid]).toEqual([old, metadata.uid]);
      await shop.expectTidy();

      await shop.restore([...key, '--overwrite']);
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
