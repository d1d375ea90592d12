// Each of the seven changes, and a restore in place, once on a real Redis while a client writes. Only clients judge them.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { STORAGE_CLASSES } from '../../src/client/resources.ts';
import { canRun } from '../rig/backups/site.ts';
import { perdure } from '../rig/cli.ts';
import { imagesFile, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { fromConda } from '../rig/images/releases.ts';
import { steps } from '../rig/steps.ts';
import { imageOf } from '../rig/trials/trial.ts';
import { until } from '../rig/waiting.ts';
import { change, moveMember, reselect, rotateTwice, shrink } from '../troubles/changes.ts';
import { cli, redis, redisClient } from '../troubles/databases/redis.ts';
import { storageClassOf } from '../troubles/manifests.ts';
import { Stage } from '../troubles/stage.ts';

const OLD = 'redis:7.2.8';
const images = [imageOf(OLD, fromConda('redis-server=7.2.8', 'redis-server')), ...redis.install()];
const WRITE_INTERVAL_MS = 100;

describe.skipIf(!canRun || images.includes(null))('under a writer,', () => {
  let [cluster, stage, store] = [];

  async function install(subject) {
    stage = new Stage(cluster, await connect(cluster), subject);
    await stage.install();
    await stage.writer.call('resume', WRITE_INTERVAL_MS);
  }

  const where = () => ['--kubeconfig', cluster.kubeconfig, '-n', stage.kube.namespace];
  const claimOf = (member) => stage.kube.json(['get', 'pvc', `data-${member}`]);

  /** The change must succeed, writes must be accepted again, and every member must have all that were acknowledged. */
  async function expectNoLoss(run) {
    const { held, stopped } = await run({ stage, insists: true });
    if (held) throw new Error(held);
    await stage.healthy();
    return stopped;
  }

  beforeAll(async () => {
    store = mkdtempSync(join(tmpdir(), 'perdure-day-two-'));
    cluster = await startCluster({ images: imagesFile('day-two', images) });
    await (await connect(cluster)).create(STORAGE_CLASSES, storageClassOf(cluster, false));
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(store, { recursive: true, force: true });
  });

  describe('a master with replicas', () => {
    const step = steps();
    beforeAll(() => install({ ...redis, image: OLD }));
    afterAll(() => stage.remove());

    step('is resized', async () => {
      await expectNoLoss(shrink);
      for (const member of stage.members)
        expect((await claimOf(member)).spec.resources.requests.storage).toBe('2040Mi');
    });

    step('is moved', async () => {
      const before = (await stage.pod('redis-0')).spec.nodeName;
      await expectNoLoss((attempt) => moveMember(attempt, 'redis-0'));
      expect((await stage.pod('redis-0')).spec.nodeName).not.toBe(before);
    });

    step('is recreated', async () => {
      await expectNoLoss(reselect);
      expect((await stage.sets())[0].spec.selector.matchLabels).toHaveProperty('edition');
    });

    step('is upgraded', async () => {
      await expectNoLoss((attempt) => change(attempt, 'upgrade', 'sts/redis', '--image', redis.image, '--no-backup'));
      for (const member of stage.members) expect(await cli(stage, member, 'INFO server')).toContain('version:7.4.0');
    });

    step('gets another password, and its own back', async () => {
      expect(await expectNoLoss(rotateTwice)).toEqual(stage.members);
    });

    step('has a replica rebuilt', async () => {
      const before = (await claimOf('redis-1')).spec.volumeName;
      await expectNoLoss((attempt) => change(attempt, 'rebuild', 'pod/redis-1'));
      expect((await claimOf('redis-1')).spec.volumeName).not.toBe(before);
    });

    step('is restored in place', async () => {
      const saved = await stage.witness.acknowledged();
      await perdure('backup', 'sts/redis', store, ...where());
      await cli(stage, 'redis-0', 'SET mistake 1');
      await perdure('restore', `${store}/redis`, '--in-place', '--yes', ...where());
      const before = (await stage.witness.acknowledged()).length;
      await stage.writer.advances();
      const since = (await stage.witness.acknowledged()).slice(before);
      for (const member of stage.members) {
        const stored = async () => new Set((await redis.read(stage, member)).map(Number));
        const missing = async () => stored().then((all) => [...saved, ...since].filter((n) => !all.has(n)));
        await expect.poll(missing, { timeout: 90_000, interval: 1000 }).toEqual([]);
        expect(await cli(stage, member, 'EXISTS mistake')).toBe('0');
      }
    });
  });

  describe('a master with Sentinels', () => {
    const client = redisClient({ SENTINELS: 'redis-0.redis,redis-1.redis,redis-2.redis' });
    beforeAll(() => install({ ...redis, name: 'failover', adapt: undefined, client }));

    steps()('is switched over', async () => {
      const before = await stage.cast();
      // A Sentinel finds replicas some time after they have connected.
      const sentinel = (command) => cli(stage, before.leader, `-p 26379 SENTINEL ${command}`);
      await until('the Sentinel knows both replicas', async () => {
        const name = (await sentinel('masters')).split('\n')[1];
        return (await sentinel(`replicas ${name}`)).match(/^flags\nslave$/gm)?.length === 2;
      });
      await expectNoLoss((attempt) => change(attempt, 'switchover', 'sts/redis'));
      expect((await stage.cast()).leader).not.toBe(before.leader);
    });
  });
});
