// Switches a database to a new major version: copies the primary's volumes, stops all members, converts the copy, and
// starts the new version on the copy. The old volumes are never written to.

import { rfc3339Micro } from '../../../../base/time.ts';
import { OperationError } from '../../../base/context.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../../base/observed.ts';
import { isMarked } from '../../../custody/created.ts';
import { bindingOf } from '../../../custody/swap/bindings.ts';
import { retain } from '../../../custody/swap/rebind.ts';
import { stopReplicaSets } from '../../../custody/swap/replica-sets.ts';
import { stopWorkload } from '../../../custody/swap/stop.ts';
import { newSetId, recordOutgoing, swapVolumes } from '../../../custody/swap/swap.ts';
import type { WorkloadSet } from '../../../custody/volume-sets/set.ts';
import { NO_BACKUPS, parkedName } from '../../../custody/volume-sets/set.ts';
import { createSet, updateSet } from '../../../custody/volume-sets/store.ts';
import { leadersOf } from '../../../policy/snapshot.ts';
import { detached, liveVersionOf, nameOf, typed } from '../../../workload/objects.ts';
import type { Run } from '../../change.ts';
import { podNamed } from '../../gate/hold.ts';
import type { View } from '../../gate/view.ts';
import { settleCutOver, startedAgain } from '../../settle-cut-over.ts';
import { type CopyOptions, withCopies } from '../../volumes/relocate.ts';
import { withStallLimit } from '../../wait.ts';
import { stillFit } from '../fitness.ts';
import { type Conversion, startConverter, tryConverter } from './converter.ts';
import { watchTenure } from './managed.ts';
import type { Room } from './room.ts';

interface CutOver {
  readonly planned: View;
  readonly conversion: Conversion;
  /** `claims` belong to the primary, in the order of `conversion.volumes`. `emptyClaims` belong to the replicas. */
  readonly claims: readonly PersistentVolumeClaim[];
  readonly emptyClaims: readonly PersistentVolumeClaim[];
  readonly room: Room;
  upgraded(set: StatefulSet): StatefulSet;
}

export async function cutOver(
  run: Run,
  { planned, conversion, claims, emptyClaims, room, upgraded }: CutOver,
  options: CopyOptions,
): Promise<void> {
  const { context, journal } = run;
  const { namespace } = run.options;
  const { primary: member, manager } = conversion;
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
    const recordsAfterStop = await watchTenure(run, planned, manager, member);
    const { set, snapshot } = await stillFit(run, planned);
    if (leadersOf(snapshot).join() !== member) throw new OperationError(`${member} is no longer the primary`);
    let incoming: WorkloadSet = {
      ...NO_BACKUPS,
      kind: 'workload',
      phase: 'staged',
      namespace,
      id,
      createdAt: rfc3339Micro(context.clock.now()),
      reason: `converted to ${conversion.product} ${conversion.to}`,
      workload: upgraded(typed(detached(set))),
      templates: conversion.volumes,
      objects: [],
      workloadUid: undefined,
      leaderRecords: [],
      bindings: [...bindings, ...emptyClaims.map((claim) => bindingOf(claim, null))],
    };
    await journal.save({ replacement: { kind: 'cut-over', phase: 'preparing', id } });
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
    await stopReplicaSets(context, set);
    const stopped = await stopWorkload(context, namespace, set, { needsData: true });
    const records = await recordsAfterStop();
    const digests = await copies.finish();
    const converter = early ?? (await startConverter(withStallLimit(run), conversion, place, { isUrgent: true }));
    const { identity, changedId } = await converter.convert();
    if (manager !== undefined) {
      if (identity === undefined) throw new OperationError(`${conversion.tool} did not report the database's new ID`);
      incoming = await updateSet(context, incoming, { leaderRecords: manager.recordsFor(records, identity) });
    }
    if ((await liveVersionOf(context, namespace, set))?.metadata.generation !== stopped.metadata.generation)
      throw startedAgain(run);
    const { checksums, moverImage } = options;
    const byClaim = Object.fromEntries(claims.map((claim, index) => [nameOf(claim), digests[index]!]));
    const copy = { identity, changedId, source: { digests: byClaim, checksums, moverImage } };
    await journal.save({ replacement: { kind: 'cut-over', phase: 'prepared', id, copy } });
    context.report({ kind: 'waiting', reason: 'swapping the volumes' });
    await swapVolumes(context, { incoming, outgoing });
    if (!(await settleCutOver(run))) throw startedAgain(run);
  });
}
