// Puts kept volumes back into service for a whole workload.

import { DEPLOYMENTS, STATEFUL_SETS } from '../../client/resources.ts';
import { type Context, contextOf, lending, type OperationContext, OperationError } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { reason } from '../base/reason.ts';
import { listed, shellQuote } from '../base/text.ts';
import { workloadOf } from '../workload/database.ts';
import { liveVersionOf, nameOf, typed } from '../workload/objects.ts';
import { ensureLogins, mayHaveChangedSince } from '../workload/passwords.ts';
import { referenceTo } from '../workload/workload.ts';
import { recordReplaced } from './custodian.ts';
import { abandonedJournal, checkNoRival } from './journal.ts';
import {
  isSwapping,
  type Locked,
  locked,
  lockFor,
  moversOn,
  type UseVolumesOptions,
  unmount,
  type VolumesOptions,
} from './kept-volumes.ts';
import { checkNoSuccessor, checkNotMigrated } from './migration/sides.ts';
import { checkLayoutKept, checkSideServes } from './migration/switch.ts';
import type { RestoreRecord } from './record.ts';
import { accepting, accepts, flagFor } from './risks.ts';
import { confirmServing } from './swap/confirm.ts';
import { warnOfImmutableFields, warnOfNamedClaims } from './swap/immutable-fields.ts';
import { withSwapLock } from './swap/lock.ts';
import { loginsToKeep, reportOldLogins } from './swap/old-logins.ts';
import { checkCanStop } from './swap/preflight.ts';
import { examineReplicas } from './swap/replica-data.ts';
import { checkReplicaSets, returnReplicaSets, startReplicaSets, stopReplicaSets } from './swap/replica-sets.ts';
import { checkNoRevokedPassword } from './swap/revoked-passwords.ts';
import { checkWhole, hasAllVolumes, isCommitted } from './swap/run-swap.ts';
import { checkServicesFollow } from './swap/services.ts';
import { checkSharedPositions, sharedPositionsOf } from './swap/shared-positions.ts';
import { whyReplicaMayLead } from './swap/stale-replicas.ts';
import { useSet } from './swap/use-set.ts';
import { whyStopMayLoseData } from './swap/volatile-data.ts';
import { checkWayBack } from './swap/way-back.ts';
import { unfinishedWork } from './unfinished.ts';
import { hooksOf } from './volume-sets/hooks.ts';
import type { Swap, VolumeSet, WholeSet } from './volume-sets/set.ts';
import {
  commandFor,
  isWhole,
  migrationIn,
  replacedIn,
  setName,
  unfinishedSwap,
  volumeNames,
  workloadNamedIn,
} from './volume-sets/set.ts';
import { forgetSet } from './volume-sets/store.ts';

/** @throws OperationError if a running replica has data that its restart would discard */
async function checkReplicas(context: Context, { namespace, workload }: VolumeSet): Promise<void> {
  const current = await liveVersionOf(context, namespace, workload);
  const why = current && (await examineReplicas(context, { set: current, profile: undefined }));
  if (why)
    throw new OperationError(
      `nothing was changed: ${why}. Save what you need, and then pass ${flagFor('replica-data')}`,
    );
}

/** The lock is that of the returning workload. @throws OperationError if a command is at work on the one in service */
async function checkOtherSide(context: Context, set: VolumeSet): Promise<void> {
  const name = nameOf(replacedIn(set));
  const rival = name === nameOf(set.workload) ? undefined : await unfinishedWork(context, set.namespace, name);
  if (rival !== undefined) throw new OperationError(`nothing was changed: ${rival}`);
  context.warn(
    'next-step',
    reason(
      'ManifestsDiffer',
      { subject: referenceTo(set.workload), fields: ['manifests'], command: 'perdure migrate' },
      (p) =>
        `${p.subject} returns with the manifests and the data that it had. Go back to those manifests in your release too`,
    ),
  );
}

export interface UsedVolumes {
  readonly workload: string;
  readonly kept?: string;
  readonly warnings: readonly string[];
}

/** @throws OperationError if the volumes are only kept to be read */
function asWhole(set: VolumeSet): WholeSet {
  if (isWhole(set)) return set;
  throw new OperationError(`${setName(set)} cannot return to service: ${set.reason}. Mount its claims to read it`);
}

/** @throws OperationError if the database would start without the data that it had in memory, unless that is accepted */
async function checkHasAllData(context: Context, set: WholeSet, isUnfinished: boolean): Promise<void> {
  if (set.kind !== 'workload' || set.memoryCopy === undefined || context.accepted?.includes('volatile-data')) return;
  const live = await liveVersionOf(context, set.namespace, set.workload);
  const hasNotStopped = isUnfinished && live?.metadata.uid === set.workloadUid && live?.spec.replicas !== 0;
  if (hasNotStopped) return;
  throw new OperationError(
    `nothing was changed: ${memoryHint(set.memoryCopy)}. To start without that data, pass ${flagFor('volatile-data')}`,
  );
}

/** @throws OperationError if stopping the workload would do harm that the user has not accepted */
async function checkUse(
  context: Context,
  set: WholeSet,
  sets: readonly VolumeSet[],
  options: UseVolumesOptions,
): Promise<void> {
  const isUnfinished = isSwapping(set, sets);
  checkNotMigrated(sets, replacedIn(set), set);
  if (set.kind !== 'migration' && !isUnfinished) await checkNoSuccessor(context, set.namespace, set.workload);
  const inService = { ...set, workload: replacedIn(set) };
  const workload = referenceTo(inService.workload);
  if (set.phase === 'staged')
    throw new OperationError(`${options.name} belongs to an unfinished restore. Run that restore again`);
  if (!hooksOf(set).hasWorkload)
    throw new OperationError(
      `${options.name} stands for an external server, and has no volumes. See: perdure why -n ${set.namespace}`,
    );
  if (volumeNames(set).length === 0 && !isUnfinished)
    throw new OperationError(`${options.name} has no volumes. To delete its record: ${commandFor('release', set)}`);
  const danger = await whyReplicaMayLead(context, set);
  if (danger !== undefined) {
    // During an unfinished swap the workload is down, and a refusal would leave it down. In that case, only warn.
    if (!isUnfinished) throw new OperationError(`nothing was changed: ${danger}`);
    context.harm('lost-data', danger);
  }
  await checkHasAllData(context, set, isUnfinished);
  const volatile = context.accepted?.includes('volatile-data')
    ? undefined
    : await whyStopMayLoseData(context, inService);
  if (volatile !== undefined) {
    const loss = `${volatile}, so stopping ${workload} may lose writes`;
    if (!isUnfinished)
      throw new OperationError(
        `nothing was changed: ${loss}. Take a backup first: perdure backup ${workload} STORE -n ${set.namespace}. Then pass ${flagFor('volatile-data')}`,
      );
    context.harm('lost-data', loss);
  }
  if (!accepts(options, 'replica-data') && !isUnfinished) await checkReplicas(context, inService);
  const current = isUnfinished ? null : await liveVersionOf(context, set.namespace, inService.workload);
  if (current === null) return;
  await checkCanStop(context, current);
  await checkSharedPositions(context, current);
  await checkWayBack(context, current);
  await checkNoRevokedPassword(context, set, current);
  if (set.kind === 'migration') return checkOtherSide(context, set);
  await checkReplicaSets(context, current);
  await checkServicesFollow(context, current, set.workload, set.objects);
  warnOfImmutableFields(context, set.workload, current);
  await warnOfNamedClaims(context, set);
}

/**
 * An unfinished swap across a migration may have the lock of the other workload. Returns a function that ends that lock,
 * whose command would otherwise be advised, and reverse this one. @throws OperationError if that command is running
 */
async function otherLockOf(context: Context, set: VolumeSet): Promise<(() => Promise<void>) | undefined> {
  const key = { operation: 'restore', namespace: set.namespace, workload: nameOf(replacedIn(set)) } as const;
  if (key.workload === nameOf(set.workload)) return undefined;
  await checkNoRival(context, key);
  const journal = await abandonedJournal<RestoreRecord>(context, key);
  return journal === null ? undefined : () => withSwapLock(context, key, journal, async () => {});
}

/** Helm deletes a claim that leaves its chart. @throws OperationError if that has left a swap with nothing to finish */
async function endIfDeleted(context: Context, { incoming, outgoing }: Swap): Promise<void> {
  if ((await hasAllVolumes(context, incoming)) || (await isCommitted(context, outgoing))) return;
  const { external } = migrationIn(outgoing) ?? {};
  for (const each of [incoming, ...(external ? [outgoing] : [])]) await forgetSet(context, each);
  const rest = external
    ? `The server behind svc/${external.service} still has its data, but may admit only superusers`
    : `To return to the other volumes: ${commandFor('use', outgoing)}`;
  throw new OperationError(`another client has deleted a volume of ${setName(incoming)}. ${rest}`);
}

/** Returns the volumes that `set` has replaced. */
async function putIntoService({ context, set: found, sets, takeOver, commit }: Locked, options: UseVolumesOptions) {
  const { namespace, name } = options;
  const workload = workloadNamedIn(name);
  const reason = `replaced by ${name}`;
  if (found === undefined) {
    commit();
    await startReplicaSets(context, namespace, workload);
    // An earlier run has finished the swap, and may have died before it named the volumes that it kept.
    return sets.find((each) => each.reason === reason);
  }
  const set = asWhole(found);
  await checkUse(context, set, sets, options);
  await unmount(context, set);
  const swap = set.kind === 'migration' && isSwapping(set, sets) ? unfinishedSwap(sets, workload) : undefined;
  const endOtherLock = swap && (await otherLockOf(context, set));
  if (swap?.incoming === set) await endIfDeleted(context, swap);
  await takeOver();
  await endOtherLock?.();
  context.report({ kind: 'step', step: 'swap', description: `check ${name}, and swap it in` });
  const isUndo = unfinishedSwap(sets, workload)?.outgoing === set;
  const beforeStop = async (): Promise<void> => {
    const current = isUndo || set.kind === 'migration' ? null : await liveVersionOf(context, namespace, set.workload);
    if (current !== null) await stopReplicaSets(context, current);
  };
  const kept = await useSet(context, set, reason, { starts: true, keepsFields: !isUndo, beforeStop });
  commit();
  await (isUndo ? returnReplicaSets : startReplicaSets)(context, namespace, workload);
  if (set.kind === 'workload' && set.memoryCopy !== undefined) context.warn('next-step', memoryHint(set.memoryCopy));
  return kept;
}

function contextFor(options: UseVolumesOptions, given: OperationContext): Context {
  return accepting(lending(contextOf(given), !options.dryRun), options);
}

/** Makes the checks of `useWorkloadVolumes`, and returns their warnings. @throws OperationError */
export function checkWorkloadVolumes(options: UseVolumesOptions, given: OperationContext): Promise<readonly string[]> {
  return locked(contextFor(options, given), 'use', { ...options, dryRun: true }, async ({ context, set, sets }) => {
    if (set === undefined) return context.warnings;
    await checkUse(context, asWhole(set), sets, options);
    await moversOn(context, set);
    if (!isSwapping(set, sets)) await checkWhole(context, set);
    return context.warnings;
  });
}

/**
 * Stops the workload, then starts it on kept volumes. The workload gets the configuration that it last had on those
 * volumes. This function waits until the database serves from them.
 * @throws OperationError if a running database may have data that its claims lack, unless that is accepted
 */
export async function useWorkloadVolumes(options: UseVolumesOptions, given: OperationContext): Promise<UsedVolumes> {
  const context = contextFor(options, given);
  const { set, logins, kept } = await locked(context, 'use', options, async (found) => ({
    set: found.set,
    logins: await loginsToKeep(context, found.set, found.sets),
    kept: await putIntoService(found, options),
  }));
  const lock = lockFor('use', options);
  const { namespace } = lock;
  const manifest =
    set?.workload ??
    (await context.client.get<StatefulSet>({ ...STATEFUL_SETS, namespace }, lock.workload).catch(nullIfMissing)) ??
    (await context.client.get<StatefulSet>({ ...DEPLOYMENTS, namespace }, lock.workload));
  const workload = referenceTo(typed(manifest));
  if (manifest.spec.replicas === 0)
    context.note(`${workload} is scaled to 0, as it was when these volumes were replaced`);
  else
    await withSwapLock(context, lock, null, async (within) => {
      await confirmUse(within, options, manifest, kept, set?.createdAt);
      if (logins !== undefined) await reportOldLogins(within, namespace, manifest, logins);
    });
  return { workload, ...(kept && { kept: setName(kept) }), warnings: context.warnings };
}

/** Waits until the workload serves from the volumes that have returned. `kept` has those that they replaced. */
async function confirmUse(
  context: Context,
  { namespace, name }: VolumesOptions,
  manifest: StatefulSet,
  kept: VolumeSet | undefined,
  replacedAt = '',
): Promise<void> {
  const workload = referenceTo(typed(manifest));
  context.report({ kind: 'step', step: 'check', description: 'check that the whole database serves' });
  const shortfall = await confirmServing(context, typed(manifest));
  if (shortfall !== undefined && !shortfall.isStarting)
    throw new OperationError(
      `${workload} has the volumes ${name} again, but ${shortfall.why}. See: perdure why ${workload} -n ${namespace}${kept ? `\nTo return to the other volumes: ${commandFor('use', kept)}` : ''}`,
    );
  if (shortfall !== undefined)
    context.warn('next-step', `${shortfall.why} yet. See: perdure why ${workload} -n ${namespace}`);
  await checkSideServes(context, namespace, manifest);
  if (kept?.kind === 'migration') await checkLayoutKept(context, kept);
  await recordReplaced(context, { namespace, workload: manifest });
  // A database that was down could not be asked beforehand.
  const streams = kept === undefined ? [] : await sharedPositionsOf(context, typed(manifest));
  if (streams.length > 0)
    context.harm('wrong-result', `the other end of ${listed(streams)} may have moved on. Synchronize both ends again`);
  const live = await liveVersionOf(context, namespace, manifest);
  if (live === null) return;
  await ensureLogins(context, await workloadOf(context, typed(live)), {
    mayDiffer: ({ secret }) => mayHaveChangedSince(context, namespace, secret.name, replacedAt),
  });
}

const memoryHint = (address: string): string =>
  `the volumes alone may not bring back all the data. To load what the database had before it stopped: perdure restore ${shellQuote(address)} --in-place`;
