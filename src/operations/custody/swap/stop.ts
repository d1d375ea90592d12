// Stops and deletes a workload, but keeps all its claims.

import { parseTime } from '../../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS, PODS } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../base/observed.ts';
import { claimsFor } from '../../workload/claims.ts';
import { addressOf, liveVersionOf, nameOf } from '../../workload/objects.ts';
import { MOVER_LABEL, podsIn } from '../../workload/pods/claims.ts';
import { whyCannotStop } from '../../workload/pods/dead-nodes.ts';
import { until } from '../../workload/pods/wait.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { isDeployment, podsOf, referenceTo } from '../../workload/workload.ts';
import { failOnLoss } from '../clean-stop.ts';
import { deleteObject, deleteUnchanged, scaleToZero } from '../effects.ts';
import { underLock } from '../permits.ts';
import { isWorkloadOwner } from './bindings.ts';
import { claimsIn } from './rebind.ts';
import { saveMembers } from './save-members.ts';

const RETAIN = { whenDeleted: 'Retain', whenScaled: 'Retain' };
/** Time allowed for stopping, on top of the pods' grace periods. */
const STOP_MS = 2 * 60_000;
const STUCK_MS = 30_000;
const OVERDUE_MS = 10_000;

const graceMsOf = ({ spec }: StatefulSet): number => 1000 * (spec.template.spec.terminationGracePeriodSeconds ?? 30);

/** How long a workload may take to stop, one member after the other. */
export const stopLimitMs = (set: StatefulSet): number => STOP_MS + graceMsOf(set) * (set.status?.replicas || 1);

export const claimsOfWorkload = (
  set: StatefulSet,
  claims: readonly PersistentVolumeClaim[],
): readonly PersistentVolumeClaim[] => volumesOf(set, '').flatMap((volume) => claimsFor(set, volume, claims));

/** The pods that keep these claims from being deleted. Includes Succeeded and Failed pods. */
export const holdersOf = (claims: readonly string[], pods: readonly Pod[]): readonly Pod[] =>
  pods.filter(({ spec }) =>
    spec.volumes?.some(({ persistentVolumeClaim }) => claims.includes(persistentVolumeClaim?.claimName ?? '')),
  );

/**
 * Keeps a workload's claims from being garbage-collected. A `Delete` retention policy makes the StatefulSet or its pods
 * the owners of the claims, so this function sets the policy to `Retain` and removes those owner references.
 */
export async function disownClaims(context: Context, namespace: string, workload: StatefulSet): Promise<void> {
  const { client } = context;
  if (Object.values(workload.spec.persistentVolumeClaimRetentionPolicy ?? {}).includes('Delete'))
    await client.patch(addressOf(workload, namespace), nameOf(workload), 'merge', {
      spec: { persistentVolumeClaimRetentionPolicy: RETAIN },
    });
  await until(context, 'its controller has seen its retention policy', async () => {
    const live = isDeployment(workload) ? null : await liveVersionOf(context, namespace, workload);
    return live === null || live.status?.observedGeneration === live.metadata.generation;
  });
  for (const { metadata } of claimsOfWorkload(workload, await claimsIn(context, namespace)))
    if (metadata.ownerReferences?.some(isWorkloadOwner))
      await client.patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, metadata.name ?? '', 'merge', {
        metadata: { ownerReferences: metadata.ownerReferences.filter((owner) => !isWorkloadOwner(owner)) },
      });
}

export const deletePod = (
  context: Context,
  pod: Pod,
  options: { readonly gracePeriodSeconds?: number } = {},
): Promise<void> =>
  deleteObject(context, { ...PODS, namespace: pod.metadata.namespace ?? '' }, pod, underLock(context), options);

/**
 * Deletes the pods that are not Ready, if there are several. With `OrderedReady`, the StatefulSet controller does not
 * remove an unready pod while a pod with a lower ordinal is unready too, so the scale-down could wait forever.
 */
async function unblockScaleDown(context: Context, pods: readonly Pod[]): Promise<void> {
  const broken = pods.filter((pod) => !isReady(pod));
  if (broken.length < 2 || pods.some(isTerminating)) return;
  for (const pod of broken) await deletePod(context, pod);
}

/**
 * Removes the pods that a live kubelet has killed, but that cannot end because their disk has stalled. Their replacements
 * get other volumes, so no two servers share one.
 */
async function dropKilled(context: Context, pods: readonly Pod[]): Promise<void> {
  const killed = pods.filter(({ metadata }) => context.clock.now() > parseTime(metadata.deletionTimestamp) + STUCK_MS);
  if (killed.length === 0 || (await whyCannotStop(context, killed)) !== undefined) return;
  for (const pod of killed) {
    context.warn(
      'next-step',
      `node ${pod.spec.nodeName} cannot stop ${nameOf(pod)}, so the pod is removed. Check that node's disks`,
    );
    await deletePod(context, pod, { gracePeriodSeconds: 0 });
  }
}

function onlyReads({ spec: { volumes = [], containers } }: Pod): boolean {
  const claimed = volumes.flatMap(({ name, persistentVolumeClaim }) => (persistentVolumeClaim ? name : []));
  return containers.every(({ volumeMounts = [] }) =>
    volumeMounts.every(({ name, readOnly }) => readOnly || !claimed.includes(name)),
  );
}

/** Removes the read-only movers whose node is down. They would hold their claims for good, and can harm no data. */
export async function dropLostReaders(context: Context, pods: readonly Pod[]): Promise<void> {
  for (const pod of pods.filter((each) => each.metadata.labels?.[MOVER_LABEL] !== undefined && onlyReads(each)))
    if ((await whyCannotStop(context, [pod])) !== undefined) await deletePod(context, pod, { gracePeriodSeconds: 0 });
}

/**
 * Scales a StatefulSet back after its stop has timed out, so that its members start again on the volumes that they had.
 * A Deployment has to stay at zero: see `untilRestartable`.
 */
async function giveUpStop(context: Context, namespace: string, workload: StatefulSet): Promise<void> {
  const { replicas } = workload.spec;
  if (isDeployment(workload) || replicas === 0) return;
  await context.client.patch(addressOf(workload, namespace), nameOf(workload), 'merge', {
    metadata: { uid: workload.metadata.uid },
    spec: { replicas },
  });
  context.warn(
    'unfinished',
    `${referenceTo(workload)} did not stop, so it is scaled back, and stays on its present volumes`,
  );
}

/**
 * Saves a workload's members, scales it to zero, and waits for its pods to end. Returns the scaled workload.
 * A leader that may have lost writes as it stopped is a warning, or with `needsData` an OperationError.
 */
export async function stopWorkload(
  context: Context,
  namespace: string,
  workload: StatefulSet,
  { needsData = false, isUndo = false } = {},
): Promise<StatefulSet> {
  const set = workload;
  await disownClaims(context, namespace, workload);
  const policy = !isDeployment(set) && { persistentVolumeClaimRetentionPolicy: RETAIN };
  const losses: string[] = [];
  const followStop = await saveMembers(context, set, (loss) => {
    if (needsData) losses.push(loss);
    else if (context.accepted?.includes('volatile-data')) context.warn('accepted', loss);
    else context.harm('lost-data', loss);
  });
  const stopped = await scaleToZero(
    context,
    addressOf(workload, namespace),
    workload,
    underLock(context),
    policy || {},
  ).catch(failedTo(context, `${referenceTo(set)} could not be stopped`));
  const stuckAt = context.clock.monotonic() + graceMsOf(set) + STUCK_MS;
  let isScaledUp = false;
  const hasStopped = async (): Promise<boolean> => {
    isScaledUp = ((await liveVersionOf(context, namespace, workload))?.spec.replicas ?? 0) > 0;
    const pods = podsOf(set, await podsIn(context, namespace));
    await followStop();
    if (isScaledUp || pods.length === 0) return true;
    await unblockScaleDown(context, pods);
    if (isUndo && context.clock.monotonic() > stuckAt) await dropKilled(context, pods);
    const { metadata, spec } = pods.find(isTerminating) ?? pods.at(-1)!;
    const advice = `see: perdure why pod/${metadata.name} -n ${namespace}`;
    if (context.clock.now() > parseTime(metadata.deletionTimestamp) + OVERDUE_MS)
      context.warn(
        'next-step',
        `pod ${metadata.name} has outlived its grace period, and node ${spec.nodeName} may be down. Neither its old nor its new data can serve until it is gone; ${advice}`,
      );
    throw new Error(advice);
  };
  try {
    await until(context, `${referenceTo(set)} has stopped`, hasStopped, stopLimitMs(set));
  } catch (error) {
    if (!context.signal.aborted) await giveUpStop(context, namespace, workload);
    throw error;
  }
  for (const loss of losses) failOnLoss(context, loss);
  if (isScaledUp) throw scaledUp(set);
  return stopped;
}

/** A Deployment that is scaled up again does not wait for its last pod to end, so two servers would share its volume. */
export async function untilRestartable(context: Context, namespace: string, workload: StatefulSet): Promise<void> {
  const set = workload;
  const hasEnded = async (): Promise<boolean> =>
    (await liveVersionOf(context, namespace, workload))?.spec.replicas !== 0 ||
    podsOf(set, await podsIn(context, namespace)).length === 0;
  if (isDeployment(set)) await until(context, `${referenceTo(set)} has stopped`, hasEnded, stopLimitMs(set));
}

const scaledUp = (set: StatefulSet): OperationError =>
  new OperationError(
    `${referenceTo(set)} was scaled up again. Suspend its autoscaler, operator or GitOps controller first`,
  );

/**
 * Deletes a workload that was scaled to zero. `stopped` is the workload as it was then. Its generation counts every
 * change of its spec, so it also reveals a client that has scaled it up and down again.
 * @throws OperationError if it may have run since
 */
export async function deleteStopped(context: Context, namespace: string, stopped: StatefulSet): Promise<void> {
  const { uid, generation } = stopped.metadata;
  for (let live = await liveVersionOf(context, namespace, stopped); live !== null; ) {
    if (live.metadata.uid !== uid || live.metadata.generation !== generation) throw scaledUp(stopped);
    const isChanged = await deleteUnchanged(context, addressOf(stopped, namespace), live, underLock(context)).then(
      () => false,
      (error: unknown) => isStatus(error, 'Conflict') || Promise.reject(error),
    );
    live = isChanged ? await liveVersionOf(context, namespace, stopped) : null;
  }
  // Compare UIDs instead of waiting for a 404, because a GitOps controller may recreate the workload at once.
  const isGone = async (): Promise<boolean> => (await liveVersionOf(context, namespace, stopped))?.metadata.uid !== uid;
  await until(context, `${referenceTo(stopped)} is gone`, isGone);
}
