// When an operation such as a restore replaces a workload's volumes, it keeps the old ones under other claims. This
// file lists, locks and deletes those kept volumes.

import { PODS } from '../../client/resources.ts';
import { type Context, contextOf, type OperationContext, OperationError } from '../base/context.ts';
import { listed } from '../base/text.ts';
import { mayDestroy, upholdsProofs, withoutSupport, withRewindNoted } from '../custody/decide.ts';
import { deleteObject, type Permit } from '../custody/effects.ts';
import { readLedger, updateLedger } from '../custody/ledger.ts';
import { type Acceptance, accepting, accepts, flagFor } from '../custody/risks.ts';
import { uidsOf } from './claims.ts';
import { observe, placeOf } from './custodian.ts';
import { relatedSets } from './database.ts';
import { whyCopyIsUnproved } from './find-safety-copy.ts';
import { abandonedJournal } from './journal.ts';
import { unlessForbidden } from './manifests.ts';
import { MOVER_LABEL, podsIn } from './pods/claims.ts';
import type { RestoreState } from './restore/state.ts';
import { type SwapLock, withSwapLock } from './restore/swap-lock.ts';
import type { BackupStore } from './stores/index.ts';
import { parkedBindings } from './swap/bindings.ts';
import { withProofOf } from './swap/format-1.ts';
import { liveVersionOf, nameOf } from './swap/objects.ts';
import { missingPermission } from './swap/preflight.ts';
import { claimsIn, whyLost } from './swap/rebind.ts';
import { holdersOf, typed } from './swap/stop.ts';
import { releaseSet } from './swap/swap.ts';
import {
  commandFor,
  setName,
  setsIn,
  unfinishedSwap,
  type VolumeSet,
  volumeNames,
  volumesCommand,
  workloadNamedIn,
} from './swap/volume-set.ts';
import { referenceTo } from './workload.ts';

export interface KeptVolumes {
  readonly name: string;
  readonly namespace: string;
  /** Such as `sts/db`. */
  readonly workload: string;
  readonly keptAt: string;
  readonly reason: string;
  /**
   * `Swapping`: a swap is running, or was interrupted. `Incomplete`: a volume is gone. `Unknown`: the user has no
   * permission to read volumes.
   */
  readonly state: 'Kept' | 'Swapping' | 'Incomplete' | 'Unknown';
  readonly claims: readonly { readonly name: string; readonly volume: string; readonly size: string }[];
}

export interface VolumesOptions extends Acceptance {
  readonly namespace: string;
  /** The name that `listKeptVolumes` returns. */
  readonly name: string;
}

export interface UseVolumesOptions extends VolumesOptions {
  /** Goes back to the kept volumes even if that may lose recent writes. */
  readonly discard?: boolean | undefined;
}

export interface ReleaseVolumesOptions extends VolumesOptions {
  /** Releases the kept volumes even if nothing proves that the database has superseded them. */
  readonly force?: boolean | undefined;
  /** The store that has the safety copy of volumes that a restore replaced. Default: the one that the restore used. */
  readonly store?: string | BackupStore | undefined;
}

export const isSwapping = (set: VolumeSet, all: readonly VolumeSet[]): boolean =>
  Object.values({
    ...unfinishedSwap(
      all.filter(({ namespace }) => namespace === set.namespace),
      nameOf(set.workload),
    ),
  }).includes(set);

/** Lists kept volumes, oldest first, in one namespace or in all. */
export async function listKeptVolumes(
  { namespace }: { readonly namespace?: string | undefined },
  given: OperationContext,
): Promise<readonly KeptVolumes[]> {
  const context = contextOf(given);
  const sets = await setsIn(context, namespace);
  const described = sets.map(async (set): Promise<KeptVolumes> => {
    const losses = await Promise.all(set.bindings.map((each) => whyLost(context, set, each))).catch(unlessForbidden);
    const state = losses === null ? 'Unknown' : losses.some((each) => each !== null) ? 'Incomplete' : 'Kept';
    return {
      name: setName(set),
      namespace: set.namespace,
      workload: referenceTo(typed(set.workload)),
      keptAt: set.createdAt,
      reason: set.reason,
      state: isSwapping(set, sets) ? 'Swapping' : state,
      claims: parkedBindings(set).map(({ claim, volume }) => ({
        name: nameOf(claim),
        volume: volume!.name,
        size: claim.spec.resources.requests.storage,
      })),
    };
  });
  return Promise.all(described);
}

/**
 * Frees the kept claims by deleting the mover pods that still mount them. Such pods are left behind if a restore is
 * killed while it takes its safety copy, the backup of the volumes that it replaced.
 * @throws OperationError if any other pod mounts the claims
 */
export async function unmount(context: Context, set: VolumeSet): Promise<void> {
  const { namespace } = set;
  const claims = parkedBindings(set).map(({ claim }) => nameOf(claim));
  for (const { metadata } of holdersOf(claims, await podsIn(context, namespace))) {
    if (metadata.deletionTimestamp) continue;
    if (metadata.labels?.[MOVER_LABEL] === undefined)
      throw new OperationError(`pod ${metadata.name} uses a claim of ${setName(set)}. Delete it first`);
    await deleteObject(context, { ...PODS, namespace }, { metadata });
  }
}

export interface Locked extends SwapLock {
  readonly context: Context;
  /** Undefined if an interrupted run of the same command has already deleted the record. */
  readonly set: VolumeSet | undefined;
  readonly sets: readonly VolumeSet[];
  readonly abandoned: RestoreState | undefined;
}

export const lockFor = (verb: 'use' | 'release', { namespace, name }: VolumesOptions) => ({
  namespace,
  workload: workloadNamedIn(name),
  command: volumesCommand(verb, name, namespace),
});

export async function locked<T>(
  given: Context,
  verb: 'use' | 'release',
  options: VolumesOptions,
  work: (locked: Locked) => Promise<T>,
): Promise<T> {
  const { namespace, name } = options;
  const lock = lockFor(verb, options);
  const journal = await abandonedJournal<RestoreState>(given, { ...lock, operation: 'restore' });
  const find = async (context: Context) => {
    const sets = await setsIn(context, namespace);
    const set = sets.find((each) => setName(each) === name);
    if (set !== undefined || journal?.state.command === lock.command) return { set, sets };
    throw new OperationError(
      `namespace ${namespace} keeps no volumes named ${name}${sets.length === 0 ? '' : `, but ${listed(sets.map(setName), 8)}`}`,
    );
  };
  await find(given);
  const missing = await missingPermission(given, namespace);
  if (missing !== undefined) throw new OperationError(`${missing}. Nothing was changed`);
  return withSwapLock(given, lock, journal, async (context, held) =>
    work({ ...held, context, abandoned: journal?.state, ...(await find(context)) }),
  );
}

/**
 * Whether a claim that replaced one of a member's kept volumes has since been deleted. Comparing names is not enough,
 * because the StatefulSet recreates a deleted claim. Only the real replacement lists the old claim's UID among its
 * former UIDs.
 */
export async function isReplacementGone(
  context: Context,
  { namespace, member, bindings }: VolumeSet,
): Promise<boolean> {
  if (member === undefined) return false;
  const claims = await claimsIn(context, namespace);
  return bindings.some(({ claim: old }) => {
    const live = claims.find((each) => nameOf(each) === nameOf(old));
    return live === undefined || !uidsOf(live).some((uid) => uidsOf(old).includes(uid));
  });
}

/** @throws OperationError unless the database in service has superseded a volume set */
async function checkSuperseded(
  context: Context,
  set: VolumeSet,
  options: ReleaseVolumesOptions,
  abandoned: RestoreState | undefined,
): Promise<void> {
  const workload = referenceTo(typed(set.workload));
  const override = `pass ${flagFor('only-copy')}`;
  const ledger = await readLedger(context, placeOf(set));
  const now = await observe(context, set, ledger);
  const verdict = mayDestroy(volumeNames(set), withProofOf(set, ledger, now), now);
  if (verdict.kind === 'unproved') await updateLedger(context, placeOf(set), (latest) => withRewindNoted(latest, now));
  if (verdict.kind === 'unique')
    throw new OperationError(
      `${options.name} may have data that ${workload} lacks. Either its replacement was never proved to have all of it, or the database has since lost data or changed its identity. To delete it anyway, ${override}`,
    );
  if (verdict.kind === 'unsaved')
    throw new OperationError(
      `${options.name} may have data that ${workload} lacks, because older data took its place and no safety copy was made. To delete it anyway, ${override}`,
    );
  const current = await liveVersionOf(context, set.namespace, set.workload);
  const doubt =
    (abandoned?.reached ?? abandoned?.replaced) !== undefined
      ? 'is in the middle of a restore'
      : verdict.kind === 'unproved'
        ? verdict.why
        : (current?.status?.readyReplicas ?? 0) < (current?.spec.replicas || 1) && 'is not Ready';
  if (doubt)
    throw new OperationError(
      `${workload} ${doubt}, so ${options.name} may have its only usable data. To delete that anyway, ${override}`,
    );
}

/** The reason that allows deleting a volume set. @throws OperationError if there is none */
async function permitFor(
  context: Context,
  set: VolumeSet,
  options: ReleaseVolumesOptions,
  abandoned: RestoreState | undefined,
): Promise<Permit> {
  if (accepts(options, 'only-copy')) return 'accepted';
  await checkSuperseded(context, set, options, abandoned);
  const { safetyCopy: address, namespace } = set;
  if (address === undefined) return 'proved';
  context.report({ kind: 'step', step: 'checksum', description: `read back ${address}` });
  const flaw = await whyCopyIsUnproved(context, { address, namespace }, options.store);
  if (flaw)
    throw new OperationError(
      `${options.name} may have the only copy of the writes that a restore replaced, because its safety copy ${address} does not prove otherwise: ${flaw}. If the copy is in another store, name that with --store. To delete the volumes anyway, pass ${flagFor('only-copy')}`,
    );
  // Reading a large copy takes long enough for the database to lose its data meanwhile.
  await checkSuperseded(context, set, options, abandoned);
  return 'proved';
}

/** Withdraws the proofs that rest on this set, also those of the database's replicas in other StatefulSets. */
async function withdrawSupport(context: Context, set: VolumeSet): Promise<void> {
  const place = placeOf(set);
  if (!upholdsProofs(await readLedger(context, place), volumeNames(set))) return;
  const related = await relatedSets(context, place.namespace, place.name);
  for (const name of [place.name, ...related.map(nameOf)])
    await updateLedger(context, { ...place, name }, withoutSupport);
}

/** Deletes kept claims, and with them the volumes whose reclaim policy is `Delete`. @throws OperationError */
export function releaseVolumes(
  options: ReleaseVolumesOptions,
  given: OperationContext,
): Promise<{ readonly deleted: readonly string[]; readonly warnings: readonly string[] }> {
  return locked(accepting(contextOf(given), options), 'release', options, async ({ context, set, sets, abandoned }) => {
    if (set === undefined) return { deleted: [], warnings: context.warnings };
    const unfinished = unfinishedSwap(sets, nameOf(set.workload));
    if (unfinished !== undefined)
      throw new OperationError(
        `a swap of the volumes of ${referenceTo(typed(set.workload))} is unfinished. Run that command again, or undo it: ${commandFor('use', unfinished.outgoing)}`,
      );
    const permit = await permitFor(context, set, options, abandoned);
    await unmount(context, set);
    await withdrawSupport(context, set);
    return { deleted: await releaseSet(context, set, permit), warnings: context.warnings };
  });
}
