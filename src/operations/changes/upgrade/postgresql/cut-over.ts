// Switches PostgreSQL to a new major version: copies the primary's volumes, stops all members, converts the copy, and
// starts the new version on the copy. The old volumes are never written to.
import { rfc3339Micro } from '../../../../base/time.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { deleteIfMarked, isMarked } from '../../../backup/created.ts';
import { untilGone } from '../../../backup/pods/wait.ts';
import { firstMember } from '../../../backup/restore/storage.ts';
import { bindingOf } from '../../../backup/swap/bindings.ts';
import { detached, liveVersionOf, nameOf, putObject } from '../../../backup/swap/objects.ts';
import { stopWorkload, typed } from '../../../backup/swap/stop.ts';
import { newSetId, recordOutgoing, releaseSet, swapVolumes, useSet } from '../../../backup/swap/swap.ts';
import {
  commandFor,
  createSet,
  forgetSet,
  parkedName,
  setName,
  setsIn,
  type VolumeSet,
} from '../../../backup/swap/volume-set.ts';
import { Movers } from '../../../backup/volumes/mover.ts';
import { VOLUMES } from '../../../backup/volumes/mover-pod.ts';
import { OperationError } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { leadersOf } from '../../../policy/snapshot.ts';
import type { Run } from '../../change.ts';
import { podNamed } from '../../gate/hold.ts';
import type { View } from '../../gate/view.ts';
import { digestOf } from '../../volumes/copy.ts';
import { type CopyOptions, withCopies } from '../../volumes/relocate.ts';
import { stillFit } from '../fitness.ts';
import { type Conversion, startConverter } from './converter.ts';

interface CutOver {
  readonly planned: View;
  readonly conversion: Conversion;
  /** `claims` belong to the primary, in the order of `conversion.volumes`. `emptyClaims` belong to the replicas. */
  readonly claims: readonly KubeObject[];
  readonly emptyClaims: readonly KubeObject[];
  upgraded(set: StatefulSet): StatefulSet;
}

const startedAgain = ({ options }: Run): OperationError =>
  new OperationError(
    `another client changed sts/${options.name} while it was stopped. Suspend its autoscaler or GitOps controller, and run the command again`,
  );

/** Checks that the old volumes have not changed since they were copied. Call it after they have been swapped out. */
async function checkUntouched(
  run: Run,
  kept: VolumeSet,
  claims: readonly KubeObject[],
  digests: readonly string[],
  options: CopyOptions,
): Promise<void> {
  const mounts = claims.map((claim, index) => ({
    volume: `old-${index}`,
    claim: parkedName(nameOf(claim), kept.id),
    readOnly: true,
  }));
  const mover = await new Movers(run, typed(kept.workload), options, null).start({ mounts, readOnly: true });
  try {
    for (const [index, { volume }] of mounts.entries())
      if ((await digestOf({ mover, path: `${VOLUMES}/${volume}` }, options.checksums === true)) !== digests[index])
        throw startedAgain(run);
  } finally {
    await mover.stop();
  }
}

export async function cutOver(
  run: Run,
  { planned, conversion, claims, emptyClaims, upgraded }: CutOver,
  options: CopyOptions,
): Promise<void> {
  const { context, journal } = run;
  const { namespace } = run.options;
  const member = firstMember(typed(planned.set));
  await withCopies(run, planned.set, { member, claims, to: {} }, options, async (copies) => {
    const { id, bindings } = copies.incoming;
    // Mounting a volume may change the group and mode of its files. So start the converter pod, which mounts the new
    // volumes, before any files are copied to them.
    const convert = await startConverter(run, conversion, {
      ...{ set: typed(planned.set), node: (await podNamed(run, copies.mover))?.spec.nodeName },
      claimOf: (volume) => parkedName(nameOf(claims[conversion.volumes.indexOf(volume)]!), id),
    });
    await copies.begin();
    const { set, snapshot } = await stillFit(run, planned);
    if (leadersOf(snapshot).join() !== member) throw new OperationError(`${member} is no longer the primary`);
    const incoming: VolumeSet = {
      ...{
        namespace,
        id,
        createdAt: rfc3339Micro(context.clock.now()),
        reason: `converted to PostgreSQL ${conversion.to}`,
      },
      ...{
        workload: upgraded(typed(detached(set))) as unknown as KubeObject,
        templates: conversion.volumes,
        objects: [],
        isUnused: true,
      },
      bindings: [...bindings, ...emptyClaims.map((claim) => bindingOf(claim, null))],
    };
    await journal.save({ cutOver: { id } });
    await createSet(context, incoming);
    const reason = `PostgreSQL ${conversion.from}, before its upgrade to ${conversion.to}`;
    const outgoing = await recordOutgoing(
      context,
      incoming,
      { id: newSetId(context, 'old'), reason, objects: [] },
      (pod) => isMarked(pod, journal.state.token),
    );
    context.report({ kind: 'waiting', reason: 'stopping all members' });
    await stopWorkload(context, namespace, set);
    const digests = await copies.finish();
    await convert();
    if ((await liveVersionOf(context, namespace, set))?.spec.replicas !== 0) throw startedAgain(run);
    context.report({ kind: 'waiting', reason: 'swapping the volumes' });
    await swapVolumes(context, { incoming, outgoing });
    await checkUntouched(run, outgoing, claims, digests, options);
    if ((await liveVersionOf(context, namespace, set)) !== null) throw startedAgain(run);
    await journal.save({ cutOver: { id, isCommitted: true }, keptVolumes: [setName(outgoing)] });
    await settleCutOver(run);
  });
}

/**
 * Finishes or undoes the cut-over that the journal records. A committed cut-over is finished by starting the new
 * version. An uncommitted one is undone by starting the old version on the old volumes.
 */
export async function settleCutOver({ context, options: { namespace, name }, journal }: Run): Promise<void> {
  const { cutOver, created, token } = journal.state;
  if (cutOver === undefined) return;
  const sets = await setsIn(context, namespace);
  const incoming = sets.find(({ id }) => id === cutOver.id);
  const outgoing = sets.find(({ replacedBy }) => replacedBy === cutOver.id);
  if (incoming !== undefined && cutOver.isCommitted) {
    await putObject(context, namespace, incoming.workload);
    await forgetSet(context, incoming);
  } else if (incoming !== undefined) {
    for (const pod of created.filter(({ target }) => target.resource === 'pods'))
      if (await deleteIfMarked(context, pod, token)) await untilGone(context, pod.target, pod.name);
    let kept: VolumeSet | undefined;
    if (outgoing !== undefined) kept = await useSet(context, outgoing, incoming.reason, { isUndo: true });
    else if (incoming.isUnused) await releaseSet(context, incoming);
    else kept = incoming;
    const hint = kept
      ? `. The converted volumes are kept as ${setName(kept)}, because a pod may have written to them. To delete them: ${commandFor('release', kept)} --force`
      : '';
    context.warn(`the upgrade is undone: sts/${name} has its former image and volumes${hint}`);
  }
  await journal.save({ cutOver: undefined });
}
