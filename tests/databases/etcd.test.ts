import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { Operated } from '../rig/databases/operated.ts';
import { fromConda, fromGo, imagesOf } from '../rig/images/releases.ts';
import { soon } from '../rig/soon.ts';
import { WITH_DURABLE_WRITE } from '../rig/trials/restore-trial.ts';
import { recordIfPassed } from '../rig/trials/result.ts';

const [OLD, NEW] = ['3.4.16', '3.5.21'];
const [older, newer] = [fromConda(`etcd=${OLD}`, 'etcd'), fromGo('go.etcd.io/etcd/server/v3', `v${NEW}`, 'etcd')];
const image = (version) => `quay.io/coreos/etcd:v${version}`;

describe.skipIf(!kubectl || !older || !newer)('examples/etcd under write load', () => {
  recordIfPassed({
    profile: 'etcd',
    folder: 'etcd',
    versions: [OLD, NEW],
    tested: ['facts', 'rollout', 'drain', 'scale-down', 'backup'],
  });
  let cluster: Cluster;
  let db: Operated;
  beforeAll(async () => {
    cluster = await startCluster({
      images: imagesOf('etcd', { [image(OLD)]: older, [image(NEW)]: newer }, [dirname(older)]),
    });
    db = await Operated.in(cluster, 'etcd');
    await db.applyExample();
  });
  afterEach(({ task }) => db.tellOf(task));
  afterAll(() => cluster?.remove());
  const members = async () => (await db.post(0, 2379, 'v3/cluster/member/list')).members;
  async function lead(ordinal) {
    const targetID = (await members()).find(({ name }) => name === `etcd-${ordinal}`).ID;
    await soon(async () =>
      db.post(await db.leader(), 2379, 'v3/maintenance/transfer-leadership', { targetID }),
    ).toBeDefined();
    await soon(db.leader).toBe(ordinal);
  }

  it('starts, and takes writes by the Service of its leader', async () => {
    await db.settled(5, OLD);
    await db.startWriting();
  });

  it('goes to the next minor version, the leader last, and not back', async () => {
    await lead(2);
    await soon(() => db.facts('format')).toEqual(Array(5).fill('3.4'));
    await db.kube.ok(['set', 'image', 'sts/etcd', `etcd=${image(NEW)}`]);
    await db.settled(5, NEW);
    expect(await db.steps()).toMatch(/^4 3 2>0 2 1 0>\d 0$/);
    await soon(() => db.facts('format')).toEqual(Array(5).fill('3.5'));
    expect((await db.kube.try(['rollout', 'undo', 'sts/etcd'])).stderr).toContain('have data in format 3.5');
    await db.nothingIsLost();
  });

  it('shrinks from five to three with its leader among those that leave, and their votes go with them', async () => {
    await lead(4);
    await db.kube.ok(['scale', 'sts/etcd', '--replicas=3']);
    await db.settled(3, NEW);
    expect(await db.steps()).toMatch(/4>\d 4 3$/);
    expect((await members()).map(({ name }) => name).sort()).toEqual(['etcd-0', 'etcd-1', 'etcd-2']);
    await db.nothingIsLost();
  });

  it('hands over when the node of the leader is drained', async () => {
    await db.drainLeader();
    await db.nothingIsLost();
  });

  it('is backed up under load, verified, and restored beside itself as another cluster', async ({ onTestFinished }) => {
    const store = mkdtempSync(join(tmpdir(), 'perdure-etcd-'));
    onTestFinished(() => rmSync(store, { recursive: true }));
    const everything = { key: 'AA==', range_end: 'AA==' };
    await db.post(0, 2379, 'v3/kv/put', { key: btoa('\xff \0\n'), value: btoa('\0\xfe\r\n') });
    const { header, kvs } = await db.post(0, 2379, 'v3/kv/range', everything);
    const { path } = await backUp(db.kube, 'sts/etcd', store);
    const copy = await Operated.in(cluster, 'etcd', 'copy');
    expect(await restore(copy.kube, path)).toMatchObject({ verified: true, checks: WITH_DURABLE_WRITE });
    await copy.settled(3, NEW);
    for (const ordinal of [0, 1, 2]) {
      const restored = await copy.post(ordinal, 2379, 'v3/kv/range', { ...everything, revision: header.revision });
      expect(restored.kvs).toEqual(kvs);
      expect(restored.header.cluster_id).not.toBe(header.cluster_id);
    }
    await copy.kube.ok(['delete', 'sts', 'etcd']);
    await db.nothingIsLost();
  });

  it('holds a scale-down once authentication is on, until the policy has a login', async () => {
    await db.kube.ok(['delete', 'pod', 'writer', '--now']);
    await db.post(0, 2379, 'v3/auth/user/add', { name: 'root', password: 'root-secret' });
    await db.post(0, 2379, 'v3/auth/user/grant', { user: 'root', role: 'root' });
    await db.post(0, 2379, 'v3/auth/enable');
    await db.kube.ok(['scale', 'sts/etcd', '--replicas=2']);
    await soon(async () => (await db.status()).action?.error).toContain('user name is empty');
    expect(await db.events()).not.toContain('RemovingVoter etcd-2');
    expect(await db.pods()).toHaveLength(3);

    await db.kube.ok(['create', 'secret', 'generic', 'root', '--from-literal=password=root-secret']);
    await db.configure({ connection: { secret: { name: 'root' } } });
    await db.settled(2, NEW);
    await soon(() => db.facts('voters')).toEqual([2, 2]);
    expect(JSON.stringify(await db.status())).not.toContain('root-secret');
  });
});
