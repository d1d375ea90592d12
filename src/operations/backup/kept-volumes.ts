// When an operation such as a restore replaces a workload's volumes, it keeps the old ones under other claims. This
// file lists those kept volumes, puts them back into service, and deletes them.

import { PODS } from '../../client/resources.ts';
import { type Context, contextOf, type OperationContext, OperationError } from '../base/context.ts';
import { listed } from '../base/text.ts';
import { uidsOf } from './claims.ts';
import { abandonedJournal } from './journal.ts';
import { nullIfMissing, unlessForbidden } from './manifests.ts';
import { warnOfNewerSecrets } from './passwords.ts';
import { MOVER_LABEL, podsIn } from './pods/claims.ts';
import type { RestoreState } from './restore/state.ts';
import { memoryHint } from './restore/swap-in.ts';
import { withSwapLock } from './restore/swap-lock.ts';
import { historyOf, recordsLoss } from './saved-history.ts';
import { parkedBindings } from './swap/bindings.ts';
import { liveVersionOf, nameOf } from './swap/objects.ts';
import { missingPermission } from './swap/preflight.ts';
import { whyDataInDoubt } from './swap/present-data.ts';
import { claimsIn, whyLost } from './swap/rebind.ts';
import { examineReplicas } from './swap/replica-data.ts';
import { whyReplicaMayLead } from './swap/stale-replicas.ts';
import { claimsOfWorkload, holdersOf, typed } from './swap/stop.ts';
import { releaseSet, useSet } from './swap/swap.ts';
import { whyStopMayLoseData } from './swap/volatile-data.ts';
import { commandFor, setName, setsIn, unfinishedSwap, type VolumeSet } from './swap/volume-set.ts';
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

export interface VolumesOptions {
  readonly namespace: string;
  /** The name that `listKeptVolumes` returns. */
  readonly name: string;
}

export interface UseVolumesOptions extends VolumesOptions {
  /** Goes back to the kept volumes even if that may lose recent writes. */
  readonly discard?: boolean | undefined;
}

export interface ReleaseVolumesOptions extends VolumesOptions {
  /** Releases the kept volumes even if the workload is not Ready on its new volumes, or may have lost data. */
  readonly force?: boolean | undefined;
}

const isSwapping = (set: VolumeSet, all: readonly VolumeSet[]): boolean =>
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
      ...{ name: setName(set), namespace: set.namespace, workload: referenceTo(typed(set.workload)) },
      ...{ keptAt: set.createdAt, reason: set.reason, state: isSwapping(set, sets) ? 'Swapping' : state },
      claims: parkedBindings(set).map(({ claim, volume }) => ({
        name: nameOf(claim),
        volume: volume!.name,
        size: claim.spec.resources.requests.storage,
      })),
    };
  });
  return Promise.all(described);
}

async function find(context: Context, { namespace, name }: VolumesOptions) {
  const sets = await setsIn(context, namespace);
  const set = sets.find((each) => setName(each) === name);
  if (set !== undefined) return { set, sets };
  throw new OperationError(
    `namespace ${namespace} keeps no volumes named ${name}${sets.length === 0 ? '' : `, but ${listed(sets.map(setName), 8)}`}`,
  );
}

/**
 * Frees the kept claims by deleting the mover pods that still mount them. Such pods are left behind if a restore is
 * killed while it takes its safety copy, the backup of the volumes that it replaced.
 * @throws OperationError if any other pod mounts the claims
 */
async function unmount(context: Context, set: VolumeSet): Promise<void> {
  const { namespace } = set;
  const claims = parkedBindings(set).map(({ claim }) => nameOf(claim));
  for (const { metadata } of holdersOf(claims, await podsIn(context, namespace))) {
    if (metadata.deletionTimestamp) continue;
    if (metadata.labels?.[MOVER_LABEL] === undefined)
      throw new OperationError(`pod ${metadata.name} uses a claim of ${setName(set)}. Delete it first`);
    await context.client.delete({ ...PODS, namespace }, metadata.name ?? '').catch(nullIfMissing);
  }
}

async function locked<T>(
  context: Context,
  options: VolumesOptions,
  work: (context: Context, found: Awaited<ReturnType<typeof find>>, abandoned: RestoreState | undefined) => Promise<T>,
): Promise<T> {
  const { namespace } = options;
  const workload = nameOf((await find(context, options)).set.workload);
  const missing = await missingPermission(context, namespace);
  if (missing !== undefined) throw new OperationError(`${missing}. Nothing was changed`);
  const journal = await abandonedJournal<RestoreState>(context, { operation: 'restore', namespace, workload });
  return withSwapLock(context, namespace, workload, journal, async (within) =>
    work(within, await find(within, options), journal?.state),
  );
}

/** @throws OperationError if a running replica has data that its restart would discard */
async function checkReplicas(context: Context, { namespace, workload }: VolumeSet): Promise<void> {
  const current = await liveVersionOf(context, namespace, workload);
  const why = current && (await examineReplicas(context, { set: typed(current), profile: undefined }));
  if (why) throw new OperationError(`nothing was changed: ${why}. Save what you need, and then pass --discard`);
}

export interface UsedVolumes {
  readonly workload: string;
  readonly kept?: string;
  readonly warnings: readonly string[];
}

/**
 * Stops the workload, then starts it on kept volumes. The workload gets the configuration that it last had on those
 * volumes. This function does not wait for the pods.
 * @throws OperationError if a running database may have data that its claims lack, unless `discard` is set
 */
export function useWorkloadVolumes(options: UseVolumesOptions, given: OperationContext): Promise<UsedVolumes> {
  return locked(contextOf(given), options, async (context, { set, sets }) => {
    const workload = referenceTo(typed(set.workload));
    if (set.isUnused)
      throw new OperationError(`${options.name} belongs to an unfinished restore. Run that restore again`);
    const danger = await whyReplicaMayLead(context, set);
    if (danger !== undefined) {
      // During an unfinished swap the workload is down, and a refusal would leave it down. In that case, only warn.
      if (!isSwapping(set, sets)) throw new OperationError(`nothing was changed: ${danger}`);
      context.warn(danger);
    }
    const volatile = options.discard ? undefined : await whyStopMayLoseData(context, set);
    if (volatile !== undefined) {
      const loss = `${volatile}, so stopping ${workload} may lose writes`;
      if (!isSwapping(set, sets))
        throw new OperationError(
          `nothing was changed: ${loss}. Take a backup first: perdure backup ${workload} STORE -n ${set.namespace}. Then pass --discard`,
        );
      context.warn(loss);
    }
    if (!options.discard && !isSwapping(set, sets)) await checkReplicas(context, set);
    await unmount(context, set);
    context.report({ kind: 'step', step: 'swap', description: `check ${options.name}, and swap it in` });
    const kept = await useSet(context, set, `replaced by ${options.name}`);
    if (set.workloadUid === undefined)
      context.warn(`${workload} did not exist with these volumes, so it is not started`);
    else await warnOfNewerSecrets(context, typed(set.workload), set.createdAt);
    if (set.memoryCopy !== undefined) context.warn(memoryHint(set.memoryCopy));
    return { workload, ...(kept && { kept: setName(kept) }), warnings: context.warnings };
  });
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

/**
 * Explains why the kept volumes may still be needed, for example because the workload is not Ready on its new volumes.
 * Returns undefined if there is no such reason.
 */
async function whyUnproven(
  context: Context,
  set: VolumeSet,
  abandoned: RestoreState | undefined,
): Promise<string | undefined> {
  const { namespace, workload, member, isOutdated } = set;
  if ((abandoned?.reached ?? abandoned?.replaced) !== undefined) return 'is in the middle of a restore';
  if (member !== undefined && !isOutdated) return `has not been seen with ${member} healthy on its new volumes`;
  const current = await liveVersionOf(context, namespace, workload);
  if (current === null || (current.status?.readyReplicas ?? 0) < (current.spec.replicas || 1)) return 'is not Ready';
  const history = await historyOf(context, current);
  if (history === null) return 'could not be checked for data loss (you may not read DataPolicies)';
  if (recordsLoss(history)) return 'has lost data';
  if (await isReplacementGone(context, set)) return `no longer has the new volumes of ${member}`;
  const claims = claimsOfWorkload(typed(current), await claimsIn(context, namespace));
  return [current, ...claims].some(({ metadata }) => metadata.deletionTimestamp)
    ? 'or one of its claims is being deleted'
    : whyDataInDoubt(context, typed(current), set, history);
}

/** Deletes kept claims, and with them the volumes whose reclaim policy is `Delete`. @throws OperationError */
export function releaseVolumes(
  options: ReleaseVolumesOptions,
  given: OperationContext,
): Promise<{ readonly deleted: readonly string[]; readonly warnings: readonly string[] }> {
  return locked(contextOf(given), options, async (context, { set, sets }, abandoned) => {
    const workload = referenceTo(typed(set.workload));
    const unfinished = unfinishedSwap(sets, nameOf(set.workload));
    if (unfinished !== undefined)
      throw new OperationError(
        `a swap of the volumes of ${workload} is unfinished. Run that command again, or undo it: ${commandFor('use', unfinished.outgoing)}`,
      );
    if (set.mayHaveMore && !options.force)
      throw new OperationError(
        `${options.name} may have data that ${workload} lacks. To delete it anyway, pass --force`,
      );
    const doubt = options.force ? undefined : await whyUnproven(context, set, abandoned);
    if (doubt !== undefined)
      throw new OperationError(
        `${workload} ${doubt}, so ${options.name} may have its only usable data. To delete that anyway, pass --force`,
      );
    await unmount(context, set);
    return { deleted: await releaseSet(context, set), warnings: context.warnings };
  });
}
