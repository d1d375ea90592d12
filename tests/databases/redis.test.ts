import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { Operated } from '../rig/databases/operated.ts';
import { fromConda, imagesOf } from '../rig/images/releases.ts';
import { soon } from '../rig/soon.ts';
import { recordIfPassed } from '../rig/trials/result.ts';

const [OLD, NEW] = ['7.2.8', '7.4.0'];
const [older, newer] = [OLD, NEW].map((version) => fromConda(`redis-server=${version}`, 'redis-server'));

describe.skipIf(!kubectl || !older || !newer)('examples/redis under write load', () => {
  recordIfPassed({
    profile: 'redis',
    folder: 'redis',
    versions: [OLD, NEW],
    tested: ['facts', 'rollout', 'drain', 'scale-down', 'backup'],
  });
  let cluster: Cluster;
  let db: Operated;
  beforeAll(async () => {
    cluster = await startCluster({ images: imagesOf('redis', { [`redis:${OLD}`]: older, [`redis:${NEW}`]: newer }) });
    db = await Operated.in(cluster, 'redis');
    await db.applyExample();
  });
  afterEach(({ task }) => db.tellOf(task));
  afterAll(() => cluster?.remove());
  const cli = (ordinal, ...words) =>
    db.kube.ok(['exec', `redis-${ordinal}`, '-c', 'redis', '--', 'redis-cli', ...words]);

  it('starts, and takes writes by the Service of its leader', async () => {
    await db.settled(5, OLD);
    await soon(() => db.facts('voters')).toEqual([5, 5, 5, 5, 5]);
    await db.startWriting();
  });

  it('goes to the next minor version, the leader last', async () => {
    await db.kube.ok(['set', 'image', 'sts/redis', `*=redis:${NEW}`]);
    await soon(db.events).toContain('MemberRecovered redis-4');
    // Sentinel chooses who leads next: the one that is to leave first.
    await cli(4, 'CONFIG', 'SET', 'replica-priority', '1');
    await db.settled(5, NEW);
    expect(await db.steps()).toMatch(/^4 3 2 1 (0>\d )+0$/);
    await db.nothingIsLost();
  });

  it('shrinks from five to three with its leader among those that leave, and no Sentinel counts them', async () => {
    expect(await db.leader()).toBe(4);
    await db.kube.ok(['scale', 'sts/redis', '--replicas=3']);
    await db.settled(3, NEW);
    expect(await db.steps()).toMatch(/(4>\d )+4 (3>\d )*3$/);
    for (const ordinal of [0, 1, 2])
      expect(await cli(ordinal, '-p', '26379', 'INFO', 'sentinel')).toContain('sentinels=3');
    await db.nothingIsLost();
  });

  it('hands over when the node of the leader is drained', async () => {
    await db.drainLeader();
    await db.nothingIsLost();
  });

  it('is restored beside itself, and keeps a log again', async ({ onTestFinished }) => {
    const store = mkdtempSync(join(tmpdir(), 'perdure-redis-'));
    onTestFinished(() => rmSync(store, { recursive: true }));
    const numbers = (await cli(await db.leader(), 'GET', 'numbers')).trim();
    await backUp(db.kube, 'sts/redis', store, '--with-secrets');
    const copy = await Operated.in(cluster, 'redis', 'copy');
    await restore(copy.kube, `${store}/redis`);
    await copy.settled(3, NEW);
    const inCopy = (pod, ...words) => copy.kube.ok(['exec', pod, '-c', 'redis', '--', 'redis-cli', ...words]);
    await soon(() => inCopy('redis-2', 'GET', 'numbers')).toContain(numbers);
    await soon(() => inCopy('redis-0', 'INFO', 'persistence')).toContain('aof_enabled:1');
    expect(await db.facts('voters')).toEqual([3, 3, 3]);
    await copy.kube.ok(['delete', 'sts', 'redis']);
  });

  it('comes back after a stop of all', async () => {
    await db.kube.ok(['scale', 'sts/redis', '--replicas=0']);
    await soon(db.pods).toEqual([]);
    await db.kube.ok(['scale', 'sts/redis', '--replicas=3']);
    await db.settled(3, NEW);
    await db.nothingIsLost();
  });

  it('records a failover that the policy did not request', async () => {
    const from = `redis-${await db.leader()}`;
    await soon(() => cli(0, '-p', '26379', 'SENTINEL', 'FAILOVER', 'main')).toContain('OK');
    await soon(async () => (await db.timeline()).at(-1)).toMatchObject({ reason: 'Failover', params: { from } });
    await soon(() => db.kube.ok(['get', 'events', '--field-selector=reason=Failover', '-o', 'name'])).not.toBe('');
  });
});
