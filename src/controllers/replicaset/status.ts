import { isAvailable, isReady } from '../../api/shared/pod-state.ts';
import { withCondition, withoutCondition } from '../framework/conditions.ts';
import type { Pod } from '../framework/objects.ts';
import type { ReplicaSet, ReplicaSetStatus } from './types.ts';

const FAILURE = 'ReplicaFailure';

/**
 * Computes the status at the end of a reconcile. `failure` is set if creating or deleting pods failed.
 * `failure.missing` is positive if there are too few pods, and negative if there are too many.
 */
export function statusOf(
  set: ReplicaSet,
  active: readonly Pod[],
  terminating: number,
  failure: { readonly error: unknown; readonly missing: number } | null,
  now: number,
): ReplicaSetStatus {
  const labels = Object.entries(set.spec.template.metadata?.labels ?? {});
  const { minReadySeconds = 0 } = set.spec;
  const before = set.status?.conditions;
  const message = failure === null ? '' : String((failure.error as Error).message ?? failure.error);
  const reason = (failure?.missing ?? 0) > 0 ? 'FailedCreate' : 'FailedDelete';
  const failed = before?.some(({ type }) => type === FAILURE) === true;
  const conditions =
    failure === null
      ? withoutCondition(before, FAILURE)
      : failed
        ? before!
        : withCondition(before, { type: FAILURE, status: 'True', reason, message }, now);
  const counts = {
    fullyLabeledReplicas: active.filter(({ metadata }) =>
      labels.every(([key, value]) => metadata.labels?.[key] === value),
    ).length,
    readyReplicas: active.filter(isReady).length,
    availableReplicas: active.filter((pod) => isAvailable(pod, minReadySeconds, now)).length,
  };
  return {
    replicas: active.length,
    ...Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0)),
    terminatingReplicas: terminating,
    observedGeneration: set.metadata.generation ?? 0,
    ...(conditions.length === 0 ? {} : { conditions }),
  };
}
