import { parseTime } from '../../base/time.ts';
import { type Job, jobCondition } from '../framework/jobs.ts';
import type { Condition, Pod } from '../framework/objects.ts';
import { judgeFailure } from './failure-policy.ts';
import { overlap, parseIntervals, sizeOf } from './intervals.ts';
import { type IndexSurvey, isFailed, type Survey } from './survey.ts';

/**
 * Whether a Job succeeded or failed, and why. The verdict can be known while pods are still running. The Job gets its
 * Complete or Failed condition only once all its pods are counted and none is terminating.
 */
export interface Verdict {
  readonly succeeded: boolean;
  readonly reason: string;
  readonly message: string;
}

const failure = (reason: string, message: string): Verdict => ({ succeeded: false, reason, message });
const known = ({ reason = '', message = '' }: Condition, succeeded: boolean): Verdict => ({
  succeeded,
  reason,
  message,
});

/** Whether container restarts have reached the Job's backoffLimit. Restarts count only with restartPolicy OnFailure. */
function restartedTooOften({ spec }: Job, pods: readonly Pod[]): boolean {
  if (spec.template.spec.restartPolicy !== 'OnFailure') return false;
  let restarts = 0;
  for (const { status } of pods) {
    if (status?.phase !== 'Running' && status?.phase !== 'Pending') continue;
    const containers = [status.initContainerStatuses ?? [], status.containerStatuses ?? []].flat();
    for (const { restartCount } of containers as { restartCount: number }[]) restarts += restartCount;
  }
  const limit = spec.backoffLimit ?? 0;
  return limit === 0 ? restarts > 0 : restarts >= limit;
}

/** Time left until activeDeadlineSeconds, or null if the Job has no deadline or is suspended. */
export function deadlineInMs({ spec, status }: Job, now: number): number | null {
  if (spec.activeDeadlineSeconds === undefined || spec.suspend === true) return null;
  const started = status?.startTime === undefined ? now : parseTime(status.startTime);
  return started + spec.activeDeadlineSeconds * 1000 - now;
}

function ofIndexes({ spec }: Job, { completions, succeeded, failed }: IndexSurvey): Verdict | null {
  const failures = sizeOf(failed ?? []);
  if (spec.maxFailedIndexes !== undefined && failures > spec.maxFailedIndexes) {
    return failure('MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes');
  }
  if (failures > 0 && failures + sizeOf(succeeded) >= completions) {
    return failure('FailedIndexes', 'Job has failed indexes');
  }
  const met = (spec.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount }) => {
    if (succeeded.length === 0) return false;
    if (succeededIndexes === undefined) return sizeOf(succeeded) >= succeededCount!;
    const wanted = parseIntervals(succeededIndexes, completions);
    if (wanted.length === 0) return false;
    return overlap(wanted, succeeded) >= Math.min(sizeOf(wanted), succeededCount ?? Number.POSITIVE_INFINITY);
  });
  if (met < 0) return null;
  return { succeeded: true, reason: 'SuccessPolicy', message: `Matched rules at index ${met}` };
}

/**
 * Returns the Job's verdict, or null if there is none yet. A verdict that is already recorded in the Job's conditions
 * is final. The checks are in upstream's order (syncJob).
 */
export function verdictOf({ job, pods, failed, indexes }: Survey, now: number): Verdict | null {
  const success = jobCondition(job, 'SuccessCriteriaMet');
  if (success !== undefined) return known(success, true);
  const target = jobCondition(job, 'FailureTarget');
  if (target !== undefined) return known(target, false);
  if (job.spec.podFailurePolicy !== undefined) {
    for (const pod of pods) {
      const why = isFailed(job, pod) ? judgeFailure(job.spec, pod).failsJob : null;
      if (why !== null) return failure('PodFailurePolicy', why);
    }
  }
  if (failed > (job.spec.backoffLimit ?? 6) || restartedTooOften(job, pods)) {
    return failure('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  }
  if ((deadlineInMs(job, now) ?? 1) <= 0) {
    return failure('DeadlineExceeded', 'Job was active longer than specified deadline');
  }
  return indexes === null ? null : ofIndexes(job, indexes);
}

/**
 * Returns success once enough pods have succeeded and none is active. `active` is the number of active pods after this
 * reconcile has created and deleted pods.
 */
export function completion({ job, succeeded }: Survey, active: number): Verdict | null {
  const { completions } = job.spec;
  if (active > 0 || (completions === undefined ? succeeded === 0 : succeeded < completions)) return null;
  return { succeeded: true, reason: 'CompletionsReached', message: 'Reached expected number of succeeded pods' };
}
