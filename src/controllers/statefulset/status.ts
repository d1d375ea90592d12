import { availableInMs, isAvailable, isReady, isTerminating } from '../../api/shared/pod-state.ts';
import type { Pod } from '../framework/objects.ts';
import { conditionsDiffer } from './opt-ins/conditions.ts';
import type { Observed } from './plan.ts';
import { minReadySecondsOf, REVISION_LABEL, replicasOf, type StatefulSet, type StatefulSetStatus } from './types.ts';

/** Computes the status counters from the pods (apps/v1 StatefulSetStatus). */
export function aggregateStatus(observed: Observed, pods: readonly Pod[], now: number): StatefulSetStatus {
  const { set, current, update } = observed;
  let [replicas, ready, available, atCurrent, atUpdate] = [0, 0, 0, 0, 0];
  for (const pod of pods) {
    const phase = pod.status?.phase ?? '';
    if (phase === '') continue;
    replicas++;
    if (phase === 'Running' && isReady(pod)) {
      ready++;
      if (isAvailable(pod, minReadySecondsOf(set), now)) available++;
    }
    if (isTerminating(pod)) continue;
    const revision = pod.metadata.labels?.[REVISION_LABEL];
    if (revision === current.name) atCurrent++;
    if (revision === update.name) atUpdate++;
  }
  return {
    observedGeneration: set.metadata.generation ?? 0,
    replicas,
    readyReplicas: ready,
    currentReplicas: atCurrent,
    updatedReplicas: atUpdate,
    currentRevision: current.name,
    updateRevision: update.name,
    collisionCount: observed.collisionCount,
    availableReplicas: available,
  };
}

/**
 * Subtracts the pods that were just deleted for an update from currentReplicas (apps/v1 StatefulSetStatus). This
 * includes pods of older revisions, which currentReplicas never counted. The result is therefore clamped at zero,
 * because the API server rejects negative values.
 */
export function withoutUpdated(status: StatefulSetStatus, updateDeletes: number): StatefulSetStatus {
  return { ...status, currentReplicas: Math.max(0, status.currentReplicas - updateDeletes) };
}

/**
 * The last step of a rolling update: the update revision becomes the current one. This never happens with the OnDelete
 * strategy.
 */
export function completeRollingUpdate(set: StatefulSet, status: StatefulSetStatus): StatefulSetStatus {
  const wanted = replicasOf(set);
  const complete =
    (set.spec.updateStrategy?.type ?? 'RollingUpdate') === 'RollingUpdate' &&
    status.updatedReplicas === wanted &&
    status.readyReplicas === wanted &&
    status.replicas === wanted;
  return complete
    ? { ...status, currentReplicas: status.updatedReplicas, currentRevision: status.updateRevision }
    : status;
}

/** Whether the status needs a write. collisionCount is ignored. */
export function statusDiffers(set: StatefulSet, next: StatefulSetStatus): boolean {
  const old = set.status ?? {};
  return (
    next.observedGeneration > (old.observedGeneration ?? 0) ||
    next.replicas !== (old.replicas ?? 0) ||
    next.readyReplicas !== (old.readyReplicas ?? 0) ||
    next.currentReplicas !== (old.currentReplicas ?? 0) ||
    next.updatedReplicas !== (old.updatedReplicas ?? 0) ||
    next.availableReplicas !== (old.availableReplicas ?? 0) ||
    next.currentRevision !== (old.currentRevision ?? '') ||
    next.updateRevision !== (old.updateRevision ?? '') ||
    conditionsDiffer(set, next.conditions)
  );
}

/** Time until a Ready pod becomes available (minReadySeconds), or null if no pod is waiting. */
export function nextAvailabilityMs(
  set: StatefulSet,
  status: StatefulSetStatus,
  pods: readonly Pod[],
  now: number,
): number | null {
  const seconds = minReadySecondsOf(set);
  if (seconds === 0 || status.availableReplicas === status.readyReplicas) return null;
  const waits = pods.flatMap((pod) => availableInMs(pod, seconds, now) ?? []);
  return waits.length === 0 ? seconds * 1000 : Math.min(...waits);
}
