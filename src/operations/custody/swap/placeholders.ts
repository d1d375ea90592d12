// The step of a swap that holds a database. No claim can be replaced atomically, so its name is free for a moment.

import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import type { Context } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { isHeldClaim } from '../../base/standby.ts';
import { nameOf } from '../../workload/objects.ts';
import { until } from '../../workload/pods/wait.ts';
import type { Swap, VolumeSet } from '../volume-sets/set.ts';
import { claimsIn, holdsName, REBIND_MS, removeClaims, reserveFor } from './rebind.ts';

/**
 * Gives the incoming placeholders their names, and returns whether they all have them. Until then, each outgoing volume
 * stays reserved for its name. A claim that another client creates first therefore gets the data, and no empty volume.
 */
export async function createPlaceholders(
  context: Context,
  { outgoing, incoming }: Swap<VolumeSet>,
  keepStopped: () => Promise<void>,
): Promise<boolean> {
  const { namespace } = incoming;
  const wanted = incoming.bindings.map(({ claim }) => claim).filter(isHeldClaim);
  if (wanted.length === 0) return true;
  const names = wanted.map(nameOf);
  const holders = async (): Promise<PersistentVolumeClaim[]> =>
    (await claimsIn(context, namespace)).filter((each) => names.includes(nameOf(each)));
  const present = await holders();
  const others = present.filter((each) => !holdsName(each));
  const missing = wanted.filter((claim) => !holdsName(present.find((each) => nameOf(each) === nameOf(claim))));
  for (const binding of outgoing.bindings)
    if (missing.map(nameOf).includes(nameOf(binding.claim))) await reserveFor(context, namespace, binding);
  await removeClaims(context, namespace, others, keepStopped);
  const create = async (): Promise<boolean> => {
    for (const claim of missing)
      await context.client
        .create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim)
        .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error));
    return true;
  };
  // A ResourceQuota still counts the deleted claims for a moment.
  await until(context, 'the placeholders exist', create, REBIND_MS);
  return (await holders()).filter(holdsName).length === wanted.length;
}
