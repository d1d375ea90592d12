// Keeps the volumes of a member whose claims a scale-down deletes. A DataPolicy calls this (policy/departing-volumes.ts).

import type { KubeObject } from '../../schema/object.ts';
import type { Context, OperationContext } from '../base/context.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../base/observed.ts';
import type { Departure, VolumeKeeper } from '../policy/departing-volumes.ts';
import { nameOf } from '../workload/objects.ts';
import { asPolicy, bindingsOf, claimsOf, idOf, record } from './left-claims.ts';
import { bindingOf, parkedBindings } from './swap/bindings.ts';
import { rebind, restorePolicies, retain, volumeNamed } from './swap/rebind.ts';
import type { Binding } from './volume-sets/set.ts';
import { setsIn } from './volume-sets/store.ts';

async function retainVolumes(context: Context, departure: Departure): Promise<readonly string[]> {
  const bindings = await bindingsOf(context, await claimsOf(context, departure));
  await retain(context, bindings);
  return bindings.flatMap(({ volume }) => volume?.name ?? []);
}

/** The claim may be gone, so it is rebuilt from its volume. */
function formerBinding(volume: PersistentVolume): Binding {
  const { claimRef, accessModes, capacity, storageClassName = '', volumeMode } = volume.spec;
  const spec = { accessModes, storageClassName, volumeMode, resources: { requests: { storage: capacity?.storage } } };
  return bindingOf(
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: claimRef?.name },
      spec,
      status: {},
    } as PersistentVolumeClaim,
    volume,
  );
}

async function settle(context: Context, departure: Departure, names: readonly string[], hasLeft: boolean) {
  const namespace = departure.set.metadata.namespace ?? '';
  const id = idOf({ member: departure.member, since: names.join() });
  const isDoomed = ({ metadata }: KubeObject): boolean =>
    metadata.deletionTimestamp !== undefined ||
    (hasLeft && (metadata.ownerReferences ?? []).some(({ kind }) => kind === 'Pod'));
  const staying = (await claimsOf(context, departure)).filter((claim) => !isDoomed(claim));
  await restorePolicies(context, namespace, await bindingsOf(context, staying));
  const volumes = await Promise.all(names.map((name) => volumeNamed(context, name)));
  const freed = volumes
    .filter((volume) => volume !== null)
    .filter((volume) => volume.spec.claimRef && !staying.some(({ spec }) => spec.volumeName === nameOf(volume)));
  if (freed.length === 0) return null;
  const begun = (await setsIn(context, namespace)).find((each) => each.id === id);
  const kept = begun ?? (await record(context, departure, id, freed.map(formerBinding)));
  await rebind(context, namespace, parkedBindings(kept), async () => {});
  return null;
}

export const volumeKeeper = (given: OperationContext): VolumeKeeper => ({
  retain: (departure) => asPolicy(given, departure, (context) => retainVolumes(context, departure)),
  settle: (departure, volumes, hasLeft) =>
    asPolicy(given, departure, (context) => settle(context, departure, volumes, hasLeft)),
});
