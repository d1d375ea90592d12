// Deletes the claims and records of volume sets that are out of service.

import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { Context } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { nameOf } from '../../workload/objects.ts';
import { untilCleanedUp } from '../../workload/pods/wait.ts';
import { placeOf } from '../custodian.ts';
import { withStates } from '../decide.ts';
import { deleteClaim } from '../effects.ts';
import { updateLedger } from '../ledger.ts';
import type { Permit } from '../permits.ts';
import { hooksOf } from '../volume-sets/hooks.ts';
import type { VolumeSet } from '../volume-sets/set.ts';
import { isWhole, VOLUME_SET_LABEL, volumeNames } from '../volume-sets/set.ts';
import { forgetSet } from '../volume-sets/store.ts';
import { parkedBindings } from './bindings.ts';
import { deleteRetained, restorePolicies } from './rebind.ts';

async function parkedClaimsOf({ client }: Context, { namespace, id }: VolumeSet) {
  const labelSelector = `${VOLUME_SET_LABEL}=${id}`;
  return (await client.list<PersistentVolumeClaim>({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, { labelSelector }))
    .items;
}

/** Deletes the out-of-service claims of a volume set, and returns their names. Without a permit, their volumes stay. */
export async function deleteClaims(
  context: Context,
  set: VolumeSet,
  permit: Permit<'erase'> | undefined,
): Promise<readonly string[]> {
  const claims = await parkedClaimsOf(context, set);
  const target = { ...PERSISTENT_VOLUME_CLAIMS, namespace: set.namespace };
  for (const claim of claims) await (permit ? deleteClaim(context, claim, permit) : deleteRetained(context, claim));
  for (const claim of claims) await untilCleanedUp(context, target, nameOf(claim));
  return claims.map(nameOf);
}

/** Deletes a volume set that is not in service, and returns the names of its claims. */
export async function releaseSet(
  context: Context,
  set: VolumeSet,
  permit: Permit<'erase'>,
): Promise<readonly string[]> {
  await restorePolicies(context, set.namespace, parkedBindings(set));
  const claims = await deleteClaims(context, set, permit);
  const names = volumeNames(set);
  await updateLedger(context, placeOf(set), (ledger) => ({
    ...withStates(ledger, names, undefined),
    losses: ledger.losses.filter(({ volumes }) => volumes.some((name) => !names.includes(name))),
  }));
  if (isWhole(set)) await hooksOf(set).beforeRelease(context);
  await forgetSet(context, set);
  for (const { name, reclaimPolicy } of set.bindings.flatMap(({ volume }) => volume ?? []))
    if (reclaimPolicy === 'Retain')
      context.warn('left-behind', `PersistentVolume ${name} remains, because its reclaim policy is Retain`);
  return claims;
}
