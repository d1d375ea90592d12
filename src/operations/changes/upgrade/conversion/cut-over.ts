// Switches a database to a new major version: copies the primary's volumes, stops all members, converts the copy, and
// starts the new version on the copy. The old volumes are never written to.

import { deepEqual } from '../../../../base/json.ts';
import { rfc3339Micro } from '../../../../base/time.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { OperationError } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { reason } from '../../../base/reason.ts';
import { deleteIfMarked, isMarked } from '../../../custody/created.ts';
import { beforeCopying, converted, withStates } from '../../../custody/decide.ts';
import { updateLedger } from '../../../custody/ledger.ts';
import { neverServed } from '../../../custody/permits.ts';
import type { Remains } from '../../../custody/recover.ts';
import { recover } from '../../../custody/recover.ts';
import { bindingOf, exchangesOf } from '../../../custody/swap/bindings.ts';
import { retain } from '../../../custody/swap/rebind.ts';
import { isCommitted } from '../../../custody/swap/run-swap.ts';
import { stopWorkload } from '../../../custody/swap/stop.ts';
import {
  hasImagesOf,
  newSetId,
  recordOutgoing,
  releaseSet,
  swapVolumes,
  undoSwap,
} from '../../../custody/swap/swap.ts';
import {
  commandFor,
  createSet,
  forgetSet,
  parkedName,
  type Swap,
  setName,
  setsIn,
  type VolumeSet,
  volumeNames,
} from '../../../custody/swap/volume-set.ts';
import { Movers } from '../../../movers/mover.ts';
import { VOLUMES } from '../../../movers/mover-pod.ts';
import { leadersOf } from '../../../policy/snapshot.ts';
import { detached, liveVersionOf, nameOf, putObject, restoreManagers, typed } from '../../../workload/objects.ts';
import { HelperLost } from '../../../workload/pods/lost.ts';
import { firstMember } from '../../../workload/workload.ts';
import type { CutOverState, Run } from '../../change.ts';
import { podNamed } from '../../gate/hold.ts';
import type { View } from '../../gate/view.ts';
import { digestOf, isWhollyRead } from '../../volumes/copy.ts';
import { type CopyOptions, withCopies } from '../../volumes/relocate.ts';
import { withStallLimit } from '../../wait.ts';
import { stillFit } from '../fitness.ts';
import { type Conversion, startConverter, tryConverter } from './converter.ts';
import type { Room } from './room.ts';

interface CutOver {
  readonly planned: View;
  readonly conversion: Conversion;
  /** `claims` belong to the primary, in the order of `conversion.volumes`. `emptyClaims` belong to the replicas. */
  readonly claims: readonly KubeObject[];
  readonly emptyClaims: readonly KubeObject[];
  readonly room: Room;
  upgraded(set: StatefulSet): StatefulSet;
}

const startedAgain = ({ options }: Run): OperationError =>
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
      const side = { mover, path: `${VOLUMES}/old-${index}` };
      if ((await digestOf(side, copied.checksums === true)) !== digest) return 'may-differ';
      if (!(await isWhollyRead(run.context, claim, side))) result = 'partly-read';
    }
    return result;
  } finally {
    await mover.stop();
  }
}

export async function cutOver(
  run: Run,
  { planned, conversion, claims, emptyClaims, room, upgraded }: CutOver,
  options: CopyOptions,
): Promise<void> {
  const { context, journal } = run;
  const { namespace } = run.options;
  const member = firstMember(typed(planned.set));
  if (room.converterWaits)
    await tryConverter(run, conversion, typed(planned.set), (await podNamed(run, member))?.spec.nodeName);
  const relocation = { member, claims, to: {}, isOffline: room.readerWaits };
  await withCopies(run, planned.set, relocation, options, async (copies) => {
    const { id, bindings } = copies.incoming;
    const place = {
      set: typed(planned.set),
      node: (await podNamed(run, copies.mover))?.spec.nodeName,
      claimOf: (volume: string) => parkedName(nameOf(claims[conversion.volumes.indexOf(volume)]!), id),
    };
    // Mounting a volume may change the group and mode of its files. So the converter pod, which mounts the new volumes,
    // starts either before any files are copied to them, or after they have been compared.
    const early = room.converterWaits ? undefined : await startConverter(withStallLimit(run), conversion, place);
    await copies.begin();
    const { set, snapshot } = await stillFit(run, planned);
    if (leadersOf(snapshot).join() !== member) throw new OperationError(`${member} is no longer the primary`);
    const incoming: VolumeSet = {
      namespace,
      id,
      createdAt: rfc3339Micro(context.clock.now()),
      reason: `converted to ${conversion.product} ${conversion.to}`,
      workload: upgraded(typed(detached(set))),
      templates: conversion.volumes,
      objects: [],
      isUnused: true,
      bindings: [...bindings, ...emptyClaims.map((claim) => bindingOf(claim, null))],
    };
    await journal.save({ cutOver: { id } });
    await createSet(context, incoming);
    const why = `${conversion.product} ${conversion.from}, before its upgrade to ${conversion.to}`;
    const outgoing = await recordOutgoing(
      context,
      incoming,
      { id: newSetId(context, 'old'), reason: why, objects: [] },
      (pod) => isMarked(pod, journal.state.token),
    );
    await retain(context, outgoing.bindings);
    context.report({ kind: 'waiting', reason: 'stopping all members' });
    const stopped = await stopWorkload(context, namespace, set, { needsData: true });
    const digests = await copies.finish();
    const converter = early ?? (await startConverter(withStallLimit(run), conversion, place, { isUrgent: true }));
    const { identity } = await converter.convert();
    if ((await liveVersionOf(context, namespace, set))?.metadata.generation !== stopped.metadata.generation)
      throw startedAgain(run);
    const { checksums, moverImage } = options;
    const byClaim = Object.fromEntries(claims.map((claim, index) => [nameOf(claim), digests[index]!]));
    await journal.save({
      phase: 'prepared',
      cutOver: { id, identity, copied: { digests: byClaim, checksums, moverImage } },
    });
    context.report({ kind: 'waiting', reason: 'swapping the volumes' });
    await swapVolumes(context, { incoming, outgoing });
    if (!(await settleCutOver(run))) throw startedAgain(run);
  });
}

/**
 * Completes the swap of the converted volumes if it has begun, and reads their state. They are outdated if the old
 * version has taken writes since it was copied.
 */
async function convertedData(run: Run, swap: Swap, state: CutOverState): Promise<Remains['replacement']> {
  const { context, journal } = run;
  const { incoming, outgoing } = swap;
  if (!incoming.isUnused) return 'used';
  if (!(await isCommitted(context, incoming))) return 'invalid';
  const live = await liveVersionOf(context, incoming.namespace, incoming.workload);
  // Another client may have applied the new version.
  const isRecreated = live !== null && live.metadata.uid !== outgoing.workloadUid;
  const isStarted = isRecreated && !hasImagesOf(outgoing, live);
  if (!isStarted && journal.state.phase !== 'prepared') return 'invalid';
  const kept = await swapVolumes(context, swap, { isWanted: isStarted || live === null });
  // The database is down. If no mover can check the old volumes, going back to them is safe, and waiting is not.
  const comparison = await compareWithCopy(run, kept, state).catch((error: Error): Comparison => {
    context.signal.throwIfAborted();
    const isEvicted = error instanceof HelperLost && error.deadNode === undefined;
    if (isEvicted || !(error instanceof OperationError)) throw error;
    context.warn(`${setName(kept)} could not be compared with its copy: ${error.message}`);
    return 'may-differ';
  });
  if (comparison === 'may-differ') {
    if (!isStarted) return 'invalid';
    context.warn(
      `${setName(kept)} may have writes that the new version lacks, because the old version may have run after it was copied`,
    );
  }
  await updateLedger(context, run.options, (ledger) =>
    comparison === 'unchanged'
      ? beforeCopying(converted(ledger, state.identity), exchangesOf({ incoming, outgoing: kept }), undefined)
      : withStates(ledger, volumeNames(kept), 'unique'),
  );
  return isStarted ? 'serving' : 'valid';
}

async function startNewVersion({ context, journal }: Run, swap: Swap): Promise<void> {
  const { namespace, workload } = swap.incoming;
  await journal.save({ phase: 'committed', keptVolumes: [setName(swap.outgoing)] });
  const live = await liveVersionOf(context, namespace, workload);
  // Keep a StatefulSet that another client has applied for the new version. One for the old version cannot start.
  const isForOldVersion = live !== null && hasImagesOf(swap.outgoing, live);
  if (isForOldVersion) await swapVolumes(context, swap);
  if (live === null || isForOldVersion) await putObject(context, namespace, workload);
  // A killed run may have created the StatefulSet, but not yet given its fields back to their managers.
  else if (deepEqual(live.spec, workload.spec)) await restoreManagers(context, namespace, workload);
  await forgetSet(context, swap.incoming);
}

/** `kept` has the converted volumes, if they were not deleted. */
function warnOfUndo({ context, options }: Run, kept: VolumeSet | undefined): void {
  const undone = `the upgrade is undone: sts/${options.name} has its former image and volumes`;
  if (kept === undefined) return void context.warn(undone);
  context.warn(
    reason(
      'StrayWritesKept',
      { undone, kept: setName(kept), release: commandFor('release', kept) },
      (p) =>
        `${p.undone}. The converted volumes are kept as ${p.kept}, because a pod may have written to them. To delete them: ${p.release} --force`,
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
  if (outgoing !== undefined)
    replacement = phase === 'committed' ? 'valid' : await convertedData(run, { incoming, outgoing }, state!);
  const recovery = recover({ phase }, { isWanted: true, replacement, isDisplaced: outgoing !== undefined });
  if (recovery === 'finish') return startNewVersion(run, { incoming, outgoing: outgoing! });
  // The copy no longer counts, so that a later run does not go forward from a half-finished undo.
  await journal.save({ phase: 'preparing', cutOver: { id: incoming.id } });
  if (recovery === 'undo') return warnOfUndo(run, await undoSwap(context, outgoing!, incoming.reason));
  if (recovery === 'discard') await releaseSet(context, incoming, neverServed(incoming));
  warnOfUndo(run, recovery === 'leave' ? incoming : undefined);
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
