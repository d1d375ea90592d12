// Puts a recorded volume set into service, as a new swap or as the end of an unfinished one.

import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { failedTo, OperationError } from '../../base/context.ts';
import { addressOf, liveVersionOf, nameOf, putObject, restoreManagers } from '../../workload/objects.ts';
import { placeOf, returnLosses } from '../custodian.ts';
import { withReturning } from '../decide.ts';
import { updateLedger } from '../ledger.ts';
import { neverServed } from '../permits.ts';
import { withLossesOf } from '../volume-sets/evidence.ts';
import { hooksOf } from '../volume-sets/hooks.ts';
import type { Swap, WholeSet } from '../volume-sets/set.ts';
import { commandFor, sidesOf, unfinishedSwap, volumeNames } from '../volume-sets/set.ts';
import { finishSwap, forgetSet, objectsOf, setsIn, updateSet } from '../volume-sets/store.ts';
import { parkedBindings, sortNewcomers } from './bindings.ts';
import { withPresentFields } from './immutable-fields.ts';
import { claimsIn, restorePolicies } from './rebind.ts';
import { saveChangedConfiguration } from './recreated.ts';
import { releaseSet } from './release.ts';
import { checkWhole, displacedBy, hasAllVolumes, isCommitted, withoutLost } from './run-swap.ts';
import { untilRestartable } from './stop.ts';
import { isMeantFor, newSetId, recordAgain, recordOutgoing, startIncoming, swapVolumes } from './swap.ts';

/**
 * Whether this volume set is still in service. That includes the case in which a swap has scaled the workload down, but
 * has not yet deleted the workload or its claims.
 */
async function isInPlace(context: Context, set: WholeSet): Promise<boolean> {
  const { namespace, workload, workloadUid, bindings } = set;
  const current = await liveVersionOf(context, namespace, workload);
  if (current === null || current.metadata.uid !== workloadUid || current.metadata.deletionTimestamp) return false;
  // Another image may have been applied for the other volumes, and may not be able to read these.
  if (!isMeantFor(set, current) || (await hooksOf(set).hasRival(context))) return false;
  const claims = (await claimsIn(context, namespace)).filter(({ metadata }) => !metadata.deletionTimestamp);
  return bindings.every(({ volume }) => !volume || claims.some(({ spec }) => spec.volumeName === volume.name));
}

async function scaleBack(context: Context, swap: Swap): Promise<void> {
  const { outgoing, incoming } = swap;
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
  await hooksOf(incoming).afterScaleBack(context, swap);
  await restorePolicies(context, namespace, [...incoming.bindings, ...parkedBindings(outgoing)]);
}

/**
 * Whether pods may have written to the outgoing volumes. That is possible once a volume has its in-service claim name,
 * even if no workload exists now: another client may have recreated the workload, and deleted it again.
 */
async function mayHaveServed(context: Context, swap: Swap): Promise<boolean> {
  const { namespace, workload } = swap.outgoing;
  if (!hooksOf(swap.outgoing).hasWorkload) return false;
  if ((await liveVersionOf(context, namespace, workload)) !== null) return true;
  return isCommitted(context, { bindings: sortNewcomers(swap, await displacedBy(context, swap.incoming)).outgoing });
}

/** The side on which an unfinished swap can end. One whose incoming volumes are gone can only be undone. */
export const endOf = async (context: Context, { outgoing, incoming }: Swap): Promise<WholeSet> =>
  (await hasAllVolumes(context, incoming)) ? incoming : outgoing;

/**
 * What can be put into service of `set`. If an unfinished swap has to return to it, the claim of a deleted volume starts
 * empty. The swap's incoming volumes are then kept, because they may have the last copy of that data.
 * @throws OperationError if a volume is gone in any other case
 */
async function usablePartOf(context: Context, set: WholeSet, isUndo: boolean): Promise<WholeSet> {
  if (await hasAllVolumes(context, set)) return set;
  const swap = unfinishedSwap(await setsIn(context, set.namespace), nameOf(set.workload));
  const end = swap && (isUndo ? swap.outgoing : await endOf(context, swap));
  if (swap === undefined || end?.id !== set.id) {
    const advice = end && end.phase !== 'staged' ? `. To end the unfinished swap: ${commandFor('use', end)}` : '';
    await checkWhole(context, set, advice);
    return set;
  }
  context.harm(
    'lost-data',
    `a volume of ${nameOf(set.workload)} was deleted during the swap, so its claim starts empty`,
  );
  await updateSet(context, swap.incoming, { phase: 'kept' });
  return withoutLost(context, set);
}

const recordReturn = (context: Context, set: WholeSet): Promise<void> =>
  updateLedger(context, placeOf(set), (ledger) => {
    // Volumes whose replacement never finished were the database until then, so they need no proof to return. An
    // earlier attempt to return them may already have cleared their state.
    const names = volumeNames(set).filter((name) => set.phase !== 'swapping' || name in ledger.volumes);
    return withLossesOf(set, withReturning(ledger, names));
  });

/** Before an unfinished swap goes on, saves what the user has changed since it was recorded. */
async function catchUp(context: Context, swap: Swap, objects: readonly KubeObject[]): Promise<WholeSet> {
  const { incoming } = swap;
  const outgoing = await recordAgain(context, swap, objects);
  // While staged volumes have no workload, the live configuration is what a restore wrote from its backup.
  const mayBeEdited =
    outgoing.phase !== 'staged' || (await liveVersionOf(context, incoming.namespace, incoming.workload)) !== null;
  if (mayBeEdited) await saveChangedConfiguration(context, { outgoing, incoming });
  return outgoing;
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

/** Stops the workload, swaps its volumes, and starts it with `objects`. Returns the outgoing set. */
async function exchange(context: Context, swap: Swap, objects: readonly KubeObject[], use: Use): Promise<WholeSet> {
  const { incoming } = swap;
  const { workload } = incoming;
  const { starts = incoming.workloadUid !== undefined, keepsFields, isUndo = false } = use;
  // This comes before the volumes are rebound, because a later run could then no longer tell that they were in service.
  const isUsed = swap.outgoing.phase === 'staged' && (await mayHaveServed(context, swap));
  const leaving = isUsed ? await updateSet<WholeSet>(context, swap.outgoing, { phase: 'kept' }) : swap.outgoing;
  await use.beforeStop?.();
  await hooksOf(leaving).beforeLeaving(context);
  const outgoing = await swapVolumes(context, { outgoing: leaving, incoming }, { isUndo });
  const adapted = withPresentFields(workload, keepsFields ? outgoing.workload : workload);
  await startIncoming(context, { outgoing, incoming }, starts ? [...objects, adapted] : objects).catch(
    failedTo(context, `${nameOf(workload)} may be down until "${commandFor('use', incoming)}" succeeds`),
  );
  await returnLosses(context, incoming);
  return outgoing;
}

/** Ends a swap. Returns the outgoing set, unless it was deleted because it has no data. */
async function conclude(context: Context, swap: Swap): Promise<WholeSet | undefined> {
  const outgoing = await finishSwap(context, swap);
  if (outgoing.phase === 'staged') await releaseSet(context, outgoing, neverServed(outgoing));
  else if (volumeNames(outgoing).length === 0) await forgetSet(context, outgoing);
  else return outgoing;
  return undefined;
}

/**
 * Puts the volume set `wanted` into service, together with its recorded workload and configuration. The caller must
 * hold the workload's lock.
 * @param reason is recorded with the outgoing volume set
 * @returns the outgoing volume set, or undefined if that set was deleted because no workload had used it
 */
export async function useSet(
  context: Context,
  wanted: WholeSet,
  reason: string,
  use: Use = {},
): Promise<WholeSet | undefined> {
  const { isUndo = false } = use;
  const incoming = await usablePartOf(context, wanted, isUndo);
  const { namespace, workload } = incoming;
  const unfinished = unfinishedSwap(await setsIn(context, namespace), nameOf(workload));
  const [other, third] = sidesOf(unfinished).filter(({ id }) => id !== incoming.id);
  if (third !== undefined)
    throw new OperationError(`another swap is unfinished. Undo it first: ${commandFor('use', unfinished!.outgoing)}`);
  const objects = await objectsOf(context, incoming);
  for (const each of other === undefined ? objects : [])
    await putObject(context, namespace, each, { dryRun: true }).catch(
      failedTo(context, `${nameOf(workload)} was not stopped, because ${each.kind} ${nameOf(each)} cannot be put back`),
    );
  const recorded =
    other ?? (await recordOutgoing(context, incoming, { reason, objects, id: newSetId(context, 'old') }));
  const mayHaveData = incoming.phase !== 'staged';
  if (mayHaveData) await recordReturn(context, incoming);
  if (mayHaveData && (await isInPlace(context, incoming))) {
    await scaleBack(context, { outgoing: recorded, incoming });
    return conclude(context, { outgoing: recorded, incoming });
  }
  const isNew = other === undefined;
  const latest = isNew ? recorded : await catchUp(context, { outgoing: recorded, incoming }, objects);
  const outgoing = await exchange(context, { outgoing: latest, incoming }, objects, {
    ...use,
    isUndo: isUndo && isNew,
  });
  return conclude(context, { outgoing, incoming });
}

/** Undoes a swap, even if the user has deleted one of the old volumes meanwhile. */
export const undoSwap = (context: Context, old: WholeSet, reason: string): Promise<WholeSet | undefined> =>
  useSet(context, old, reason, { isUndo: true });
