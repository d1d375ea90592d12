import { isFinished, isTerminating } from '../../api/shared/pod-state.ts';
import { isTracked, type Job, type JobSpec } from '../framework/jobs.ts';
import type { Pod } from '../framework/objects.ts';
import { finishedAt } from './backoff.ts';
import { judgeFailure } from './failure-policy.ts';
import { type Intervals, includes, intervalsOf, parseIntervals, sizeOf, union } from './intervals.ts';

export const COMPLETION_INDEX = 'batch.kubernetes.io/job-completion-index';
export const FAILURE_COUNT = 'batch.kubernetes.io/job-index-failure-count';
export const IGNORED_FAILURE_COUNT = 'batch.kubernetes.io/job-index-ignored-failure-count';

const MAX_INT32 = 2147483647;

export interface IndexSurvey {
  readonly completions: number;
  /** Indexes already listed in status.completedIndexes. */
  readonly counted: Intervals;
  readonly succeeded: Intervals;
  /** Failed indexes, or null if backoffLimitPerIndex is not set. */
  readonly failed: Intervals | null;
  /**
   * For each index that is waiting for a replacement pod, this map holds the last failed pod. The failed pod is kept
   * until the replacement has inherited the failure count.
   */
  readonly replaced: ReadonlyMap<number, Pod>;
}

/** The observed state of a Job and its pods, before any decision. */
export interface Survey {
  readonly job: Job;
  readonly pods: readonly Pod[];
  readonly active: readonly Pod[];
  readonly terminating: readonly Pod[];
  /** Terminated pods that are not yet in the Job's status, either in its counters or in `uncountedTerminatedPods`. */
  readonly newlySucceeded: readonly Pod[];
  readonly newlyFailed: readonly Pod[];
  readonly succeeded: number;
  readonly failed: number;
  readonly indexes: IndexSurvey | null;
}

/** The pod's completion index, or -1 if it has none. */
export function indexOf({ metadata }: Pod): number {
  const text = metadata.annotations?.[COMPLETION_INDEX];
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : -1;
}

const countOn = ({ metadata }: Pod, annotation: string): number => {
  const count = Number(metadata.annotations?.[annotation] ?? 0);
  return Number.isInteger(count) && count >= 0 && count <= MAX_INT32 ? count : 0;
};
export const failuresOn = (pod: Pod): number => countOn(pod, FAILURE_COUNT);
export const ignoredFailuresOn = (pod: Pod): number => countOn(pod, IGNORED_FAILURE_COUNT);
const allFailuresOn = (pod: Pod): number => failuresOn(pod) + ignoredFailuresOn(pod);

/** Whether pods are replaced only after they have fully terminated, not as soon as they are terminating. */
export const replacesOnlyFailed = ({ podReplacementPolicy, podFailurePolicy }: JobSpec): boolean =>
  podReplacementPolicy === 'Failed' || podFailurePolicy !== undefined;

/** A terminating pod counts as failed, unless the Job waits for pods to terminate fully. */
export function isFailed(job: Job, pod: Pod): boolean {
  const phase = pod.status?.phase;
  return phase === 'Failed' || (phase !== 'Succeeded' && isTerminating(pod) && !replacesOnlyFailed(job.spec));
}

function isIndexFailed(job: Job, pod: Pod): boolean {
  if (!isFailed(job, pod)) return false;
  const { action, counts } = judgeFailure(job.spec, pod);
  return action === 'FailIndex' || (counts && failuresOn(pod) >= (job.spec.backoffLimitPerIndex ?? 0));
}

function latestFailures(job: Job, tracked: readonly Pod[], settled: Intervals): Map<number, Pod> {
  const latest = new Map<number, Pod>();
  for (const pod of tracked) {
    const index = indexOf(pod);
    if (!isFailed(job, pod) || includes(settled, index)) continue;
    const known = latest.get(index);
    const later =
      known === undefined || (allFailuresOn(known) <= allFailuresOn(pod) && finishedAt(pod) >= finishedAt(known));
    if (later) latest.set(index, pod);
  }
  return latest;
}

function surveyIndexes(job: Job, tracked: readonly Pod[], active: readonly Pod[]): IndexSurvey {
  const { completions = 0, backoffLimitPerIndex } = job.spec;
  const counted = parseIntervals(job.status?.completedIndexes, completions);
  const newly = (which: (pod: Pod) => boolean): Intervals => intervalsOf(tracked.filter(which).map(indexOf));
  const succeeded = union(
    counted,
    newly(({ status }) => status?.phase === 'Succeeded'),
  );
  if (backoffLimitPerIndex === undefined) return { completions, counted, succeeded, failed: null, replaced: new Map() };
  const failed = union(
    parseIntervals(job.status?.failedIndexes, completions),
    newly((pod) => isIndexFailed(job, pod)),
  );
  const settled = union(union(succeeded, failed), intervalsOf(active.map(indexOf).filter((index) => index >= 0)));
  return { completions, counted, succeeded, failed, replaced: latestFailures(job, tracked, settled) };
}

export function survey(job: Job, pods: readonly Pod[]): Survey {
  const { spec, status = {} } = job;
  const { succeeded: notedSucceeded = [], failed: notedFailed = [] } = status.uncountedTerminatedPods ?? {};
  const indexed = spec.completionMode === 'Indexed';
  const valid = (pod: Pod): boolean => indexOf(pod) >= 0 && indexOf(pod) < (spec.completions ?? 0);
  const tracked = pods.filter((pod) => isTracked(pod) && (!indexed || valid(pod)));
  const unrecorded = (noted: readonly string[]): readonly Pod[] => {
    const known = new Set(noted);
    return tracked.filter(({ metadata }) => !known.has(metadata.uid ?? ''));
  };
  const active = pods.filter((pod) => !isFinished(pod) && !isTerminating(pod));
  const newlySucceeded = unrecorded(notedSucceeded).filter((pod) => pod.status?.phase === 'Succeeded');
  const newlyFailed = unrecorded(notedFailed).filter((pod) => isFailed(job, pod));
  const indexes = indexed ? surveyIndexes(job, tracked, active) : null;
  return {
    job,
    pods,
    active,
    terminating: pods.filter((pod) => !isFinished(pod) && isTerminating(pod)),
    newlySucceeded,
    newlyFailed,
    succeeded:
      indexes === null
        ? (status.succeeded ?? 0) + newlySucceeded.length + notedSucceeded.length
        : sizeOf(indexes.succeeded),
    failed:
      (status.failed ?? 0) + newlyFailed.filter((pod) => judgeFailure(spec, pod).counts).length + notedFailed.length,
    indexes,
  };
}
