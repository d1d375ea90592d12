import type { Pod } from '../framework/objects.ts';
import { podsToDelete } from '../framework/rank.ts';
import { type Backoff, finishedAt, remainingMs } from './backoff.ts';
import { firstOutside, intervalsOf, union } from './intervals.ts';
import { failuresOn, type IndexSurvey, ignoredFailuresOn, indexOf, replacesOnlyFailed, type Survey } from './survey.ts';

/** Maximum number of pods created or deleted in one pass. */
const BURST = 500;

/** The pod changes for a Job whose outcome is not decided yet. A pass deletes pods or creates pods, never both. */
export interface Plan {
  readonly remove: readonly Pod[];
  /** The completion index of each new pod; null for a non-indexed Job. */
  readonly create: readonly (number | null)[];
  /** Remaining backoff before more pods may be created. */
  readonly waitMs: number | null;
}

const NOTHING: Plan = { remove: [], create: [], waitMs: null };

function wantedOf({ job, active, succeeded }: Survey): number {
  const { completions, parallelism = 1 } = job.spec;
  if (completions !== undefined) return Math.max(0, Math.min(parallelism, completions - succeeded));
  // A Job without `completions` is a work queue. Once one pod has succeeded, the running pods may finish, but no new
  // pods are started.
  return succeeded > 0 ? active.length : parallelism;
}

/**
 * Returns the pods to delete from an Indexed Job: pods whose index is out of range, and duplicates. Among pods with the
 * same index, the pod that a scale-down would delete last is kept.
 */
function superfluous(active: readonly Pod[], completions: number, now: number): readonly Pod[] {
  const byIndex = new Map<number, Pod[]>();
  for (const pod of active) {
    const index = indexOf(pod) < completions ? indexOf(pod) : -1;
    const same = byIndex.get(index);
    if (same === undefined) byIndex.set(index, [pod]);
    else same.push(pod);
  }
  return [...byIndex].flatMap(([index, pods]) =>
    index < 0 ? pods : pods.length === 1 ? [] : podsToDelete(pods, [], pods.length - 1, now),
  );
}

function toRemove({ job, active, indexes }: Survey, atLeast: number, now: number): readonly Pod[] {
  if (job.spec.suspend === true) return active;
  const first = indexes === null ? [] : superfluous(active, indexes.completions, now);
  if (first.length >= atLeast) return first;
  const left = first.length === 0 ? active : active.filter((pod) => !first.includes(pod));
  return [...first, ...podsToDelete(left, [], atLeast - first.length, now)];
}

function pendingIndexes({ job, active, terminating }: Survey, indexes: IndexSurvey, count: number): number[] {
  const running = replacesOnlyFailed(job.spec) ? [...active, ...terminating] : active;
  const taken = union(indexes.succeeded, intervalsOf(running.map(indexOf).filter((index) => index >= 0)));
  return firstOutside(union(taken, indexes.failed ?? []), count, indexes.completions);
}

export function planPods(survey: Survey, backoff: Backoff, now: number): Plan {
  const { job, active, terminating, indexes } = survey;
  const wanted = job.spec.suspend === true ? 0 : wantedOf(survey);
  const remove = toRemove(survey, Math.max(0, active.length - wanted), now);
  if (remove.length > 0) return { ...NOTHING, remove: job.spec.suspend === true ? remove : remove.slice(0, BURST) };
  const going = replacesOnlyFailed(job.spec) ? terminating.length : 0;
  const missing = Math.min(BURST, wanted - going - active.length);
  if (missing <= 0) return NOTHING;
  const perIndex = job.spec.backoffLimitPerIndex !== undefined;
  const waitMs = perIndex ? 0 : remainingMs(backoff, now);
  if (waitMs > 0) return { ...NOTHING, waitMs };
  if (indexes === null) return { ...NOTHING, create: Array.from({ length: missing }, () => null) };
  const waits = new Map(
    pendingIndexes(survey, indexes, missing).map((index) => [index, waitOf(indexes.replaced.get(index), now)]),
  );
  const later = [...waits.values()].filter((wait) => wait > 0);
  return {
    remove: [],
    create: [...waits].filter(([, wait]) => wait === 0).map(([index]) => index),
    waitMs: later.length === 0 ? null : later.reduce((a, b) => Math.min(a, b)),
  };
}

function waitOf(failed: Pod | undefined, now: number): number {
  if (failed === undefined) return 0;
  const failures = failuresOn(failed) + ignoredFailuresOn(failed) + 1;
  return remainingMs({ failures, lastFailureMs: finishedAt(failed) }, now);
}
