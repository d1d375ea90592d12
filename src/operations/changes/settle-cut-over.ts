// Finishes or undoes the cut-over of a major upgrade or a migration, in which all members switch to new volumes.

import { posix } from 'node:path';
import { deepEqual } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import { lineageAfter, lineageOf } from '../backup/history/lineage.ts';
import { type Context, failedTo, OperationError } from '../base/context.ts';
import { reason } from '../base/reason.ts';
import { LINEAGE_ANNOTATION, lastingUid } from '../base/set-identity.ts';
import { deleteIfMarked } from '../custody/created.ts';
import { beforeCopying, converted, withStates } from '../custody/decide.ts';
import { updateLedger } from '../custody/ledger.ts';
import { externalServer } from '../custody/migration/external.ts';
import { neverServed } from '../custody/permits.ts';
import type { SeenSwap } from '../custody/recover.ts';
import { recoveryOf, remainsOf } from '../custody/recover.ts';
import { accepts } from '../custody/risks.ts';
import { exchangesOf } from '../custody/swap/bindings.ts';
import { releaseSet } from '../custody/swap/release.ts';
import { returnReplicaSets, startReplicaSets } from '../custody/swap/replica-sets.ts';
import { isCommitted, withoutLost } from '../custody/swap/run-swap.ts';
import { isMeantFor, startIncoming, swapVolumes } from '../custody/swap/swap.ts';
import { undoSwap } from '../custody/swap/use-set.ts';
import { hooksOf } from '../custody/volume-sets/hooks.ts';
import type { Migration, Swap, VolumeSet, WholeSet } from '../custody/volume-sets/set.ts';
import {
  commandFor,
  isWhole,
  migrationIn,
  parkedName,
  replacedIn,
  setName,
  swapsAmong,
  volumeNames,
} from '../custody/volume-sets/set.ts';
import { finishSwap, forgetSecrets, forgetSet, setsIn } from '../custody/volume-sets/store.ts';
import { Movers } from '../movers/mover.ts';
import { VOLUMES } from '../movers/mover-pod.ts';
import { addressOf, liveVersionOf, nameOf, restoreManagers, typed } from '../workload/objects.ts';
import { HelperLost } from '../workload/pods/lost.ts';
import { referenceTo } from '../workload/workload.ts';
import type { Run } from './change.ts';
import type { CutOver } from './change-record.ts';
import { cutOverIn } from './change-record.ts';
import { hasOnlyData } from './migrate/copy.ts';
import { digestOf, isWhollyRead } from './volumes/copy.ts';
import { withStallLimit } from './wait.ts';

export const startedAgain = ({ options }: Run): OperationError =>
  new OperationError(
    `another client changed sts/${options.name} while it was stopped, or that could not be ruled out. Suspend any autoscaler or GitOps controller, and run the command again`,
  );

/** `partly-read`: what was copied is unchanged, but the volumes may have other files. */
type Comparison = 'unchanged' | 'partly-read' | 'may-differ';

/** Compares the old volumes with what they held when they were copied. They must have been swapped out. */
async function compareWithCopy(run: Run, kept: WholeSet, { copy }: CutOver): Promise<Comparison> {
  const copied = copy?.source;
  if (copied === undefined) return 'may-differ';
  const mounts = Object.keys(copied.digests).map((claim, index) => ({
    volume: `old-${index}`,
    claim: parkedName(claim, kept.id),
    readOnly: true,
  }));
  const mover = await new Movers(withStallLimit(run), typed(kept.workload), copied, null).start({
    mounts,
    readOnly: true,
  });
  try {
    let result: Comparison = 'unchanged';
    for (const [index, [claim, digest]] of Object.entries(copied.digests).entries()) {
      const root = posix.join(VOLUMES, `old-${index}`);
      const side = { mover, path: posix.join(root, copied.directory ?? '') };
      if ((await digestOf(side, copied.checksums === true)) !== digest) return 'may-differ';
      if (!(await isWhollyRead(run.context, claim, side))) result = 'partly-read';
      // Manifests that were applied during the swap may have started an empty database in a directory of their own.
      if (copied.directory && !(await hasOnlyData(run.context, claim, root, side))) result = 'partly-read';
    }
    return result;
  } finally {
    await mover.stop();
  }
}

type Seen = Omit<SeenSwap, 'incoming'>;

const OUTDATED: Seen = { isStarted: false, isCurrent: false };

/** An external server opens what was loaded in one transaction, so only that server knows whether clients have had it. */
async function observeServer(
  { context, options }: Run,
  external: NonNullable<Migration['external']>,
  cutOver: CutOver,
): Promise<Seen> {
  if (cutOver.phase !== 'prepared') return OUTDATED;
  const ask = async (): Promise<Seen> => {
    const { member, driver } = await externalServer(context, options.namespace, external);
    const outcome = await member.text(driver.discard(cutOver.copy.identity ?? ''));
    return { isStarted: outcome.trim() === 'opened', isCurrent: false };
  };
  return ask().catch((error: unknown) =>
    accepts(options, 'later-writes') && !context.signal.aborted
      ? OUTDATED
      : failedTo(
          context,
          `it is not known whether svc/${external.service} has taken writes. Run the command again once it answers, or go back with --accept later-writes`,
        )(error),
  );
}

/**
 * Completes the swap of the converted volumes if it has begun, and reads their state. They are outdated if the old
 * version has taken writes since it was copied.
 */
async function observeVolumes(run: Run, swap: Swap, state: CutOver): Promise<Seen> {
  const { context } = run;
  const { incoming, outgoing } = swap;
  if (incoming.phase !== 'staged' || !(await isCommitted(context, incoming))) return OUTDATED;
  const live = await liveVersionOf(context, incoming.namespace, incoming.workload);
  // Another client may have applied the new version.
  const isRecreated = live !== null && live.metadata.uid !== outgoing.workloadUid;
  const isStarted = isRecreated && !isMeantFor(outgoing, live);
  if (!isStarted && state.phase !== 'prepared') return OUTDATED;
  const kept = await swapVolumes(context, swap, { isWanted: isStarted || live === null });
  // The database is down. If no mover can check the old volumes, going back to them is safe, and waiting is not.
  const comparison = await compareWithCopy(run, kept, state).catch((error: Error): Comparison => {
    context.signal.throwIfAborted();
    const isEvicted = error instanceof HelperLost && error.deadNode === undefined;
    if (isEvicted || !(error instanceof OperationError)) throw error;
    context.warn('fallback', `${setName(kept)} could not be compared with its copy: ${error.message}`);
    return 'may-differ';
  });
  if (comparison === 'may-differ') {
    if (!isStarted) return OUTDATED;
    context.harm(
      'lost-data',
      `${setName(kept)} may have writes that the new version lacks, because the old version may have run after it was copied`,
    );
  }
  // A migration's final check proves the kept volumes, in the new workload's ledger.
  if (incoming.kind !== 'migration' || comparison !== 'unchanged')
    await updateLedger(context, run.options, (ledger) =>
      comparison === 'unchanged'
        ? beforeCopying(converted(ledger, state.copy?.identity), exchangesOf({ incoming, outgoing: kept }), undefined)
        : withStates(ledger, volumeNames(kept), 'unique'),
    );
  return { isStarted, isCurrent: true };
}

async function observeCutOver(run: Run, swap: Swap, cutOver: CutOver): Promise<Seen> {
  const { incoming } = swap;
  // Helm deletes a claim that leaves its chart, so a rollback may have left only the old volumes.
  const remaining = volumeNames(await withoutLost(run.context, incoming));
  if (volumeNames(incoming).length > 0 && remaining.length === 0) return OUTDATED;
  if (cutOver.phase === 'committed') return { isStarted: false, isCurrent: true };
  const external = migrationIn(incoming)?.external;
  return external === undefined ? observeVolumes(run, swap, cutOver) : observeServer(run, external, cutOver);
}

/** Marks a workload that was recreated under its name, so that its backups continue the history of the former one. */
async function continueHistory(context: Context, { incoming, outgoing }: Swap, state: CutOver): Promise<void> {
  const { namespace, workload } = incoming;
  const isNamesake = referenceTo(typed(workload)) === referenceTo(typed(outgoing.workload));
  const live =
    isNamesake && !migrationIn(incoming)?.external ? await liveVersionOf(context, namespace, workload) : null;
  if (live === null || outgoing.workloadUid === undefined || lineageOf(live) !== undefined) return;
  const lineage = lineageAfter({
    former: { metadata: { ...outgoing.workload.metadata, uid: outgoing.workloadUid } },
    uid: lastingUid(live) ?? '',
    changedId: state.copy?.changedId,
    time: rfc3339(context.clock.now()),
  });
  const annotations = { [LINEAGE_ANNOTATION]: JSON.stringify(lineage) };
  await context.client.patch(addressOf(live, namespace), nameOf(live), 'merge', { metadata: { annotations } });
}

async function startNewVersion({ context, journal }: Run, swap: Swap, cutOver: CutOver): Promise<void> {
  const { incoming, outgoing } = swap;
  const { namespace, workload } = incoming;
  const { kind, id, copy } = cutOver;
  await journal.save({ replacement: { kind, phase: 'committed', id, copy }, keptVolumes: [setName(outgoing)] });
  const live = await liveVersionOf(context, namespace, workload);
  // Keep a StatefulSet that another client has applied for the new version. One for the old version cannot start.
  const isForOldVersion = live !== null && isMeantFor(outgoing, live);
  if (isForOldVersion || (await hooksOf(incoming).hasRival(context))) await swapVolumes(context, swap);
  const isInPlace = live !== null && !isForOldVersion;
  await startIncoming(context, swap, isInPlace ? [] : [workload]);
  // A killed run may have created the StatefulSet, but not yet given its fields back to their managers.
  if (isInPlace && deepEqual(live.spec, workload.spec)) await restoreManagers(context, namespace, workload);
  await continueHistory(context, swap, cutOver);
  await finishSwap(context, swap);
}

/** `kept` has the converted volumes, if they were not deleted. */
function warnOfUndo({ context }: Run, incoming: VolumeSet, kept: VolumeSet | undefined): void {
  const undone = `the ${incoming.kind === 'migration' ? 'migration' : 'upgrade'} is undone: ${referenceTo(typed(replacedIn(incoming)))} has its former image and volumes`;
  if (kept === undefined) return void context.warn('unfinished', undone);
  context.warn(
    'unfinished',
    reason(
      'StrayWritesKept',
      { undone, kept: setName(kept), release: commandFor('release', kept) },
      (p) =>
        `${p.undone}. The converted volumes are kept as ${p.kept}, because a pod may have written to them. To delete them: ${p.release} --accept only-copy`,
    ),
  );
}

/** Whether another client has deleted the former workload with all its volumes, and no volume has a copy. */
async function hasNothingLeft(context: Context, { incoming, outgoing }: Swap): Promise<boolean> {
  if (volumeNames(incoming).length > 0 || volumeNames(await withoutLost(context, outgoing)).length > 0) return false;
  return (await liveVersionOf(context, outgoing.namespace, outgoing.workload)) === null;
}

/** An undo would start an empty database in the place of the real one. */
async function endWithoutData(context: Context, { incoming, outgoing }: Swap): Promise<void> {
  for (const each of [outgoing, incoming]) await forgetSet(context, each);
  context.harm(
    'lost-data',
    `another client has deleted ${referenceTo(typed(outgoing.workload))} and its volumes before the migration had ended. Restore its latest backup`,
  );
}

async function endSwap(run: Run, cutOver: CutOver, incoming: WholeSet, swap: Swap | undefined): Promise<void> {
  const { context, journal } = run;
  const { created, token } = journal.state;
  // These pods only read the old volumes, so the database need not wait until their nodes have stopped them.
  for (const pod of created.filter(({ target }) => target.resource === 'pods'))
    await deleteIfMarked(context, pod, token);
  const seen = swap === undefined ? OUTDATED : await observeCutOver(run, swap, cutOver);
  const replacement = remainsOf(cutOver, { ...seen, incoming });
  const recovery = recoveryOf(cutOver, { isWanted: true, replacement, isDisplaced: swap !== undefined });
  if (recovery === 'finish') return startNewVersion(run, swap!, cutOver);
  // The copy no longer counts, so that a later run does not go forward from a half-finished undo.
  await journal.save({ replacement: { kind: 'cut-over', phase: 'preparing', id: incoming.id } });
  if (recovery === 'undo' && (await hasNothingLeft(context, swap!))) return endWithoutData(context, swap!);
  if (recovery === 'undo') return warnOfUndo(run, incoming, await undoSwap(context, swap!.outgoing, incoming.reason));
  if (recovery === 'discard') await releaseSet(context, incoming, neverServed(incoming));
  warnOfUndo(run, incoming, recovery === 'leave' ? incoming : undefined);
}

/** Finishes or undoes the cut-over that the journal records, and returns whether the new version has been started. */
export async function settleCutOver(run: Run): Promise<boolean> {
  const { context, options, journal } = run;
  const cutOver = cutOverIn(journal.state);
  if (cutOver === undefined) return false;
  const sets = await setsIn(context, options.namespace);
  const incoming = sets.filter(isWhole).find(({ id }) => id === cutOver.id);
  const swap = swapsAmong(sets).find((each) => each.incoming === incoming);
  if (incoming === undefined) await forgetSecrets(context, options.namespace, cutOver.id);
  else await endSwap(run, cutOver, incoming, swap);
  const isStarted = cutOverIn(journal.state)?.phase === 'committed';
  await (isStarted ? startReplicaSets : returnReplicaSets)(context, options.namespace, options.name);
  await journal.save({ replacement: undefined });
  return isStarted;
}
