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
import { liveRivals } from '../custody/migration/sides.ts';
import { neverServed } from '../custody/permits.ts';
import { type Remains, recover } from '../custody/recover.ts';
import { accepts } from '../custody/risks.ts';
import { exchangesOf } from '../custody/swap/bindings.ts';
import { isCommitted, withoutLost } from '../custody/swap/run-swap.ts';
import { isMeantFor, releaseSet, startMigrated, swapVolumes, undoSwap } from '../custody/swap/swap.ts';
import {
  commandFor,
  forgetSet,
  type Migration,
  parkedName,
  replacedIn,
  type Swap,
  setName,
  setsIn,
  type VolumeSet,
  volumeNames,
} from '../custody/swap/volume-set.ts';
import { Movers } from '../movers/mover.ts';
import { VOLUMES } from '../movers/mover-pod.ts';
import { addressOf, liveVersionOf, nameOf, putObject, restoreManagers, typed } from '../workload/objects.ts';
import { HelperLost } from '../workload/pods/lost.ts';
import { referenceTo } from '../workload/workload.ts';
import type { CutOverState, Run } from './change.ts';
import { digestOf, isWhollyRead } from './volumes/copy.ts';
import { withStallLimit } from './wait.ts';

export const startedAgain = ({ options }: Run): OperationError =>
  new OperationError(
    `another client changed sts/${options.name} while it was stopped, or that could not be ruled out. Suspend any autoscaler or GitOps controller, and run the command again`,
  );

/** `partly-read`: what was copied is unchanged, but the volumes may have other files. */
type Comparison = 'unchanged' | 'partly-read' | 'may-differ';

/** Compares the old volumes with what they held when they were copied. They must have been swapped out. */
async function compareWithCopy(run: Run, kept: VolumeSet, { copied }: CutOverState): Promise<Comparison> {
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
      const side = { mover, path: posix.join(VOLUMES, `old-${index}`, copied.directory ?? '') };
      if ((await digestOf(side, copied.checksums === true)) !== digest) return 'may-differ';
      if (!(await isWhollyRead(run.context, claim, side))) result = 'partly-read';
    }
    return result;
  } finally {
    await mover.stop();
  }
}

/** An external server opens what was loaded in one transaction, so only that server knows whether clients have had it. */
async function loadedData(
  { context, options, journal }: Run,
  external: NonNullable<Migration['external']>,
  { identity = '' }: CutOverState,
): Promise<Remains['replacement']> {
  if (journal.state.phase !== 'prepared') return 'invalid';
  const ask = async (): Promise<Remains['replacement']> => {
    const { member, driver } = await externalServer(context, options.namespace, external);
    return (await member.text(driver.discard(identity))).trim() === 'opened' ? 'serving' : 'invalid';
  };
  return ask().catch((error: unknown) =>
    accepts(options, 'later-writes') && !context.signal.aborted
      ? 'invalid'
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
async function convertedData(run: Run, swap: Swap, state: CutOverState): Promise<Remains['replacement']> {
  const { context, journal } = run;
  const { incoming, outgoing } = swap;
  if (incoming.migration?.external !== undefined) return loadedData(run, incoming.migration.external, state);
  if (!incoming.isUnused) return 'used';
  if (!(await isCommitted(context, incoming))) return 'invalid';
  const live = await liveVersionOf(context, incoming.namespace, incoming.workload);
  // Another client may have applied the new version.
  const isRecreated = live !== null && live.metadata.uid !== outgoing.workloadUid;
  const isStarted = isRecreated && !isMeantFor(outgoing, live);
  if (!isStarted && journal.state.phase !== 'prepared') return 'invalid';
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
    if (!isStarted) return 'invalid';
    context.harm(
      'lost-data',
      `${setName(kept)} may have writes that the new version lacks, because the old version may have run after it was copied`,
    );
  }
  // A migration's final check proves the kept volumes, in the new workload's ledger.
  if (incoming.migration === undefined || comparison !== 'unchanged')
    await updateLedger(context, run.options, (ledger) =>
      comparison === 'unchanged'
        ? beforeCopying(converted(ledger, state.identity), exchangesOf({ incoming, outgoing: kept }), undefined)
        : withStates(ledger, volumeNames(kept), 'unique'),
    );
  return isStarted ? 'serving' : 'valid';
}

/** Marks a workload that was recreated under its name, so that its backups continue the history of the former one. */
async function continueHistory(context: Context, { incoming, outgoing }: Swap, state: CutOverState): Promise<void> {
  const { namespace, workload } = incoming;
  const isNamesake = referenceTo(typed(workload)) === referenceTo(typed(outgoing.workload));
  const live = isNamesake && !incoming.migration?.external ? await liveVersionOf(context, namespace, workload) : null;
  if (live === null || outgoing.workloadUid === undefined || lineageOf(live) !== undefined) return;
  const lineage = lineageAfter({
    former: { metadata: { ...outgoing.workload.metadata, uid: outgoing.workloadUid } },
    uid: lastingUid(live) ?? '',
    changedId: state.changedId,
    time: rfc3339(context.clock.now()),
  });
  const annotations = { [LINEAGE_ANNOTATION]: JSON.stringify(lineage) };
  await context.client.patch(addressOf(live, namespace), nameOf(live), 'merge', { metadata: { annotations } });
}

async function startNewVersion({ context, journal }: Run, swap: Swap): Promise<void> {
  const { namespace, workload } = swap.incoming;
  await journal.save({ phase: 'committed', keptVolumes: [setName(swap.outgoing)] });
  const live = await liveVersionOf(context, namespace, workload);
  // Keep a StatefulSet that another client has applied for the new version. One for the old version cannot start.
  const isForOldVersion = live !== null && isMeantFor(swap.outgoing, live);
  if (isForOldVersion || (await liveRivals(context, swap.incoming)).length > 0) await swapVolumes(context, swap);
  if (swap.incoming.migration !== undefined) await startMigrated(context, swap);
  else if (live === null || isForOldVersion) await putObject(context, namespace, workload);
  // A killed run may have created the StatefulSet, but not yet given its fields back to their managers.
  else if (deepEqual(live.spec, workload.spec)) await restoreManagers(context, namespace, workload);
  await continueHistory(context, swap, journal.state.cutOver!);
  await forgetSet(context, swap.incoming);
}

/** `kept` has the converted volumes, if they were not deleted. */
function warnOfUndo({ context }: Run, incoming: VolumeSet, kept: VolumeSet | undefined): void {
  const undone = `the ${incoming.migration ? 'migration' : 'upgrade'} is undone: ${referenceTo(typed(replacedIn(incoming)))} has its former image and volumes`;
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

async function endSwap(run: Run, incoming: VolumeSet, outgoing: VolumeSet | undefined): Promise<void> {
  const { context, journal } = run;
  const { phase, cutOver: state, created, token } = journal.state;
  // These pods only read the old volumes, so the database need not wait until their nodes have stopped them.
  for (const pod of created.filter(({ target }) => target.resource === 'pods'))
    await deleteIfMarked(context, pod, token);
  let replacement: Remains['replacement'] = incoming.isUnused ? 'invalid' : 'used';
  // Helm deletes a claim that leaves its chart, so a rollback may have left only the old volumes.
  const isDeleted = volumeNames(incoming).length > 0 && volumeNames(await withoutLost(context, incoming)).length === 0;
  if (outgoing !== undefined && !isDeleted)
    replacement = phase === 'committed' ? 'valid' : await convertedData(run, { incoming, outgoing }, state!);
  const recovery = recover({ phase }, { isWanted: true, replacement, isDisplaced: outgoing !== undefined });
  if (recovery === 'finish') return startNewVersion(run, { incoming, outgoing: outgoing! });
  // The copy no longer counts, so that a later run does not go forward from a half-finished undo.
  await journal.save({ phase: 'preparing', cutOver: { id: incoming.id } });
  if (recovery === 'undo') return warnOfUndo(run, incoming, await undoSwap(context, outgoing!, incoming.reason));
  if (recovery === 'discard') await releaseSet(context, incoming, neverServed(incoming));
  warnOfUndo(run, incoming, recovery === 'leave' ? incoming : undefined);
}

/** Finishes or undoes the cut-over that the journal records, and returns whether the new version has been started. */
export async function settleCutOver(run: Run): Promise<boolean> {
  const { context, options, journal } = run;
  const { cutOver: state } = journal.state;
  if (state === undefined) return false;
  const sets = await setsIn(context, options.namespace);
  const incoming = sets.find(({ id }) => id === state.id);
  const outgoing = sets.find(({ replacedBy }) => replacedBy === state.id);
  if (incoming !== undefined) await endSwap(run, incoming, outgoing);
  const isStarted = journal.state.phase === 'committed';
  await journal.save({ phase: 'preparing', cutOver: undefined });
  return isStarted;
}
