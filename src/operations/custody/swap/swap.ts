// Exchanges the volumes of a workload for another set. No volume is deleted or written to, and an interrupted swap can be run again in
// either direction, because both sets are recorded before it begins.

import { deepEqual } from '../../../base/json.ts';
import { nameSuffix } from '../../../base/random.ts';
import { rfc3339Micro } from '../../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import {
  addressOf,
  detached,
  liveVersionOf,
  nameOf,
  putObject,
  restoreManagers,
  typed,
} from '../../workload/objects.ts';
import { untilCleanedUp } from '../../workload/pods/wait.ts';
import { placeOf, recordReplacing, returnLosses } from '../custodian.ts';
import { withReturning, withStates } from '../decide.ts';
import { deleteClaim } from '../effects.ts';
import { updateLedger } from '../ledger.ts';
import { reportAliases } from '../migration/aliases.ts';
import { freeClaimNames, holdFormerNames } from '../migration/placeholders.ts';
import { hasSameLayout, liveRivals, passOnSuccessor } from '../migration/sides.ts';
import { closeExternal, departureFor, startSide } from '../migration/switch.ts';
import { neverServed, type Permit } from '../permits.ts';
import { isClaimOfAny, parkedBindings, sortNewcomers } from './bindings.ts';
import { withLossesOf } from './format-1.ts';
import { withPresentFields } from './immutable-fields.ts';
import { checkSwappable } from './preflight.ts';
import { claimsIn, deleteRetained, restorePolicies } from './rebind.ts';
import { saveChangedConfiguration } from './recreated.ts';
import { checkWhole, contested, displacedBy, hasAllVolumes, isCommitted, runSwap, withoutLost } from './run-swap.ts';
import { untilRestartable } from './stop.ts';
import {
  type Binding,
  commandFor,
  createSet,
  forgetSet,
  objectsOf,
  replacedIn,
  type Swap,
  secretOf,
  setName,
  setsIn,
  sidesOf,
  unfinishedSwap,
  updateSet,
  VOLUME_SET_LABEL,
  type VolumeSet,
  volumeNames,
} from './volume-set.ts';
import { workloadScope } from './workload-scope.ts';

export const newSetId = ({ random }: Context, age: 'old' | 'new'): string => `${nameSuffix(random, 5)}-${age}`;

async function liveCopiesOf(context: Context, namespace: string, objects: readonly KubeObject[]) {
  const live = await Promise.all(objects.map((each) => liveVersionOf(context, namespace, each)));
  return live.flatMap((each) => (each === null ? [] : detached(each)));
}

/** The names of the claims, except those of a migration's replica sets, whose pods it stops too. */
const primaryClaims = ({ migration }: VolumeSet, bindings: readonly Binding[]): readonly string[] =>
  bindings
    .filter(({ volume }) => migration === undefined || volume !== undefined)
    .map(({ claim }) => nameOf(claim))
    .filter((name) => !isClaimOfAny(migration?.replaces.slice(1) ?? [], name));

/**
 * Records the volumes that `incoming` will replace, as the outgoing volume set. `objects` lists the API objects that
 * the swap will overwrite. Their current versions are saved in the record too.
 */
export async function recordOutgoing(
  context: Context,
  incoming: VolumeSet,
  { objects, ...details }: Pick<VolumeSet, 'id' | 'reason' | 'objects' | 'memoryCopy' | 'staleReplicas'>,
  isLeftOver?: (pod: KubeObject) => boolean,
): Promise<VolumeSet> {
  const { namespace, templates } = incoming;
  const workload = replacedIn(incoming);
  const current = await liveVersionOf(context, namespace, workload);
  const bindings = await displacedBy(context, incoming);
  await checkSwappable(context, namespace, current, primaryClaims(incoming, bindings), isLeftOver);
  await recordReplacing(context, { namespace, workload }, volumeNames({ bindings }), {
    areReplicas: incoming.primary !== undefined,
  });
  const saved = { bindings, objects: await liveCopiesOf(context, namespace, objects) };
  const outgoing = {
    namespace,
    createdAt: rfc3339Micro(context.clock.now()),
    ...details,
    templates,
    workload: detached(current ?? workload),
    workloadUid: current?.metadata.uid,
    replacedBy: incoming.id,
    ...saved,
    ...(await departureFor(context, incoming, saved)),
  };
  await createSet(context, outgoing);
  return outgoing;
}

/**
 * Records the outgoing workload and its `objects` again, if an earlier attempt ended before it deleted that workload.
 * The user may have changed them since.
 */
async function recordAgain(
  context: Context,
  { outgoing, incoming }: Swap,
  objects: readonly KubeObject[],
): Promise<VolumeSet> {
  const { namespace, workload: recorded } = outgoing;
  const current = await liveVersionOf(context, namespace, recorded);
  if (current === null || current.metadata.uid !== outgoing.workloadUid) return outgoing;
  const claims = primaryClaims(incoming, await displacedBy(context, incoming));
  await checkSwappable(context, namespace, current, claims);
  // The earlier attempt may have changed these two fields in `stopWorkload`, so keep their recorded values.
  const { replicas, persistentVolumeClaimRetentionPolicy } = recorded.spec;
  const workload = detached({
    ...current,
    metadata: { ...current.metadata, managedFields: recorded.metadata.managedFields ?? [] },
    spec: { ...current.spec, replicas: current.spec.replicas || replicas, persistentVolumeClaimRetentionPolicy },
  });
  const versions = [...(await objectsOf(context, outgoing)), ...(await liveCopiesOf(context, namespace, objects))];
  const latest = new Map(versions.map((each) => [`${each.kind}/${nameOf(each)}`, each]));
  if (current.spec.replicas !== 0)
    await recordReplacing(context, outgoing, volumeNames(outgoing), { areReplicas: incoming.primary !== undefined });
  const set = { ...outgoing, workload, objects: [...latest.values()] };
  // `updateSet` does not store the content of Secrets. Write that first, as `createSet` does.
  const secret = secretOf(set);
  if (secret !== undefined) await putObject(context, namespace, secret);
  return updateSet(context, set, { workload, objects: set.objects });
}

/**
 * Stops and deletes the workload, and swaps its volumes. The caller must start the workload again, and delete the
 * record of the incoming set. With `isWanted`, a workload that already has the incoming volumes keeps running.
 */
export async function swapVolumes(
  context: Context,
  swap: Swap,
  stop: { readonly isWanted?: boolean; readonly isUndo?: boolean } = {},
  retries = 3,
): Promise<VolumeSet> {
  const { incoming } = swap;
  await checkWhole(context, incoming);
  const { step, outgoing } = await runSwap(context, swap, workloadScope(context, swap, stop));
  if (step !== 'rebind') throw new OperationError(`a volume of ${setName(incoming)} was deleted during the swap`);
  if (incoming.migration !== undefined) {
    // A former workload that was recreated meanwhile may share its claim's name with the incoming one.
    const hasRival = !stop.isWanted && (await liveRivals(context, incoming)).length > 0;
    if (!(await holdFormerNames(context, outgoing)) || hasRival) {
      if (retries === 0) throw contested(incoming);
      return swapVolumes(context, { incoming, outgoing }, { ...stop, isWanted: false }, retries - 1);
    }
    await freeClaimNames(context, incoming);
  }
  // Delete the incoming set's remaining temporary claims. They had no volume to load, so `rebind` did not touch them.
  await deleteClaims(context, incoming, incoming.isUnused ? neverServed(incoming) : undefined);
  return outgoing;
}

/** Deletes the out-of-service claims of a volume set, and returns their names. Without a permit, their volumes stay. */
async function deleteClaims(
  context: Context,
  { namespace, id }: VolumeSet,
  permit: Permit<'erase'> | undefined,
): Promise<readonly string[]> {
  const claims = { ...PERSISTENT_VOLUME_CLAIMS, namespace };
  const { items } = await context.client.list<PersistentVolumeClaim>(claims, {
    labelSelector: `${VOLUME_SET_LABEL}=${id}`,
  });
  for (const claim of items) await (permit ? deleteClaim(context, claim, permit) : deleteRetained(context, claim));
  for (const claim of items) await untilCleanedUp(context, claims, nameOf(claim));
  return items.map(nameOf);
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
  if (set.migration !== undefined && !set.isUnused) {
    await updateLedger(context, placeOf({ ...set, workload: replacedIn(set) }), (ledger) =>
      withStates(ledger, names, undefined),
    );
    await reportAliases(context, set);
    await passOnSuccessor(context, set);
  }
  await forgetSet(context, set);
  for (const { name, reclaimPolicy } of set.bindings.flatMap(({ volume }) => volume ?? []))
    if (reclaimPolicy === 'Retain')
      context.warn('left-behind', `PersistentVolume ${name} remains, because its reclaim policy is Retain`);
  return claims;
}

const imagesOf = (workload: KubeObject) => typed(workload).spec.template.spec.containers.map(({ image }) => image);

/** Whether a workload was written for these volumes, and not for the other set of their swap. */
export const isMeantFor = ({ workload, migration }: VolumeSet, live: KubeObject): boolean =>
  deepEqual(imagesOf(live), imagesOf(workload)) && (migration === undefined || hasSameLayout(workload, live));

/** Starts the incoming side of a migration, even if another chart has just taken its workload's name. */
export async function startMigrated(context: Context, swap: Swap): Promise<void> {
  const { incoming } = swap;
  await startSide(context, swap);
  const live = await liveVersionOf(context, incoming.namespace, incoming.workload);
  if (live === null || hasSameLayout(incoming.workload, live)) return;
  context.harm(
    'lost-data',
    `another client has applied manifests that keep the data elsewhere, so ${nameOf(live)} is replaced again. It may have started empty, and anything written to it stays in its own directory`,
  );
  await swapVolumes(context, swap);
  await startSide(context, swap);
}

/**
 * Whether this volume set is still in service. That includes the case in which a swap has scaled the workload down, but
 * has not yet deleted the workload or its claims.
 */
async function isInPlace(context: Context, set: VolumeSet): Promise<boolean> {
  const { namespace, workload, workloadUid, bindings } = set;
  const current = await liveVersionOf(context, namespace, workload);
  if (current === null || current.metadata.uid !== workloadUid || current.metadata.deletionTimestamp) return false;
  // Another image may have been applied for the other volumes, and may not be able to read these.
  if (!isMeantFor(set, current) || (await liveRivals(context, set)).length > 0) return false;
  const claims = (await claimsIn(context, namespace)).filter(({ metadata }) => !metadata.deletionTimestamp);
  return bindings.every(({ volume }) => !volume || claims.some(({ spec }) => spec.volumeName === volume.name));
}

async function scaleBack(context: Context, { outgoing, incoming }: Swap): Promise<void> {
  const { namespace, workload } = incoming;
  const { persistentVolumeClaimRetentionPolicy } = workload.spec;
  await untilRestartable(context, namespace, workload);
  // Restore the recorded replica count only if the workload is still at 0, because a user may have scaled it up in the
  // meantime.
  const replicas = (await liveVersionOf(context, namespace, workload))?.spec.replicas || workload.spec.replicas;
  await context.client.patch(addressOf(workload, namespace), nameOf(workload), 'merge', {
    spec: { replicas, persistentVolumeClaimRetentionPolicy },
  });
  await restoreManagers(context, namespace, workload);
  if (incoming.migration !== undefined) await startSide(context, { outgoing, incoming });
  await restorePolicies(context, namespace, [...incoming.bindings, ...parkedBindings(outgoing)]);
}

/**
 * Whether pods may have written to the outgoing volumes. That is possible once a volume has its in-service claim name,
 * even if no workload exists now: another client may have recreated the workload, and deleted it again.
 */
async function mayHaveServed(context: Context, swap: Swap): Promise<boolean> {
  const { namespace, workload } = swap.outgoing;
  if (swap.outgoing.migration?.own.length === 0) return false;
  if ((await liveVersionOf(context, namespace, workload)) !== null) return true;
  return isCommitted(context, { bindings: sortNewcomers(swap, await displacedBy(context, swap.incoming)).outgoing });
}

/** The side on which an unfinished swap can end. One whose incoming volumes are gone can only be undone. */
export const endOf = async (context: Context, { outgoing, incoming }: Swap): Promise<VolumeSet> =>
  (await hasAllVolumes(context, incoming)) ? incoming : outgoing;

/**
 * What can be put into service of `set`. If an unfinished swap has to return to it, the claim of a deleted volume starts
 * empty. The swap's incoming volumes are then kept, because they may have the last copy of that data.
 * @throws OperationError if a volume is gone in any other case
 */
async function remainsOf(context: Context, set: VolumeSet, isUndo: boolean): Promise<VolumeSet> {
  if (await hasAllVolumes(context, set)) return set;
  const swap = unfinishedSwap(await setsIn(context, set.namespace), nameOf(set.workload));
  const end = swap && (isUndo ? swap.outgoing : await endOf(context, swap));
  if (swap === undefined || end?.id !== set.id) {
    const advice = end && !end.isUnused ? `. To end the unfinished swap: ${commandFor('use', end)}` : '';
    await checkWhole(context, set, advice);
    return set;
  }
  context.harm(
    'lost-data',
    `a volume of ${nameOf(set.workload)} was deleted during the swap, so its claim starts empty`,
  );
  await updateSet(context, swap.incoming, { isUnused: false });
  return withoutLost(context, set);
}

interface Use {
  /** Whether to start the workload. By default, it starts if it existed when the volumes left service. */
  readonly starts?: boolean;
  /** Whether the workload keeps the immutable fields of the one that it replaces. An undo must not. */
  readonly keepsFields?: boolean;
  /** The volumes in service have failed, so the swap does not wait for a pod that hangs on them. */
  readonly isUndo?: boolean;
  /** Called once the swap has passed its checks, and is recorded. */
  readonly beforeStop?: () => Promise<void>;
}

/**
 * Puts the volume set `wanted` into service, together with its recorded workload and configuration. The caller must
 * hold the workload's lock.
 * @param reason is recorded with the outgoing volume set
 * @returns the outgoing volume set, or undefined if that set was deleted because no workload had used it
 */
export async function useSet(
  context: Context,
  wanted: VolumeSet,
  reason: string,
  { starts = wanted.workloadUid !== undefined, keepsFields, beforeStop, isUndo = false }: Use = {},
): Promise<VolumeSet | undefined> {
  const incoming = await remainsOf(context, wanted, isUndo);
  const { namespace, workload } = incoming;
  const unfinished = unfinishedSwap(await setsIn(context, namespace), nameOf(workload));
  const others = sidesOf(unfinished).filter(({ id }) => id !== incoming.id);
  if (others.length > 1)
    throw new OperationError(`another swap is unfinished. Undo it first: ${commandFor('use', unfinished!.outgoing)}`);
  const objects = await objectsOf(context, incoming);
  for (const each of unfinished === undefined ? objects : [])
    await putObject(context, namespace, each, { dryRun: true }).catch(
      failedTo(context, `${nameOf(workload)} was not stopped, because ${each.kind} ${nameOf(each)} cannot be put back`),
    );
  let outgoing =
    others[0] ?? (await recordOutgoing(context, incoming, { reason, objects, id: newSetId(context, 'old') }));
  if (!incoming.isUnused)
    await updateLedger(context, placeOf(incoming), (ledger) => {
      // Volumes whose replacement never finished were the database until then, so they need no proof to return. An
      // earlier attempt to return them may already have cleared their state.
      const names = volumeNames(incoming).filter((name) => incoming.replacedBy === undefined || name in ledger.volumes);
      return withLossesOf(incoming, withReturning(ledger, names));
    });
  if (!incoming.isUnused && (await isInPlace(context, incoming))) await scaleBack(context, { outgoing, incoming });
  else {
    if (unfinished !== undefined) outgoing = await recordAgain(context, { outgoing, incoming }, objects);
    // Save any configuration that was edited during the unfinished swap. Skip this if the outgoing volumes are unused
    // and the workload has not been recreated: the live configuration is then what a restore wrote from its backup.
    const mayBeEdited = !outgoing.isUnused || (await liveVersionOf(context, namespace, workload)) !== null;
    if (unfinished !== undefined && mayBeEdited) await saveChangedConfiguration(context, { outgoing, incoming });
    // If pods may have written to the outgoing volumes, clear `isUnused` so that they are not deleted below. Do this
    // before the swap rebinds the volumes, because a later run could then no longer tell that they were in service.
    if (outgoing.isUnused && (await mayHaveServed(context, { outgoing, incoming })))
      outgoing = await updateSet(context, outgoing, { isUnused: false });
    await beforeStop?.();
    await closeExternal(context, outgoing);
    outgoing = await swapVolumes(context, { outgoing, incoming }, { isUndo: isUndo && unfinished === undefined });
    const adapted = withPresentFields(typed(workload), typed(keepsFields ? outgoing.workload : workload));
    const started = starts ? [adapted] : [];
    const mayBeDown = `${nameOf(workload)} may be down until "${commandFor('use', incoming)}" succeeds`;
    if (incoming.migration !== undefined)
      await startMigrated(context, { outgoing, incoming }).catch(failedTo(context, mayBeDown));
    else
      for (const each of [...objects, ...started])
        await putObject(context, namespace, each).catch(
          failedTo(context, `${mayBeDown}. ${each.kind} ${nameOf(each)} could not be put back`),
        );
    await returnLosses(context, incoming);
  }
  await forgetSet(context, incoming);
  if (outgoing.migration?.external && volumeNames(outgoing).length === 0)
    return void (await forgetSet(context, outgoing));
  if (!outgoing.isUnused) return outgoing;
  await releaseSet(context, outgoing, neverServed(outgoing));
  return undefined;
}

/** Undoes a swap, even if the user has deleted one of the old volumes meanwhile. */
export const undoSwap = (context: Context, old: VolumeSet, reason: string): Promise<VolumeSet | undefined> =>
  useSet(context, old, reason, { isUndo: true });
