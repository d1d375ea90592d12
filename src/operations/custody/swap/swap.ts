// Exchanges the volumes of a workload for another set. No volume is deleted or written to, and an interrupted swap can be
// run again in either direction, because both sets are recorded before it begins.

import { deepEqual } from '../../../base/json.ts';
import { nameSuffix } from '../../../base/random.ts';
import { rfc3339Micro } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { OperationError } from '../../base/context.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { detached, liveVersionOf, nameOf, putObject } from '../../workload/objects.ts';
import { recordReplacing } from '../custodian.ts';
import { neverServed } from '../permits.ts';
import { hooksOf } from '../volume-sets/hooks.ts';
import type { Backups, Swap, WholeFields, WholeSet } from '../volume-sets/set.ts';
import { NO_BACKUPS, replacedIn, setName, volumeNames } from '../volume-sets/set.ts';
import { createSet, objectsOf, secretOf, updateSet } from '../volume-sets/store.ts';
import type { Outgoing } from './hooks.ts';
import { checkSwappable } from './preflight.ts';
import { deleteClaims } from './release.ts';
import { checkWhole, contested, displacedBy, runSwap } from './run-swap.ts';
import { workloadScope } from './workload-scope.ts';

export const newSetId = ({ random }: Context, age: 'old' | 'new'): string => `${nameSuffix(random, 5)}-${age}`;

async function liveCopiesOf(context: Context, namespace: string, objects: readonly KubeObject[]) {
  const live = await Promise.all(objects.map((each) => liveVersionOf(context, namespace, each)));
  return live.flatMap((each) => (each === null ? [] : detached(each)));
}

interface Departure extends Pick<WholeFields, 'id' | 'reason'> {
  /** The API objects that the swap will overwrite. Their present versions are recorded too. */
  readonly objects: readonly KubeObject[];
  readonly backups?: Backups;
}

/** Begins a swap, by recording the volumes that `incoming` will replace. */
export async function recordOutgoing(
  context: Context,
  incoming: WholeSet,
  { id, reason, objects, backups = NO_BACKUPS }: Departure,
  isLeftOver?: (pod: Pod) => boolean,
): Promise<WholeSet> {
  const { namespace, templates } = incoming;
  const hooks = hooksOf(incoming);
  const workload = replacedIn(incoming);
  const current = await liveVersionOf(context, namespace, workload);
  const bindings = await displacedBy(context, incoming);
  await checkSwappable(context, namespace, current, hooks.ownClaims(bindings), isLeftOver);
  await recordReplacing(context, { namespace, workload }, volumeNames({ bindings }), {
    areReplicas: incoming.kind === 'replicas',
  });
  const fields: Outgoing = {
    namespace,
    id,
    reason,
    createdAt: rfc3339Micro(context.clock.now()),
    phase: 'swapping',
    incomingId: incoming.id,
    workload: detached(current ?? workload),
    workloadUid: current?.metadata.uid,
    templates,
    bindings,
    objects: await liveCopiesOf(context, namespace, objects),
    leaderRecords: [],
  };
  const outgoing = await hooks.outgoingSet(context, fields, backups);
  await createSet(context, outgoing);
  return outgoing;
}

/**
 * Records the outgoing workload and its `objects` again, if an earlier attempt ended before it deleted that workload.
 * The user may have changed them since.
 */
export async function recordAgain(
  context: Context,
  { outgoing, incoming }: Swap,
  objects: readonly KubeObject[],
): Promise<WholeSet> {
  const { namespace, workload: recorded } = outgoing;
  const current = await liveVersionOf(context, namespace, recorded);
  if (current === null || current.metadata.uid !== outgoing.workloadUid) return outgoing;
  const claims = hooksOf(incoming).ownClaims(await displacedBy(context, incoming));
  await checkSwappable(context, namespace, current, claims);
  // The earlier attempt may have changed these two fields in `stopWorkload`, so keep their recorded values.
  const { replicas, persistentVolumeClaimRetentionPolicy } = recorded.spec;
  const workload = detached({
    ...current,
    metadata: { ...current.metadata, managedFields: recorded.metadata.managedFields ?? [] },
    spec: { ...current.spec, replicas: current.spec.replicas || replicas, persistentVolumeClaimRetentionPolicy },
  } as StatefulSet);
  const versions = [...(await objectsOf(context, outgoing)), ...(await liveCopiesOf(context, namespace, objects))];
  const latest = new Map(versions.map((each) => [`${each.kind}/${nameOf(each)}`, each]));
  if (current.spec.replicas !== 0)
    await recordReplacing(context, outgoing, volumeNames(outgoing), { areReplicas: incoming.kind === 'replicas' });
  const set: WholeSet = { ...outgoing, workload, objects: [...latest.values()] };
  // `updateSet` does not store the content of Secrets. Write that first, as `createSet` does.
  const secret = secretOf(set);
  if (secret !== undefined) await putObject(context, namespace, secret);
  return updateSet(context, set, { workload, objects: set.objects });
}

/**
 * Stops and deletes the workload, and swaps its volumes. The caller must start the workload again, and call
 * `finishSwap`. With `isWanted`, a workload that already has the incoming volumes keeps running.
 */
export async function swapVolumes(
  context: Context,
  swap: Swap,
  stop: { readonly isWanted?: boolean; readonly isUndo?: boolean } = {},
  retries = 3,
): Promise<WholeSet> {
  const { incoming } = swap;
  await checkWhole(context, incoming);
  const { step, outgoing } = await runSwap(context, swap, workloadScope(context, swap, stop));
  if (step !== 'rebind') throw new OperationError(`a volume of ${setName(incoming)} was deleted during the swap`);
  if (!(await hooksOf(incoming).afterRebind(context, outgoing, !stop.isWanted))) {
    if (retries === 0) throw contested(incoming);
    return swapVolumes(context, { incoming, outgoing }, { ...stop, isWanted: false }, retries - 1);
  }
  // Delete the incoming set's remaining temporary claims. They had no volume to load, so `rebind` did not touch them.
  await deleteClaims(context, incoming, incoming.phase === 'staged' ? neverServed(incoming) : undefined);
  return outgoing;
}

const imagesOf = ({ spec }: StatefulSet) => spec.template.spec.containers.map(({ image }) => image);

/** Whether a workload was written for these volumes, and not for the other set of their swap. */
export const isMeantFor = (set: WholeSet, live: StatefulSet): boolean =>
  deepEqual(imagesOf(live), imagesOf(set.workload)) && hooksOf(set).fits(live);

/** Starts the incoming side of a swap, even if other manifests have just taken its workload's name. */
export async function startIncoming(context: Context, swap: Swap, manifests: readonly KubeObject[]): Promise<void> {
  const { incoming } = swap;
  const hooks = hooksOf(incoming);
  await hooks.start(context, swap, manifests);
  const live = await liveVersionOf(context, incoming.namespace, incoming.workload);
  if (live === null || hooks.fits(live)) return;
  context.harm(
    'lost-data',
    `another client has applied manifests that keep the data elsewhere, so ${nameOf(live)} is replaced again. It may have started empty, and anything written to it stays in its own directory`,
  );
  await swapVolumes(context, swap);
  await hooks.start(context, swap, manifests);
}
