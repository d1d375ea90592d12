// Swaps in the volumes of an in-place restore, and rolls that swap back.

import { rfc3339Micro } from '../../../base/time.ts';
import { OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { bindingOf } from '../../custody/swap/bindings.ts';
import { replacedSetIn, swapBack } from '../../custody/swap/interrupted.ts';
import { checkCanStop } from '../../custody/swap/preflight.ts';
import { volumeOf } from '../../custody/swap/rebind.ts';
import { stopReplicaSets, warnOfStoppedReplicas } from '../../custody/swap/replica-sets.ts';
import { deleteTemporary, discardStaged } from '../../custody/swap/staged.ts';
import { recordOutgoing, swapVolumes } from '../../custody/swap/swap.ts';
import { whyCannotSave } from '../../custody/swap/volatile-data.ts';
import type { Swap, WorkloadSet } from '../../custody/volume-sets/set.ts';
import { commandFor, NO_BACKUPS, parkedName, unfinishedSwap, volumeNames } from '../../custody/volume-sets/set.ts';
import { createSet, finishSwap, setsIn } from '../../custody/volume-sets/store.ts';
import { nameOf } from '../../workload/objects.ts';
import { claimIn, podsIn } from '../../workload/pods/claims.ts';
import { whyCannotStop } from '../../workload/pods/dead-nodes.ts';
import { podsOf } from '../../workload/workload.ts';
import { notePresentLogins } from './access/present-logins.ts';
import { currentOf } from './in-place.ts';
import { changedObjects, prepare } from './place.ts';
import type { Run } from './run.ts';
import { saveVolatileData } from './safety-copy.ts';

async function recordSwap(run: Run): Promise<Swap> {
  const { context, target, stored, journal } = run;
  const { namespace, set } = target;
  const { id, claims, templates } = run.staging!;
  await deleteTemporary(context, journal.state, ['configmaps', 'secrets']);
  const bindings = await Promise.all(
    claims.map(async (claim) => {
      const name = parkedName(nameOf(claim), id);
      const staged = await claimIn(context, namespace, name);
      if (staged === null || staged.metadata.deletionTimestamp) throw new OperationError(`claim ${name} was deleted`);
      return bindingOf(claim, await volumeOf(context, staged), staged);
    }),
  );
  const current = await currentOf(context, target);
  // Loading may have taken hours.
  if (current !== null) await checkCanStop(context, current);
  // A login that has changed since the data got them is reported at the end.
  await notePresentLogins(run);
  const volatile = await saveVolatileData(run);
  const swap = { ...journal.state.swap!, volatilePod: volatile?.pod };
  if (volatile?.address !== undefined) await journal.save({ swap, safetyCopy: volatile.address });
  const managedFields = target.fieldManagers.get(`${set.kind}/${nameOf(set)}`);
  const incoming: WorkloadSet = {
    ...NO_BACKUPS,
    kind: 'workload',
    phase: 'staged',
    namespace,
    id,
    createdAt: rfc3339Micro(context.clock.now()),
    reason: `loaded from ${stored.backup.metadata.name}`,
    workload: { ...set, metadata: { ...set.metadata, managedFields } } as StatefulSet,
    workloadUid: undefined,
    leaderRecords: [],
    bindings,
    templates,
    objects: [],
  };
  await createSet(context, incoming);
  const outgoing = await recordOutgoing(context, incoming, {
    id: swap.kept,
    reason: `replaced by a restore of ${stored.backup.metadata.name}`,
    objects: await changedObjects(context, target),
    backups: { ...NO_BACKUPS, memoryCopy: volatile?.address, staleReplicas: volatile?.staleReplicas },
  });
  return { incoming, outgoing };
}

/** Stops the workload, and puts the new volumes and the backup's objects into service. */
export async function swapIn(run: Run): Promise<void> {
  const { context, target, staging } = run;
  const swap = staging
    ? await recordSwap(run)
    : unfinishedSwap(await setsIn(context, target.namespace), nameOf(target.set));
  if (swap === undefined) return;
  run.found.hasKeptNothing = volumeNames(swap.outgoing).length === 0;
  context.signal.throwIfAborted();
  context.report({
    kind: 'waiting',
    reason: `if this is interrupted, run it again, or undo it: ${commandFor('use', swap.outgoing)}`,
  });
  const current = await currentOf(context, target);
  if (current !== null) await stopReplicaSets(context, current);
  await swapVolumes(context, swap);
  await prepare(run);
  await finishSwap(context, swap);
}

/**
 * Switches back to the old volumes after a failed restore. If `stays` is true, it only warns, and leaves the workload
 * on the restored data.
 *
 * The old volumes may lack some data, such as what the database kept only in memory. The caller must then also restore
 * the backup that was taken before the database stopped. This function requests that by returning 'used', the value of
 * `Run.undoes` for that second restore.
 */
export async function abortSwap({ context, target, journal }: Run, stays: boolean): Promise<Run['undoes']> {
  const { namespace, set } = target;
  const swap = journal.state.swap!;
  const wayBack = `perdure volumes use ${nameOf(set)}-${swap.kept} -n ${namespace}`;
  if (!journal.isHeld) return undefined;
  try {
    // The restored workload could not be seen to stop, so neither its data nor the former would serve when its node returns.
    const restored = journal.state.phase === 'committed' && !stays ? await currentOf(context, target) : null;
    const obstacle =
      restored &&
      ((await whyCannotStop(context, podsOf(restored, await podsIn(context, namespace)))) ??
        (await whyCannotSave(context, restored)));
    if (obstacle) context.warn('unfinished', obstacle);
    if (stays || obstacle) {
      await warnOfStoppedReplicas(context, namespace, nameOf(set));
      return void context.warn(
        'unfinished',
        `${namespace}/${nameOf(set)} stays on the restored data, since clients may have written to it. The same command resumes the restore; --no-verify skips the checks of its contents. To undo it: ${wayBack}`,
      );
    }
    const kept = replacedSetIn(await setsIn(context, namespace), journal.state);
    if (kept !== undefined) {
      await journal.save({ phase: 'undoing' });
      await swapBack(context, kept);
    }
    context.warn(
      'unfinished',
      `the restore failed, and ${namespace}/${nameOf(set)} ${kept ? 'is back on its previous volumes. It may have restarted, and lost settings that were changed at run time: check its data' : 'was not stopped or changed'}`,
    );
    await discardStaged(context, namespace, nameOf(set), journal.state);
    const pods = await podsIn(context, namespace);
    await journal.release(false);
    const hasRunOn = pods.some(({ metadata }) => metadata.uid === swap.volatilePod && !metadata.deletionTimestamp);
    if (kept?.memoryCopy !== undefined && !hasRunOn) return 'used';
    await journal.save({ safetyCopy: undefined });
  } catch (error) {
    const next =
      journal.state.phase === 'undoing'
        ? `To return to the previous volumes: ${wayBack}`
        : `Run this command again, because its lock blocks other changes. See also: perdure volumes kept -n ${namespace}`;
    context.warn(
      'unfinished',
      `the restore could not be undone completely: ${(error as Error).message}. No data was deleted. ${next}`,
    );
  } finally {
    await journal.release(true);
  }
  return undefined;
}
