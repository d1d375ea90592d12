import { isReady } from '../../api/shared/pod-state.ts';
import { CRON_JOBS, NODES, PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { indexOf, ordinalOf, ordinalsOf } from '../checkers/facts.ts';
import { claimsOf } from '../observe/observed-volumes.ts';
import type { World } from '../world/world.ts';
import { NAMESPACE, podsHere, present, statefulSets } from './lookup.ts';
import { OUT_OF_SERVICE } from './nodes.ts';
import { evict } from './pods.ts';
import { OF_A_SCENE } from './scenes/scene.ts';
import { CLEAR_FAILURES, hasFailureAnnotation } from './template.ts';
import { repairWorkloads } from './workloads.ts';

const PODS_HERE = { ...PODS, namespace: NAMESPACE };
const CLAIMS_HERE = { ...PERSISTENT_VOLUME_CLAIMS, namespace: NAMESPACE };
const SETS = { ...STATEFUL_SETS, namespace: NAMESPACE };
const CRONS = { ...CRON_JOBS, namespace: NAMESPACE };
const STUCK_ROLLOUT = 'perdure.dev/stuck-rollout';
const REVISION = 'controller-revision-hash';
/** Interval between repair rounds. `MAX_ROUNDS` is the number of rounds. */
const POLL_MS = 30_000;
const MAX_ROUNDS = 8;
/** Number of rounds after which a pod that is waiting for an unbound PVC is deleted. */
const UNBOUND_CLAIM_ROUNDS = 3;

/**
 * `repair` drains one node for this many rounds. It then uncordons the node, so that pods that can run nowhere else can
 * start again.
 */
const DRAIN_ROUNDS = 5;
/** Name of the journal entry that marks the end of the drain. */
export const DRAIN_OVER = 'drain-over';

/**
 * Simulates the user's repairs after faults end, so that the cluster can converge. Over several rounds, the user:
 * - fixes bad templates and uncordons nodes;
 * - deletes unrecoverable PVCs, and foreign pods that occupy a member's name;
 * - deletes pods that block a rollout, as is also necessary upstream (Kubernetes issue 67250).
 *
 * During the first rounds, the user also drains one node, retrying any refused evictions.
 */
export async function repair(world: World): Promise<void> {
  const names = [...world.machines.keys()];
  const drained = names[world.history.revision % names.length]!;
  /** Counts the rounds that each scheduled pod has spent waiting for an unbound PVC. The key is the pod's UID. */
  const waiting = new Map<string, number>();
  for (const { metadata } of present(world, 'batch/cronjobs')) {
    // Suspend the CronJob, because the cluster cannot reach a steady state while new Jobs keep appearing.
    await attempt(world.client.patch(CRONS, metadata.name ?? '', 'merge', { spec: { suspend: true } }));
  }
  for (let round = 0; round < MAX_ROUNDS; round++) {
    if (round === DRAIN_ROUNDS) {
      world.journal.add({ kind: 'operation', what: DRAIN_OVER, detail: JSON.stringify({ node: drained }) });
    }
    await repairNodes(world, round < DRAIN_ROUNDS ? drained : '');
    await repairWorkloads(world);
    for (const set of statefulSets(world)) {
      if (!hasFailureAnnotation(set.spec.template)) continue;
      const spec = { template: { metadata: { annotations: CLEAR_FAILURES } } };
      await attempt(world.client.patch(SETS, set.metadata.name ?? '', 'merge', { spec }));
    }
    for (const set of statefulSets(world)) {
      if (lacksMember(world, set) || lacksRevision(world, set)) await nudge(world, set, round);
    }
    for (const claim of present(world, 'core/persistentvolumeclaims')) {
      if (round > 0 && waitsForSnapshot(claim))
        await attempt(world.client.delete(CLAIMS_HERE, claim.metadata.name ?? ''));
    }
    for (const pod of podsHere(world)) {
      if (pod.metadata.labels?.[OF_A_SCENE] !== undefined) continue;
      if (isDeadlocked(world, pod)) await release(world, pod);
      else if (isInTheWay(world, pod)) await clear(world, pod);
      else if (hasUnboundClaim(world, pod)) {
        const uid = pod.metadata.uid ?? '';
        waiting.set(uid, (waiting.get(uid) ?? 0) + 1);
        // Delete the pod once it has waited for UNBOUND_CLAIM_ROUNDS, or sooner if the rounds are running out.
        if ((waiting.get(uid) ?? 0) >= Math.min(UNBOUND_CLAIM_ROUNDS, MAX_ROUNDS - round))
          await attempt(world.client.delete(PODS_HERE, pod.metadata.name ?? ''));
      }
    }
    await new Promise<void>((resolve) => world.clock.setTimer(POLL_MS, resolve));
  }
}

/** Makes all nodes schedulable except `drained`, whose pods it evicts. */
async function repairNodes(world: World, drained: string): Promise<void> {
  for (const { metadata, spec } of present(world, 'core/nodes')) {
    const name = metadata.name ?? '';
    const unschedulable = name === drained ? true : null;
    const taints = (spec?.taints ?? []).filter(({ key }: { key: string }) => key !== OUT_OF_SERVICE);
    if (taints.length < (spec?.taints ?? []).length)
      await attempt(world.client.patch(NODES, name, 'merge', { spec: { taints } }));
    if ((spec?.unschedulable === true) === (unschedulable === true)) continue;
    await attempt(world.client.patch(NODES, name, 'merge', { spec: { unschedulable } }));
  }
  for (const pod of podsHere(world)) {
    const leaves = pod.metadata.deletionTimestamp !== undefined;
    if (pod.spec?.nodeName === drained && !leaves) await attempt(evict(world, pod.metadata.name ?? ''));
  }
}

/**
 * Whether a PVC is still waiting to be restored from a snapshot. This late in the run, the snapshot is assumed to be
 * unusable.
 */
const waitsForSnapshot = ({ spec, status }: KubeObject): boolean =>
  spec.dataSource?.kind === 'VolumeSnapshot' && status?.phase !== 'Bound';

/**
 * Whether a scheduled pod has an unbound PVC. This happens if the PVC is recreated after the pod was scheduled. The new
 * PVC waits for the scheduler to select a node, but the scheduler ignores scheduled pods. Upstream gets stuck in the
 * same way.
 */
function hasUnboundClaim(world: World, pod: KubeObject): boolean {
  if (isReady(pod) || pod.spec?.nodeName === undefined || pod.metadata.deletionTimestamp !== undefined) return false;
  return claimsOf(pod).some((name) => {
    const claim = world.history.now(`core/persistentvolumeclaims/${NAMESPACE}/${name}`);
    return claim !== null && claim.status?.phase === 'Pending' && claim.spec?.volumeName === undefined;
  });
}

/**
 * Whether a set with `whenScaled: Delete` is missing a pod. The controller recreates the pod only after the pod's old
 * PVC is deleted. That deletion does not trigger a reconcile, so `repair` must trigger one.
 */
function lacksMember(world: World, set: KubeObject): boolean {
  if (set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return false;
  return ordinalsOf(set).some(
    (ordinal) => world.history.now(`core/pods/${NAMESPACE}/${set.metadata.name}-${ordinal}`) === null,
  );
}

/**
 * Whether a ControllerRevision named in the set's status has been deleted. The next reconcile recreates it, but the
 * deletion does not trigger a reconcile, so `repair` has to.
 */
function lacksRevision(world: World, { status }: KubeObject): boolean {
  return [status?.currentRevision, status?.updateRevision].some(
    (name) => name !== undefined && world.history.now(`apps/controllerrevisions/${NAMESPACE}/${name}`) === null,
  );
}

async function nudge(world: World, { metadata }: KubeObject, round: number): Promise<void> {
  const annotations = { 'example.com/looked-at': String(round) };
  await attempt(world.client.patch(SETS, metadata.name ?? '', 'merge', { metadata: { annotations } }));
}

/**
 * Whether a pod and its PVC block each other's deletion. With `whenScaled: Delete`, the pod can own the PVC. A
 * foreground deletion of the pod then waits for the PVC, which stays while the pod uses it. Upstream breaks this cycle
 * only for ephemeral volumes, so here a user must intervene.
 */
function isDeadlocked(world: World, pod: KubeObject): boolean {
  const { deletionTimestamp, finalizers } = pod.metadata;
  if (deletionTimestamp === undefined || finalizers?.includes('foregroundDeletion') !== true) return false;
  return ENDED.has(pod.status?.phase) && claimsOf(pod).some((name) => isGoing(world, name));
}

const ENDED = new Set(['Failed', 'Succeeded']);

async function release(world: World, { metadata }: KubeObject): Promise<void> {
  await attempt(world.client.patch(PODS_HERE, metadata.name ?? '', 'merge', { metadata: { finalizers: null } }));
}

async function clear(world: World, pod: KubeObject): Promise<void> {
  const set = owner(world, pod);
  if (set !== undefined) {
    // A pod below the partition would be recreated at the same bad revision, so set the partition to 0 first.
    await attempt(world.client.patch(SETS, set.metadata.name ?? '', 'merge', { spec: TO_ALL }));
    if (recoversAlone(world, set, pod)) return;
  }
  await attempt(world.client.delete(PODS_HERE, pod.metadata.name ?? ''));
}

const TO_ALL = { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } } };

function owner(world: World, pod: KubeObject): KubeObject | undefined {
  const reference = pod.metadata.ownerReferences?.find(({ controller }) => controller === true);
  return statefulSets(world).find(({ metadata }) => metadata.uid === reference?.uid);
}

/**
 * Whether the controller will replace this pod without the user's help. It does so if the set has the STUCK_ROLLOUT
 * annotation, and the pod came from a bad template and was never Ready. There are two exceptions:
 * - The pod is outside the set's ordinal range.
 * - The set is Parallel, and one of the pod's PVCs is being deleted. Such a set starts updating only when every pod has
 *   its PVCs.
 */
function recoversAlone(world: World, set: KubeObject, pod: KubeObject): boolean {
  const { namespace, name, uid } = pod.metadata;
  if (indexOf(set, ordinalOf(pod)) < 0) return false;
  if (set.spec.podManagementPolicy === 'Parallel' && claimsOf(pod).some((claim) => isGoing(world, claim))) return false;
  if (set.metadata.annotations?.[STUCK_ROLLOUT] === undefined || !hasFailureAnnotation(pod)) return false;
  // If the failure annotation is on the pod but not in its revision, no rollout will replace the pod.
  const revision = world.history.now(`apps/controllerrevisions/${namespace}/${pod.metadata.labels?.[REVISION]}`);
  if (revision !== null && !hasFailureAnnotation(revision.data.spec.template)) return false;
  const lives = world.history
    .versions(`core/pods/${namespace}/${name}`)
    .filter((one) => one.object?.metadata.uid === uid);
  return !lives.some(({ object }) => isReady(object!));
}

const attempt = (call: Promise<unknown>): Promise<unknown> => call.catch(() => undefined);

function isInTheWay(world: World, pod: KubeObject): boolean {
  if (pod.metadata.deletionTimestamp !== undefined) return false;
  if (pod.metadata.ownerReferences?.some(({ kind }) => kind === 'Job')) return false;
  // A pod without an owning set has either taken a member's name, or was orphaned when its set was deleted.
  if (owner(world, pod) === undefined) return true;
  // If a user deleted the pod's PVC, both are stuck. The kubelet does not mount a terminating PVC, and the PVC is not
  // removed while the pod exists.
  if (!isReady(pod) && claimsOf(pod).some((name) => isGoing(world, name))) return true;
  // If an OrderedReady set has several failed surplus pods, a user must delete them.
  const set = owner(world, pod);
  if (pod.status?.phase === 'Failed' && (set?.status?.replicas ?? 0) > (set?.spec.replicas ?? 1)) return true;
  // The last two tests catch a foreign pod that the set has adopted. Such a pod lacks the set's volumes. It has to be
  // deleted, because volumes cannot be added to a pod.
  return hasFailureAnnotation(pod) || pod.metadata.labels?.[REVISION] === undefined || !hasVolumes(world, pod);
}

function isGoing(world: World, claim: string): boolean {
  return (
    world.history.now(`core/persistentvolumeclaims/${NAMESPACE}/${claim}`)?.metadata.deletionTimestamp !== undefined
  );
}

/**
 * Whether the pod has a volume for each of its set's volumeClaimTemplates. An adopted pod may not. The controller then
 * keeps trying to add the volumes, and always fails, because a pod's volumes are immutable.
 */
function hasVolumes(world: World, pod: KubeObject): boolean {
  const templates: readonly { readonly metadata: { readonly name: string } }[] =
    owner(world, pod)?.spec.volumeClaimTemplates ?? [];
  const volumes: readonly { readonly name: string; readonly persistentVolumeClaim?: object }[] =
    pod.spec?.volumes ?? [];
  return templates.every(({ metadata }) =>
    volumes.some(({ name, persistentVolumeClaim }) => name === metadata.name && persistentVolumeClaim !== undefined),
  );
}
