// Moves PersistentVolumes between claims. Each function can be interrupted after any write and called again.

import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES } from '../../../client/resources.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { isHeldClaim } from '../../base/standby.ts';
import { listed } from '../../base/text.ts';
import { nameOf, nudge, restoreManagers } from '../../workload/objects.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { until } from '../../workload/pods/wait.ts';
import { deleteClaim } from '../effects.ts';
import { volumeOutlives } from '../permits.ts';
import type { Binding, VolumeSet } from '../volume-sets/set.ts';
import { parkedName } from '../volume-sets/set.ts';
import { POLICY_ANNOTATION } from './bindings.ts';

export const REBIND_MS = 90_000;
/** After a conflict, Kubernetes tries to bind a claim again only when it changes, or 15 s later. */
const NUDGE_AFTER_MS = 300;

export const claimsIn = async ({ client }: Context, namespace: string): Promise<readonly PersistentVolumeClaim[]> =>
  (await client.list<PersistentVolumeClaim>({ ...PERSISTENT_VOLUME_CLAIMS, namespace })).items;

export const volumeNamed = async ({ client }: Context, name: string | undefined): Promise<PersistentVolume | null> =>
  name ? client.get<PersistentVolume>(PERSISTENT_VOLUMES, name).catch(nullIfMissing) : null;

const areBound = (claim: PersistentVolumeClaim | null | undefined, volume: PersistentVolume | null): boolean =>
  !!claim && !!volume && claim.spec.volumeName === nameOf(volume) && volume.spec.claimRef?.uid === claim.metadata.uid;

/** A claim's PersistentVolume. Null if the claim is pending, or has lost its volume. */
export async function volumeOf(context: Context, claim: PersistentVolumeClaim): Promise<PersistentVolume | null> {
  const volume = await volumeNamed(context, claim.spec.volumeName);
  return areBound(claim, volume) ? volume : null;
}

/** Deletes a claim, but not its volume. */
export const deleteRetained = async (context: Context, claim: PersistentVolumeClaim): Promise<void> =>
  deleteClaim(context, claim, volumeOutlives(claim, await volumeNamed(context, claim.spec.volumeName)));

/** Why a volume no longer belongs to the volume set, or null if it still does. */
export async function whyLost(context: Context, { namespace, id }: VolumeSet, { claim, volume }: Binding) {
  if (volume === undefined) return null;
  const live = await volumeNamed(context, volume.name);
  if (live === null) return 'no longer exists';
  const { claimRef: holder, persistentVolumeReclaimPolicy: policy } = live.spec;
  if (live.metadata.deletionTimestamp || (policy !== 'Retain' && live.status?.phase !== 'Bound'))
    return 'is being deleted';
  const isOwn =
    holder?.namespace === namespace && [nameOf(claim), parkedName(nameOf(claim), id)].includes(holder.name!);
  return isOwn ? null : 'was given to another claim';
}

/** Sets the reclaim policy to Retain, so that the volumes outlive their claims. */
export async function retain(context: Context, bindings: readonly Binding[]): Promise<void> {
  for (const { name, reclaimPolicy } of bindings.flatMap(({ volume }) => volume ?? [])) {
    if ((await volumeNamed(context, name))?.spec.persistentVolumeReclaimPolicy === 'Retain') continue;
    const { spec } = await context.client.patch<PersistentVolume>(PERSISTENT_VOLUMES, name, 'merge', {
      metadata: { annotations: { [POLICY_ANNOTATION]: reclaimPolicy } },
      spec: { persistentVolumeReclaimPolicy: 'Retain' },
    });
    if (spec.persistentVolumeReclaimPolicy !== 'Retain')
      throw new OperationError(`an admission policy does not let PersistentVolume ${name} be retained`);
  }
}

/**
 * Undoes `retain` by restoring the original reclaim policies. A volume is skipped if it is not bound to its claim, or
 * if that claim is being deleted.
 */
export async function restorePolicies(
  context: Context,
  namespace: string,
  bindings: readonly Binding[],
): Promise<void> {
  for (const { claim, volume } of bindings) {
    const holder = await claimIn(context, namespace, nameOf(claim));
    const live = await volumeNamed(context, volume?.name);
    const policy = live?.metadata.annotations?.[POLICY_ANNOTATION];
    if (policy === undefined || !areBound(holder, live) || holder?.metadata.deletionTimestamp) continue;
    await context.client.patch(PERSISTENT_VOLUMES, nameOf(live!), 'merge', {
      metadata: { annotations: { [POLICY_ANNOTATION]: null } },
      spec: { persistentVolumeReclaimPolicy: policy },
    });
  }
}

/** Lets only a claim of this name bind the volume. Call it once the volume is retained. */
export async function reserveFor({ client }: Context, namespace: string, { claim, volume }: Binding): Promise<void> {
  const claimRef = { namespace, name: nameOf(claim), uid: null, resourceVersion: null };
  if (volume !== undefined) await client.patch(PERSISTENT_VOLUMES, volume.name, 'merge', { spec: { claimRef } });
}

/** Whether this is a placeholder of a held database that is not being deleted. */
export const holdsName = (claim: PersistentVolumeClaim | null | undefined): boolean =>
  !!claim && isHeldClaim(claim) && !claim.metadata.deletionTimestamp;

/**
 * Reserves each volume for its new claim, and returns the existing claims that must be deleted before the new claims
 * can bind.
 */
async function reserve(context: Context, namespace: string, bindings: readonly Binding[]) {
  const claims = await claimsIn(context, namespace);
  const obsolete = new Set<PersistentVolumeClaim>();
  for (const { claim, volume } of bindings) {
    const name = nameOf(claim);
    const holder = claims.find((each) => nameOf(each) === name);
    const isSettled =
      areBound(holder, await volumeNamed(context, volume?.name)) &&
      holder?.status?.phase === 'Bound' &&
      !holder.metadata.deletionTimestamp;
    const staysHeld = isHeldClaim(claim) && holdsName(holder);
    if (holder !== undefined && !staysHeld && (await volumeOf(context, holder)) === null) obsolete.add(holder);
    if (volume === undefined) continue;
    for (const each of claims)
      if (each.spec.volumeName === volume.name && !(isSettled && each === holder)) obsolete.add(each);
    if (isSettled) continue;
    // Reserve the volume before deleting any claim. If a controller recreates the claim, the claim then binds this
    // volume instead of an empty volume.
    await reserveFor(context, namespace, { claim, volume });
  }
  return [...obsolete];
}

/** Creates the claim unless it exists, and returns whether it has its volume. */
async function bind(context: Context, namespace: string, { claim, volume }: Binding): Promise<boolean> {
  const { client } = context;
  const holder =
    (await claimIn(context, namespace, nameOf(claim))) ??
    (await client.create<PersistentVolumeClaim>(
      { ...PERSISTENT_VOLUME_CLAIMS, namespace },
      { ...claim, spec: { ...claim.spec, volumeName: volume?.name } },
    ));
  if (volume === undefined) return true;
  const live = await client.get<PersistentVolume>(PERSISTENT_VOLUMES, volume.name);
  // Recover from a race. `reserve` reserves the volume by claim name, while an old claim with that name may still
  // exist. Kubernetes can then bind the volume to the old claim again. Clear that stale UID, so that the new claim can
  // bind.
  if (![undefined, holder.metadata.uid].includes(live.spec.claimRef?.uid))
    await client.patch(PERSISTENT_VOLUMES, volume.name, 'merge', { spec: { claimRef: { uid: null } } });
  return areBound(holder, live) && [holder, live].every(({ status }) => status?.phase === 'Bound');
}

/** Deletes claims whose volumes are retained, and waits until their names are free. */
export async function removeClaims(
  context: Context,
  namespace: string,
  claims: readonly PersistentVolumeClaim[],
  keepStopped: () => Promise<void>,
): Promise<void> {
  const uids = claims.map(({ metadata }) => metadata.uid);
  for (const claim of claims) await deleteRetained(context, claim);
  const areGone = async (): Promise<boolean> => {
    const left = (await claimsIn(context, namespace)).filter(({ metadata }) => uids.includes(metadata.uid));
    if (left.length === 0) return true;
    await keepStopped();
    throw new Error(`a pod or a finalizer holds ${listed(left.map(nameOf))}`);
  };
  await until(context, 'the former claims are gone', areGone, REBIND_MS);
}

/**
 * Binds each claim to its volume, by deleting and recreating the claims that are bound differently. A claim is deleted
 * only if it has no volume, or if its volume is in `bindings` and has been set to Retain.
 * @param keepStopped is called while a claim's deletion is pending. If the workload has come back, its pods block the
 * deletion, so the callback must stop the workload again.
 */
export async function rebind(
  context: Context,
  namespace: string,
  bindings: readonly Binding[],
  keepStopped: () => Promise<void>,
): Promise<void> {
  await retain(context, bindings);
  await removeClaims(context, namespace, await reserve(context, namespace, bindings), keepStopped);
  // Retry after errors, because a ResourceQuota still counts the deleted claims for a moment and may reject the new
  // claims.
  const nudgeAt = context.clock.monotonic() + NUDGE_AFTER_MS;
  const allBound = async (): Promise<boolean> => {
    const pending: string[] = [];
    for (const each of bindings) if (!(await bind(context, namespace, each))) pending.push(nameOf(each.claim));
    if (context.clock.monotonic() >= nudgeAt)
      for (const name of pending) await nudge(context, { ...PERSISTENT_VOLUME_CLAIMS, namespace }, name);
    if (pending.length > 0) throw new Error(`waiting for ${listed(pending)}`);
    return true;
  };
  await until(context, 'the claims are bound', allBound, REBIND_MS);
  for (const { claim } of bindings) await restoreManagers(context, namespace, claim);
  await restorePolicies(context, namespace, bindings);
}
