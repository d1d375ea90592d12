// The claims of a former member are set aside on the real control plane, with simulated nodes.
import { afterEach, beforeEach, expect, it } from 'vitest';
import { claimKeeper } from '../../src/operations/custody/left-claims.ts';
import { listKeptVolumes, releaseVolumes, useVolumes } from '../../src/operations/index.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { killed } from '../rig/simulated/interrupt.ts';
import { CLAIMS, PERSISTENT_VOLUMES, PODS, ready, SETS, statefulSet } from '../rig/simulated/scenario.ts';

let cluster: TestCluster;
let volume: string;
beforeEach(async () => {
  cluster = await startCluster();
  await cluster.apply(statefulSet({ replicas: 2, storage: null }));
  await ready(cluster, 2);
  volume = (await cluster.client.get(CLAIMS, 'data-db-1')).spec.volumeName;
});
afterEach(() => cluster.stop());

const run = (operation, options) => cluster.operate((context) => operation(options, context));
const keep = (request, context) => claimKeeper(context)(request);
const request = async (isCounted = async () => false, since = 'then') => {
  return { set: await cluster.client.get(SETS, 'db'), policy: 'db', member: 'db-1', since, isCounted };
};
const holders = async () =>
  (await cluster.client.list(CLAIMS)).items
    .filter(({ spec }) => spec.volumeName === volume)
    .map(({ metadata }) => metadata.name);
const inNamespace = { namespace: 'default' };

it('keeps the volume under another claim, wherever it is killed, and the member starts empty', async () => {
  for (let count = 1, isKilled = true; isKilled; count++) {
    await ready(cluster, 2);
    volume = (await cluster.client.get(CLAIMS, 'data-db-1')).spec.volumeName;
    const left = await request(undefined, `${count}`);
    isKilled = await run(killed(count, keep), left);
    await cluster.advance(20_000);
    if (isKilled) expect(await run(keep, left)).toBe(null);
    expect(await holders()).toEqual([expect.stringMatching(/^data-db-1-\w+-old$/)]);
    const { spec, status } = await cluster.client.get(PERSISTENT_VOLUMES, volume);
    expect([status.phase, spec.persistentVolumeReclaimPolicy]).toEqual(['Bound', 'Delete']);
    await cluster.waitFor(PODS, 'db-1', (pod) => pod?.status.phase === 'Running' && !pod.metadata.deletionTimestamp);
  }
});

it('changes nothing if the database counts the member, or cannot tell', async () => {
  expect(await run(keep, await request(async () => true))).toBe(null);
  await expect(run(keep, await request(() => Promise.reject(new Error('no leader'))))).rejects.toThrow('no leader');
  expect([await holders(), await run(listKeptVolumes, inNamespace)]).toEqual([['data-db-1'], []]);
});

it('never returns the volume to service, and deletes it only if that loss is accepted', async () => {
  await run(keep, await request());
  await ready(cluster, 2);
  const [{ name }] = await run(listKeptVolumes, inNamespace);
  await expect(run(useVolumes, { ...inNamespace, name })).rejects.toThrow('cannot return to service');
  await expect(run(releaseVolumes, { ...inNamespace, name })).rejects.toThrow('only-copy');
  await run(releaseVolumes, { ...inNamespace, name, accept: ['only-copy'] });
  expect(await holders()).toEqual([]);
});
