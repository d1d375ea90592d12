import { isTerminating } from '../../../api/shared/pod-state.ts';
import { isRunningAndAvailable } from '../members.ts';
import type { Observed } from '../plan.ts';
import { REVISION_LABEL, type StatefulSet, type StatefulSetStatus } from '../types.ts';
import type { Members } from './blockage.ts';

/** A set's progress toward its spec. */
export interface Reached {
  /** Available pods at their target revision. */
  readonly done: number;
  /** Pods at their target revision, whether available or not. */
  readonly placed: number;
  readonly wanted: number;
  /** Out-of-range pods that still exist. */
  readonly condemned: number;
}

/**
 * Measures a set's progress. Below the partition and with OnDelete, any revision counts as the target, because the
 * controller will not update those pods.
 */
export function reachedOf({ set, update }: Observed, { replicas, condemned }: Members, now: number): Reached {
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {};
  const boundary = type === 'OnDelete' ? replicas.length : (rollingUpdate?.partition ?? 0);
  let [done, placed] = [0, 0];
  for (const [index, { pod, exists }] of replicas.entries()) {
    if (!exists || isTerminating(pod)) continue;
    if (index >= boundary && pod.metadata.labels?.[REVISION_LABEL] !== update.name) continue;
    placed++;
    if (isRunningAndAvailable(set, pod, now)) done++;
  }
  return { done, placed, wanted: replicas.length, condemned: condemned.length };
}

export const isComplete = ({ done, wanted, condemned }: Reached): boolean => done === wanted && condemned === 0;

interface Rollout {
  readonly generation: number;
  readonly revision: string;
  readonly best: Reached;
  /**
   * The time at which the rollout last made progress. The value is -Infinity if the rollout had already exceeded its
   * deadline when the controller started.
   */
  readonly sinceMs: number;
  readonly complete: boolean;
}

/**
 * Tracks when each set last made progress. A rollout makes progress only when it gets further than it has been before,
 * so recovering from a setback does not count. The times are kept in memory. After a controller restart, a rollout gets
 * its full deadline again, unless the set's status shows that the rollout completed or timed out.
 */
export class ProgressWatch {
  readonly #rollouts = new Map<string, Rollout>();

  /** Milliseconds until the deadline: 0 if it has passed, null if the rollout is complete. */
  remainingMs(
    set: StatefulSet,
    status: StatefulSetStatus,
    reached: Reached,
    deadlineMs: number,
    now: number,
  ): number | null {
    const uid = set.metadata.uid ?? '';
    const next = advance(this.#rollouts.get(uid), set, status, reached, now);
    this.#rollouts.set(uid, next);
    return next.complete ? null : Math.max(0, next.sinceMs + deadlineMs - now);
  }

  forget(uid: string): void {
    this.#rollouts.delete(uid);
  }
}

function advance(
  before: Rollout | undefined,
  set: StatefulSet,
  { observedGeneration: generation, updateRevision: revision }: StatefulSetStatus,
  reached: Reached,
  now: number,
): Rollout {
  if (before?.generation !== generation || before.revision !== revision) {
    return {
      generation,
      revision,
      best: reached,
      complete: isComplete(reached),
      sinceMs: now,
      ...resumed(before, set),
    };
  }
  const { best } = before;
  const further = reached.done > best.done || reached.placed > best.placed || reached.condemned < best.condemned;
  const complete = before.complete || isComplete(reached);
  if (!further) return complete === before.complete ? before : { ...before, complete };
  const newBest = {
    ...reached,
    done: Math.max(best.done, reached.done),
    placed: Math.max(best.placed, reached.placed),
    condemned: Math.min(best.condemned, reached.condemned),
  };
  return { generation, revision, best: newBest, sinceMs: now, complete };
}

/** Restores a rollout's state from the status after a controller restart. */
function resumed(before: Rollout | undefined, set: StatefulSet): Partial<Rollout> {
  if (before !== undefined || set.status?.observedGeneration !== set.metadata.generation) return {};
  const condition = set.status?.conditions?.find(({ type }) => type === 'Progressing');
  if (condition?.status === 'True' && condition.reason === 'RolloutComplete') return { complete: true };
  return condition?.status === 'False' ? { sinceMs: Number.NEGATIVE_INFINITY } : {};
}
