// The requests that could take a member's only data with them, or start it on data that it must not use.
import { afterEach, expect, it } from 'vitest';
import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES } from '../../src/client/resources.ts';
import { listKeptVolumes } from '../../src/operations/index.ts';
import { PROFILES } from '../../src/operations/members/index.ts';
import { refusalReason } from '../../src/operations/policy/index.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';

const CLAIMS = { ...PERSISTENT_VOLUME_CLAIMS, namespace: 'default' };
const MINUTE = 60_000;
const profile = PROFILES.find(({ name }) => name === 'ledger-store');

let db: DataWorld;
afterEach(() => {
  db.stop();
  delete profile.hasUnloggedWrites;
  delete profile.leavesForGood;
});

const outcome = (request: Promise<unknown>) =>
  request.then(
    () => 'allowed',
    (error) => refusalReason(error)?.reason ?? Promise.reject(error),
  );
const deleting = (when: string) => ({ persistentVolumeClaimRetentionPolicy: { [when]: 'Delete' } });
const claims = async () => (await db.settle(db.world.client.list(CLAIMS))).items;
const claimNames = async () => (await claims()).map(({ metadata }) => metadata.name);
const ALL_CLAIMS = ['data-db-0', 'data-db-1', 'data-db-2'];
const dryRun = { dryRun: true };

it('denies the deletion of a StatefulSet only if its claims would go with it', async () => {
  db = await DataWorld.start({ guard: true, spec: deleting('whenDeleted') });
  expect(await outcome(db.deleteSet())).toBe('DeletionDeletesVolumes');
  expect(await outcome(db.deleteSet({ ...dryRun, propagationPolicy: 'Orphan' }))).toBe('allowed');
  await db.annotate('db');
  expect(await outcome(db.deleteSet(dryRun))).toBe('allowed');
  await db.annotate(null);
  await db.change({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } });
  await db.until('it is deleted', async () => (await outcome(db.deleteSet())) === 'allowed');
  await db.pass(5 * MINUTE);
  expect(await claimNames()).toEqual(ALL_CLAIMS);
});

it('denies whenScaled: Delete while the members are still stopping', async () => {
  db = await DataWorld.start({ guard: true });
  await db.scale(0);
  expect(await outcome(db.change(deleting('whenScaled')))).toBe('ScaleToZeroDeletesVolumes');
});

it('keeps a scale-down held after the policy is deleted', async () => {
  db = await DataWorld.start({ guard: true, spec: deleting('whenScaled') });
  db.dataOf('db-2').silent = true;
  await db.scale(2);
  await db.phase('Held');
  await db.deletePolicy();
  await db.pass(10 * MINUTE);
  expect([db.order, await claimNames()]).toEqual([[], ALL_CLAIMS]);
  await db.letSetGo();
  await db.until('it is removed', async () => db.order.length === 1);
});

it('lets an unused override expire', async () => {
  db = await DataWorld.start({ guard: true });
  for (const name of ['db-1', 'db-2']) db.dataOf(name).lag = 20;
  await db.annotate('db-0');
  await db.pass(10 * MINUTE);
  expect(await outcome(db.deletePod('db-0', dryRun))).toBe('allowed');
  db.stopController();
  await db.pass(6 * MINUTE);
  expect(await outcome(db.deletePod('db-0', dryRun))).toBe('OnlyCopy');
  db.startController();
  await db.until('it is removed', async () => !Object.keys((await db.policy()).metadata.annotations ?? {}).length);
  await db.annotate('db-0');
  expect(await outcome(db.deletePod('db-0'))).toBe('allowed');
});

it('denies a scale-up onto the claim of a member that has left for good', async () => {
  profile.leavesForGood = true;
  db = await DataWorld.start({ guard: true });
  await db.scale(2);
  await db.settled(1, 2);
  expect(await outcome(db.scale(3))).toBe('ClaimOfFormerMember');
  await db.scale(0);
  await db.until('none is left', async () => (await db.images()).length === 0);
  expect([await outcome(db.scale(3)), await outcome(db.scale(2))]).toEqual(['ClaimOfFormerMember', 'allowed']);
  await db.settle(db.world.client.delete(CLAIMS, 'data-db-2'));
  await db.scale(3);
  await db.settled(1, 3);
  await db.until('it is forgotten', async () => (await db.status()).formerMembers === undefined);
});

async function withUnloggedWrites() {
  profile.hasUnloggedWrites = true;
  db = await DataWorld.start({ guard: true, spec: deleting('whenScaled') });
  const name = (await claims())[2].spec.volumeName;
  return async () => {
    const { spec, status } = await db.settle(db.world.client.get(PERSISTENT_VOLUMES, name));
    return [spec.claimRef.name, status.phase, spec.persistentVolumeReclaimPolicy];
  };
}

it('keeps the volume of a removed member that may have unlogged rows, across restarts of the controller', async () => {
  const volume = await withUnloggedWrites();
  await db.scale(2);
  for (let restarts = 0; restarts < 10; restarts++) {
    await db.pass(3000);
    db.stopController();
    db.startController();
  }
  await db.settled(1, 2);
  expect(await volume()).toEqual([expect.stringMatching(/^data-db-2-\w+-old$/), 'Bound', 'Delete']);
  expect(await db.settle(listKeptVolumes({ namespace: 'default' }, db.world))).toHaveLength(1);
  await db.scale(3);
  await db.settled(1, 3);
  expect(await claimNames()).toHaveLength(4);
});

it('leaves that volume as it was if the scale-down is taken back', async () => {
  const volume = await withUnloggedWrites();
  await db.scale(2);
  await db.until('it is retained', async () => (await db.status()).action?.volumes !== undefined);
  await db.scale(3);
  await db.pass(MINUTE);
  await db.settled(1, 3);
  expect([await volume(), await claimNames()]).toEqual([['data-db-2', 'Bound', 'Delete'], ALL_CLAIMS]);
});

it('holds that scale-down while the volume cannot be kept, until the claims are retained', async () => {
  await withUnloggedWrites();
  db.keepsVolumes = false;
  db.stopController();
  db.startController();
  await db.scale(2);
  await db.phase('Held');
  expect((await db.status()).params.cause.reason).toBe('ClaimsNotKept');
  await db.change({ persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } });
  await db.settled(1, 2);
  expect(await claimNames()).toEqual(ALL_CLAIMS);
});

it('finishes a held rollout under a policy that is created again', async () => {
  db = await DataWorld.start({ guard: true, policy: { rollout: { pauseBeforeLeader: true } } });
  await db.setImage(2);
  await db.phase('Held');
  await db.deletePolicy();
  await db.pass(10 * MINUTE);
  expect(await db.images()).toEqual(['1', '2', '2']);
  await db.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec: {} });
  await db.settled(2);
  expect((await db.settle(db.set())).metadata.annotations).not.toHaveProperty(['perdure.dev/data-policy']);
});
