// The backup of a sharded MongoDB: under load, in each trouble of tests/troubles, and restored.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { perdure, startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { connect, Database } from '../rig/database.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { mongoImage } from '../rig/databases/mongodb.ts';
import { commandOn, hostOf, membersOf, primaryOf, startSharded } from '../rig/databases/mongodb-sharded.ts';
import { Faults } from '../rig/faults.ts';
import { soon } from '../rig/soon.ts';
import { recordIfPassed } from '../rig/trials/result.ts';
import { retry, until } from '../rig/waiting.ts';
import { swapVolume } from '../troubles/databases/common.ts';
import type { Stage } from '../troubles/stage.ts';

const VERSION = '8.0.23';
const image = mongoImage(VERSION);

describe.skipIf(!kubectl || !image)('a sharded MongoDB', () => {
  recordIfPassed({
    profile: 'mongodb',
    variant: 'sharded',
    folder: 'mongodb/backup',
    versions: [VERSION],
    tested: ['backup'],
  });
  let [cluster, db, faults, store] = [undefined as Cluster, undefined as Database, undefined as Faults, ''];
  /** The backup that is restored, the writes that it must have, and the rest of the source's contents. */
  let [path, saved, contents] = ['', [] as number[], {}];

  beforeAll(async () => {
    store = mkdtempSync(join(tmpdir(), 'perdure-store-'));
    cluster = await startCluster({ images: imagesFile('mongodb-sharded', [image]) });
    db = new Database(cluster, await connect(cluster), { namespace: 'shop', policy: 'first', set: 'first' });
    faults = new Faults(db);
    await startSharded(db, image.match);
    contents = await db.writer.call('describe', 'router-0.router');
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(store, { recursive: true, force: true });
  });

  const run = (pod: string, command: object, database?: string) => commandOn(db, pod, command, database);
  const save = (set = 'router') => backUp(db.kube, `sts/${set}`, store, '--compress=none');
  const writes = () => retry('writes are acknowledged', () => db.writer.call('burst', 3));
  const statesFrom = async (pod: string) =>
    (await run(pod, { replSetGetStatus: 1 })).members.map(({ stateStr }) => stateStr).sort();

  /** Waits until the shard of three is healthy, and returns its members with the primary first. */
  async function roles(): Promise<string[]> {
    await soon(async () => statesFrom(await primaryOf(db, 'first'))).toEqual(['PRIMARY', 'SECONDARY', 'SECONDARY']);
    await writes();
    const leader = await primaryOf(db, 'first');
    return [leader, ...membersOf('first').filter((pod) => pod !== leader)];
  }

  async function failPoint(pod: string, configureFailPoint: string, data = {}) {
    const { count } = await run(pod, { configureFailPoint, mode: 'alwaysOn', data });
    const release = () => run(pod, { configureFailPoint, mode: 'off' });
    onTestFinished(release);
    const wait = { waitForFailPoint: configureFailPoint, timesEntered: count + 1, maxTimeMS: 10_000 };
    return { release, reached: () => retry(`${configureFailPoint} is reached`, () => run(pod, wait)) };
  }
  /** Holds a backup after it has chosen its snapshot, and before it reads any documents. */
  const holdBackup = () => failPoint('config-0', 'shardWaitInFindBeforeMakingBatch', { nss: 'admin.notes' });

  async function expectWhole(): Promise<void> {
    const acknowledged: number[] = await db.writer.call('acknowledged');
    const { path } = await save();
    const bytes = readFileSync(
      join(
        path,
        readdirSync(path).find((name) => name.includes('cluster.dump')),
      ),
    );
    const has = (n: number) =>
      bytes.includes(Buffer.concat([Buffer.from('\x0e\0\0\0\x10_id\0'), Buffer.from(Int32Array.of(n).buffer)]));
    expect(acknowledged.flatMap((n) => [n, -n]).filter((n) => !has(n))).toEqual([]);
  }

  async function expectRestored(namespace: string): Promise<void> {
    const router = `router-0.router.${namespace}`;
    expect(await db.writer.call('describe', router)).toEqual(contents);
    const numbers: number[] = await db.writer.call('readAll', router);
    expect(numbers).toEqual(expect.arrayContaining(saved));
    expect(
      numbers.filter((n) => !numbers.includes(-n)),
      'halves of transactions',
    ).toEqual([]);
    const { cursor } = await db.writer.call('command', router, 'trial', { find: 'moving', batchSize: 2000 });
    expect(cursor.firstBatch).toHaveLength(500);
  }

  it('is backed up at one moment, while transactions commit and a chunk migrates', async () => {
    await db.writer.call('resume', 100);
    onTestFinished(() => db.writer.call('suspend'));
    await db.writer.advances();
    saved = await db.writer.call('acknowledged');
    const hold = await holdBackup();
    const saving = save('first');
    await Promise.race([hold.reached(), saving]);
    await run('router-0', { moveChunk: 'trial.moving', find: { _id: 0 }, to: 'second', _waitForDelete: true });
    await run('router-0', { delete: 'moving', deletes: [{ q: {}, limit: 0 }] }, 'trial');
    await db.writer.advances();
    await hold.release();
    ({ path } = await saving);
  });

  it('is upgraded only to a patch release, without a rehearsal', async () => {
    const flags = ['--dry-run', `--backup-to=${store}`, '-n', 'shop', '--kubeconfig', cluster.kubeconfig];
    const plan = (version: string) => perdure('upgrade', 'sts/first', `--image=mongo:${version}`, ...flags);
    await expect(plan('8.2.0')).rejects.toThrow('upgraded as a whole');
    expect(await plan('8.0.99')).toContain('there is no rehearsal');
  });

  it('passes a restore test', async () => {
    expect(await restore(db.kube, path, '--test')).toMatchObject({ verified: true });
  });

  it('is restored beside its source, which the copy neither names nor connects to', async () => {
    const copy = new Database(cluster, db.api, { namespace: 'copy', policy: '', set: '' });
    onTestFinished(async () => void (await db.kube.ok(['delete', 'namespace', 'copy'])));
    expect((await restore(copy.kube, path)).warnings).toContainEqual(expect.stringContaining('other.expiring'));
    await expectRestored('copy');
    const inCopy = (pod: string, command: object) => db.writer.call('command', hostOf(copy, pod), 'admin', command);
    const pods = await copy.pods();
    for (const { metadata } of pods) {
      const { hosts, replicaSets } = await inCopy(metadata.name, { connPoolStats: 1 });
      expect(JSON.stringify([hosts, replicaSets])).not.toContain('.shop.');
      const { inprog } = await run(metadata.name, { currentOp: 1, $all: true });
      const clients = inprog.map(({ client }) => client?.split(':')[0]);
      expect(pods.filter(({ status }) => clients.includes(status.podIP))).toEqual([]);
    }
    expect((await inCopy('second-0', { usersInfo: 'root' })).users).toHaveLength(1);
    expect(await db.writer.call('describe', 'router-0.router')).toEqual(contents);
  });

  it('is restored from a backup with a read-only login, although its shards differ', async () => {
    const user = { createUser: 'saver', pwd: 'secret', roles: ['backup', 'clusterMonitor'] };
    for (const pod of ['router-0', 'second-0', await primaryOf(db, 'first')]) await run(pod, user);
    await db.kube.ok([
      'create',
      'secret',
      'generic',
      'saver',
      '--from-literal=username=saver',
      '--from-literal=password=secret',
    ]);
    await db.kube.apply({
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'DataPolicy',
      metadata: { name: 'second' },
      spec: { connection: { secret: { name: 'saver', usernameKey: 'username' } } },
    });
    onTestFinished(async () => {
      await db.kube.in('').ok(['delete', 'datapolicy', '--all', '--all-namespaces']);
      await db.kube.ok(['delete', 'namespace', 'limited', '--ignore-not-found']);
    });
    await run('router-0', { shardCollection: 'trial.twins', key: { n: 1 } });
    await run('router-0', { moveRange: 'trial.twins', min: { n: 0 }, toShard: 'second' });
    await run('router-0', { insert: 'twins', documents: [{ n: -1 }, { n: 1 }, { n: 1 }] }, 'trial');
    const index = { createIndexes: 'twins', indexes: [{ name: 'half', key: { n: 1, m: 1 }, unique: true }] };
    await expect(run('router-0', index, 'trial')).rejects.toThrow('duplicate key');
    const clusteredIndex = { key: { _id: 1 }, unique: true };
    await run('router-0', { create: 'aging', clusteredIndex, expireAfterSeconds: 60 }, 'trial');
    await run('router-0', { shardCollection: 'trial.aging', key: { _id: 1 } });
    await run('router-0', { moveRange: 'trial.aging', min: { _id: 0 }, toShard: 'second' });
    await run('second-0', { collMod: 'aging', expireAfterSeconds: 1e6 }, 'trial');
    const ttl = (name: string, expireAfterSeconds: number) => ({ name, key: { [name]: 1 }, expireAfterSeconds });
    const onBoth = [ttl('same', 60), { name: 'local', key: { e: 1 }, unique: true, sparse: true }];
    const create = (pod: string, ...own) => run(pod, { createIndexes: 'twins', indexes: [...onBoth, ...own] }, 'trial');
    await create(await primaryOf(db, 'first'), ttl('unequal', 60), ttl('rolling', 60));
    await create('second-0', ttl('unequal', 1e6));
    await run('second-0', { insert: 'stray', documents: [{}] }, 'trial');
    const { path, status } = await backUp(db.kube, 'sts/second', store, '--with-secrets');
    for (const drop of ['twins', 'aging']) await run('router-0', { drop }, 'trial');
    const notSaved = status.inventory.notSaved.map(({ name }) => name);
    expect(notSaved.filter((name) => /\w\.\w/.test(name)).sort()).toEqual([
      ...['half', 'local', 'rolling', 'unequal'].map((name) => `index ${name} of trial.twins`),
      'the TTL of trial.aging',
      'trial.stray on shard second',
    ]);
    expect(await restore(db.kube.in('limited'), path)).toMatchObject({ verified: true });
    const list = async (command: object) =>
      (await db.writer.call('command', 'router-0.router.limited', 'trial', command)).cursor.firstBatch;
    expect((await list({ listIndexes: 'twins' })).map(({ name }) => name).sort()).toEqual(['_id_', 'n_1', 'same']);
    const [aging] = await list({ listCollections: 1, filter: { name: 'aging' } });
    expect(aging.options).not.toHaveProperty('expireAfterSeconds');
    const { users } = await db.writer.call('command', 'router-0.router.limited', 'admin', { usersInfo: 'saver' });
    expect(users[0].roles.map(({ role }) => role).sort()).toEqual(user.roles);
  });

  it('says so if the routers are down', async () => {
    const place = async (nodeSelector: object | null) => {
      await db.change({ template: { spec: { nodeSelector } } }, 'router');
      await db.kube.ok(['delete', 'pod', 'router-0', '--ignore-not-found']);
    };
    onTestFinished(() => place(null).then(writes));
    await place({ node: 'none' });
    await expect(save('first')).rejects.toThrow('no pod of sts/router responds');
  });

  it('keeps accepting writes and balancing after a backup is killed', async () => {
    const hold = await holdBackup();
    const { child, done } = startCli(['backup', 'sts/router', store, '-n', 'shop', '--kubeconfig', cluster.kubeconfig]);
    await hold.reached();
    child.kill('SIGKILL');
    await done;
    await db.writer.call('burst', 3);
    expect(await run('router-0', { balancerStatus: 1 })).toMatchObject({ mode: 'full' });
    await hold.release();
    const clients = {
      aggregate: 1,
      pipeline: [
        { $currentOp: { allUsers: true, localOps: true, idleConnections: true } },
        { $match: { appName: 'perdure' } },
      ],
      cursor: {},
    };
    await soon(async () => (await run('router-0', clients)).cursor.firstBatch).toEqual([]);
  });

  it('is refused if a collection is dropped during the copy', async () => {
    await run('router-0', { insert: 'brief', documents: [{}] }, 'trial');
    const hold = await holdBackup();
    const drop = hold
      .reached()
      .then(() => run('router-0', { drop: 'brief' }, 'trial'))
      .then(hold.release);
    await Promise.all([expect(save()).rejects.toThrow('trial.brief'), drop]);
  });

  it('is refused if the snapshot expires during the copy', async () => {
    const keep = (seconds: number) => run('second-0', { setParameter: 1, minSnapshotHistoryWindowInSeconds: seconds });
    onTestFinished(() => keep(300));
    await keep(0);
    const hold = await holdBackup();
    const expire = hold.reached().then(writes).then(hold.release);
    await Promise.all([expect(save()).rejects.toThrow('minSnapshotHistoryWindowInSeconds'), expire]);
  });

  // The troubles two-leaders and empty-leader cannot occur; see tests/troubles/databases/mongodb.ts.
  it('stopped-link: is whole', async () => {
    const [leader, replica, last] = await roles();
    onTestFinished(() => faults.heal());
    await faults.partition(replica, [leader, last]);
    await writes();
    await expectWhole();
  });

  it('hanging-member: is whole', async () => {
    const [, replica] = await roles();
    onTestFinished(() => faults.heal());
    await faults.pause(replica);
    await writes();
    await expectWhole();
  });

  it('far-behind: is whole; sole-copy: is refused', async () => {
    const [leader, replica, last] = await roles();
    const writtenAt = async (pod: string) => Date.parse((await run(pod, { hello: 1 })).lastWrite.lastWriteDate);
    const fallsBehind = (pod: string) =>
      until(`${pod} is behind`, async () => (await writtenAt(leader)) - (await writtenAt(pod)) > 31_000);
    await failPoint(replica, 'stopReplProducer');
    await fallsBehind(replica);
    await writes();
    await expectWhole();
    await failPoint(last, 'stopReplProducer');
    await run('router-0', { insert: 'numbers', documents: [{ _id: -1e6 }], writeConcern: { w: 1 } }, 'trial');
    await expect(save()).rejects.toThrow(`the writes of ${leader} do not reach a majority`);
  });

  it('wrong-password: is refused', async () => {
    const rename = (from: string, to: string) =>
      run('router-0', { update: 'system.users', updates: [{ q: { user: from }, u: { $set: { user: to } } }] }).then(
        () => run('router-0', { invalidateUserCache: 1 }),
      );
    await rename('root', 'renamed');
    onTestFinished(() => rename('renamed', 'root'));
    await expect(save()).rejects.toThrow('Authentication failed');
  });

  it('read-only: is refused, and the lock stays', async () => {
    const [leader] = await roles();
    await run(leader, { fsync: 1, lock: true });
    onTestFinished(() => run(leader, { fsyncUnlock: 1 }));
    await expect(save()).rejects.toThrow(`db.fsyncLock() has locked ${leader}`);
  });

  it('no-leader: is refused', async () => {
    const [leader, ...others] = await roles();
    onTestFinished(
      async () => void (await Promise.allSettled([leader, ...others].map((pod) => run(pod, { replSetFreeze: 0 })))),
    );
    for (const pod of others) await run(pod, { replSetFreeze: 3600 });
    await run(leader, { replSetStepDown: 3600, secondaryCatchUpPeriodSecs: 0, force: true });
    await expect(save()).rejects.toThrow('shard first: the replica set has no primary');
  });

  it('empty-replica: is whole', async () => {
    const [leader, replica] = await roles();
    const hang = 'failpoint.initialSyncHangBeforeCopyingDatabases={"mode":"alwaysOn"}';
    onTestFinished(
      await swapVolume({ faults } as Stage, replica, `echo '--replSet first --setParameter ${hang}' > options`),
    );
    await soon(() => statesFrom(leader)).toContain('STARTUP2');
    await expectWhole();
  });

  it('foreign-member: is whole', async () => {
    const [, replica] = await roles();
    onTestFinished(await swapVolume({ faults } as Stage, replica, 'echo --replSet other > options'));
    await retry('it is initiated', () => run(replica, { replSetInitiate: {} }));
    await expectWhole();
  });

  it('full-disk: is whole', async () => {
    const [leader] = await roles();
    onTestFinished(() => faults.heal());
    await faults.fillDisk(leader);
    await writes();
    await expectWhole();
  });

  it('is restored after it is destroyed, also if the restore is killed and repeated', async () => {
    await db.kube.ok(['delete', 'sts,svc,pvc', '--all']);
    const { child, done } = startCli(['restore', path, '-n', 'shop', '--kubeconfig', cluster.kubeconfig]);
    await until('the load has begun', async () => (await run('router-0', { count: 'notes' })).n > 0);
    child.kill('SIGKILL');
    await done;
    await restore(db.kube, path);
    await expectRestored('shop');
    await writes();
  });
});
