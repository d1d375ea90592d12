import { isAvailable, isReady } from '../../api/shared/pod-state.ts';
import type { Places } from './places.ts';
import { isUpdated } from './pod.ts';
import { type DaemonSet, type DaemonSetStatus, minReadySecondsOf } from './types.ts';

/**
 * Computes the DaemonSet's status. The status counts nodes rather than pods, so only the first pod on each node is
 * considered (upstream: updateDaemonSetStatus).
 */
export function statusOf(set: DaemonSet, hash: string, { nodes }: Places, now: number): DaemonSetStatus {
  const wanted = nodes.filter((place) => place.wanted);
  const first = wanted.flatMap(({ pods }) => pods.slice(0, 1));
  const ready = first.filter(isReady);
  const available = ready.filter((pod) => isAvailable(pod, minReadySecondsOf(set), now)).length;
  const counts = {
    observedGeneration: set.metadata.generation ?? 0,
    updatedNumberScheduled: first.filter((pod) => isUpdated(set, pod, hash)).length,
    numberAvailable: available,
    numberUnavailable: wanted.length - available,
  };
  const { collisionCount } = set.status ?? {};
  return {
    currentNumberScheduled: first.length,
    numberMisscheduled: nodes.filter(({ wanted, pods }) => !wanted && pods.length > 0).length,
    desiredNumberScheduled: wanted.length,
    numberReady: ready.length,
    ...Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0)),
    ...(collisionCount === undefined ? {} : { collisionCount }),
  };
}
