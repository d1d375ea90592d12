// When an operation such as a restore replaces a workload's volumes, it keeps the old ones under other claims. This
// file lists and locks those kept volumes.

import { type Context, contextOf, type OperationContext, OperationError } from '../base/context.ts';
import type { Pod } from '../base/observed.ts';
import { unlessForbidden } from '../base/reads.ts';
import { listed } from '../base/text.ts';
import { uidsOf } from '../workload/claims.ts';
import { nameOf } from '../workload/objects.ts';
import { MOVER_LABEL, podsIn } from '../workload/pods/claims.ts';
import { referenceTo } from '../workload/workload.ts';
import { abandonedJournal, checkNoRival } from './journal.ts';
import type { RestoreRecord } from './record.ts';
import type { Acceptance } from './risks.ts';
import { parkedBindings, requestOf } from './swap/bindings.ts';
import { type SwapLock, withSwapLock } from './swap/lock.ts';
import { missingPermission } from './swap/preflight.ts';
import { claimsIn, whyLost } from './swap/rebind.ts';
import { deletePod, holdersOf } from './swap/stop.ts';
import type { MemberSet, VolumeSet } from './volume-sets/set.ts';
import { setName, sidesOf, unfinishedSwap, volumesCommand, workloadNamedIn } from './volume-sets/set.ts';
import { setsIn } from './volume-sets/store.ts';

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
  /** Makes the checks, and changes nothing. */
  readonly dryRun?: boolean | undefined;
}

export type UseVolumesOptions = VolumesOptions;

export function isSwapping(set: VolumeSet, all: readonly VolumeSet[]): boolean {
  const neighbours = all.filter(({ namespace }) => namespace === set.namespace);
  return sidesOf(unfinishedSwap(neighbours, nameOf(set.workload))).some((side) => side === set);
}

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
      workload: referenceTo(set.workload),
      keptAt: set.createdAt,
      reason: set.reason,
      state: isSwapping(set, sets) ? 'Swapping' : state,
      claims: parkedBindings(set).map(({ claim, volume }) => ({
        name: nameOf(claim),
        volume: volume!.name,
        size: requestOf(claim),
      })),
    };
  });
  return Promise.all(described);
}

/** The mover pods that still mount the kept claims. @throws OperationError if any other pod mounts them */
export async function moversOn(context: Context, set: VolumeSet): Promise<readonly Pod[]> {
  const claims = parkedBindings(set).map(({ claim }) => nameOf(claim));
  const holders = holdersOf(claims, await podsIn(context, set.namespace));
  const staying = holders.filter(({ metadata }) => !metadata.deletionTimestamp);
  const other = staying.find(({ metadata }) => metadata.labels?.[MOVER_LABEL] === undefined);
  if (other !== undefined)
    throw new OperationError(`pod ${nameOf(other)} uses a claim of ${setName(set)}. Delete it first`);
  return staying;
}

/**
 * Frees the kept claims by deleting the mover pods that still mount them. Such pods are left behind if a restore is
 * killed while it takes its safety copy, the backup of the volumes that it replaced.
 * @throws OperationError if any other pod mounts the claims
 */
export async function unmount(context: Context, set: VolumeSet): Promise<void> {
  for (const pod of await moversOn(context, set)) await deletePod(context, pod);
}

export interface Locked extends SwapLock {
  readonly context: Context;
  /** Undefined if an interrupted run of the same command has already deleted the record. */
  readonly set: VolumeSet | undefined;
  readonly sets: readonly VolumeSet[];
  readonly abandoned: RestoreRecord | undefined;
}

export const lockFor = (verb: 'use' | 'release', { namespace, name }: VolumesOptions) => ({
  namespace,
  workload: workloadNamedIn(name),
  command: volumesCommand(verb, name, namespace),
});

/** What `work` gets in place of the lock in a dry run, in which it must not write. */
const NO_LOCK: SwapLock = { async takeOver() {}, commit() {} };

export async function locked<T>(
  given: Context,
  verb: 'use' | 'release',
  options: VolumesOptions,
  work: (locked: Locked) => Promise<T>,
): Promise<T> {
  const { namespace, name } = options;
  const lock = lockFor(verb, options);
  const journal = await abandonedJournal<RestoreRecord>(given, { ...lock, operation: 'restore' });
  const find = async (context: Context) => {
    const sets = await setsIn(context, namespace);
    const set = sets.find((each) => setName(each) === name);
    if (set !== undefined || journal?.state.command === lock.command) return { set, sets };
    throw new OperationError(
      `namespace ${namespace} keeps no volumes named ${name}${sets.length === 0 ? '' : `, but ${listed(sets.map(setName), 8)}`}`,
    );
  };
  const found = await find(given);
  const missing = await missingPermission(given, namespace);
  if (missing !== undefined) throw new OperationError(`${missing}. Nothing was changed`);
  if (options.dryRun) {
    await checkNoRival(given, { ...lock, operation: 'restore', locksDatabase: true });
    return work({ ...NO_LOCK, ...found, context: given, abandoned: journal?.state });
  }
  return withSwapLock(given, lock, journal, async (context, held) =>
    work({ ...held, context, abandoned: journal?.state, ...(await find(context)) }),
  );
}

/**
 * Whether a claim that replaced one of a member's kept volumes has since been deleted. Comparing names is not enough,
 * because the StatefulSet recreates a deleted claim. Only the real replacement lists the old claim's UID among its
 * former UIDs.
 */
export async function isReplacementGone(context: Context, { namespace, bindings }: MemberSet): Promise<boolean> {
  const claims = await claimsIn(context, namespace);
  return bindings.some(({ claim: old }) => {
    const live = claims.find((each) => nameOf(each) === nameOf(old));
    return live === undefined || !uidsOf(live).some((uid) => uidsOf(old).includes(uid));
  });
}
