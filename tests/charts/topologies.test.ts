// A rollout, backup, restore and scale-down of clustered databases from public Helm charts, under write load. See README.md.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { type Cluster, imagesFile, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { soon } from '../rig/soon.ts';
import { steps } from '../rig/steps.ts';
import { retry, until } from '../rig/waiting.ts';
import { CHARTS, Release } from './release.ts';
import { TOPOLOGIES } from './topologies.ts';

describe.skipIf(!CHARTS).each(Object.entries(TOPOLOGIES))('topology %s', (name, topology) => {
  let [cluster, release] = [undefined as Cluster, undefined as Release];
  let [store, path] = ['', ''];
  /** The writes that the backup must have, and those after them that the restore drops. */
  let [saved, dropped] = [[] as number[], new Set<number>()];
  const step = steps(
    async () =>
      (await release.kube.try(['get', 'pods,datapolicies', '-o', 'wide'])).stdout + (await release.status()).message,
  );

  const lost = async (): Promise<number[]> => retry('the data is read', release.writer.lost);
  async function keepsWrites() {
    await release.writer.advances();
    expect((await lost()).filter((n) => !dropped.has(n))).toEqual([]);
  }
  const atRest = () => until('the policy is at rest', async () => (await release.status()).phase === 'Settled');

  beforeAll(async () => {
    store = mkdtempSync(join(tmpdir(), 'perdure-store-'));
    cluster = await startCluster({ images: imagesFile(`chart-${name}`, topology.entries?.() ?? []) });
    release = new Release(cluster, await connect(cluster), name, topology);
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(store, { recursive: true, force: true });
  });

  step('is protected without further settings', async () => {
    await release.install();
    await release.perdure(['protect', `sts/${release.set}`]);
  });

  const { refusal } = topology;
  // The rollout in the next step applies the values that follow the advice.
  if (refusal)
    step('is refused a backup, with advice', async () => {
      await expect(backUp(release.kube, `sts/${release.set}`, store)).rejects.toThrow(refusal.advice);
      await release.kube.apply(...refusal.objects);
      Object.assign(release.values, refusal.values);
    });

  step('loses no write in a rollout', async () => {
    release.values['resources.requests.cpu'] = '11m';
    expect(await release.restartedBy(() => release.helm('upgrade'))).toEqual(await release.members());
    await atRest();
    await keepsWrites();
  });

  step('is backed up, and passes a restore test', async () => {
    saved = topology.restoresEmpty ? [] : await release.writer.call('acknowledged');
    ({ path } = await backUp(release.kube, `sts/${release.set}`, store, '--with-secrets'));
    await release.writer.call('suspend');
    const result = await restore(release.kube, path, '--test');
    expect(result.verified, JSON.stringify(result, null, 2)).toBe(true);
  });

  step('is restored after it is destroyed, and Helm takes it over', async () => {
    await release.kube.ok(['delete', 'datapolicy', '--all']);
    await release.helm('uninstall');
    await release.kube.ok(['delete', 'pvc,secret,pdb', '--all']);
    await restore(release.kube, path);
    await release.settled();
    dropped = new Set((await release.writer.call('acknowledged')).slice(saved.length));
    await retry('the writer has connected', () => release.logIn());
    expect(await release.restartedBy(() => release.helm('install'))).toEqual([]);
    await release.resumeWrites();
    await keepsWrites();
  });

  const { hold } = topology;
  const mayShrink = hold === undefined || hold.remedy !== undefined;
  step(mayShrink ? 'loses no write in a scale-down' : 'is kept from an unsafe scale-down', async () => {
    await atRest();
    const before = await release.replicas();
    await release.scale(before - 1);
    if (hold) {
      await soon(release.status).toMatchObject({ phase: 'Held', message: expect.stringMatching(hold.reason) });
      expect(await release.members()).toHaveLength(before);
    }
    await hold?.remedy?.(release, `${release.set}-${before - 1}`);
    if (mayShrink) {
      await soon(release.members).toHaveLength(before - 1);
      await atRest();
    }
    await keepsWrites();
  });
});
