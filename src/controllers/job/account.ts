import { parseTime, rfc3339 } from '../../base/time.ts';
import { isTracked, type JobStatus } from '../framework/jobs.ts';
import type { Condition, Pod } from '../framework/objects.ts';
import { judgeFailure } from './failure-policy.ts';
import { formatIntervals } from './intervals.ts';
import { indexOf, isFailed, type Survey } from './survey.ts';
import type { Verdict } from './verdict.ts';

/** Maximum number of terminated pods recorded in one pass. Keeps the status small and avoids delaying other Jobs. */
const NOTED_AT_ONCE = 500;

/** Pod counts after the creations and deletions of a pass. */
export interface Tally {
  readonly active: number;
  readonly ready: number;
  readonly terminating: number;
}

interface Account {
  /**
   * The status to write before any finalizer is removed. It lists terminated pods in uncountedTerminatedPods, but does
   * not count them yet.
   */
  readonly status: JobStatus;
  /** Pods whose finalizers can be removed once `status` has been written. */
  readonly release: readonly Pod[];
  /** False if the per-pass limit may have left terminated pods unrecorded. */
  readonly whole: boolean;
}

type Text = Pick<Condition, 'type' | 'status' | 'reason' | 'message'>;

/**
 * Returns the conditions with `condition` set. An existing condition of that type keeps its position, and gets a new
 * lastProbeTime and lastTransitionTime if it changed. A False condition can replace an existing condition but is never
 * appended.
 */
function withJobCondition(conditions: readonly Condition[] = [], condition: Text, now: number): readonly Condition[] {
  const at = conditions.findIndex(({ type }) => type === condition.type);
  const before = conditions[at];
  const time = rfc3339(now);
  const next: Condition = { ...condition, lastProbeTime: time, lastTransitionTime: time };
  if (before === undefined) return condition.status === 'False' ? conditions : [...conditions, next];
  const same =
    before.status === condition.status && before.reason === condition.reason && before.message === condition.message;
  return same ? conditions : conditions.with(at, next);
}

/**
 * Omits zero and empty fields from the status, as the API server does. Fields such as `ready` and `terminating` are
 * kept even at zero, because a client may be waiting for that value.
 */
function tidy(status: JobStatus): JobStatus {
  const { conditions = [], active, succeeded, failed, completedIndexes, uncountedTerminatedPods, ...rest } = status;
  const { succeeded: good = [], failed: bad = [] } = uncountedTerminatedPods ?? {};
  return {
    ...rest,
    ...(conditions.length === 0 ? {} : { conditions }),
    ...(active ? { active } : {}),
    ...(succeeded ? { succeeded } : {}),
    ...(failed ? { failed } : {}),
    ...(completedIndexes ? { completedIndexes } : {}),
    uncountedTerminatedPods: {
      ...(good.length === 0 ? {} : { succeeded: good }),
      ...(bad.length === 0 ? {} : { failed: bad }),
    },
  };
}

/**
 * Moves pods from uncountedTerminatedPods to the succeeded and failed counts once their finalizers are gone. `tracked`
 * has the UIDs of pods that still have the finalizer.
 */
export function counted(status: JobStatus, tracked: ReadonlySet<string>): JobStatus {
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const [good, bad] = [succeeded, failed].map((uids) => uids.filter((uid) => tracked.has(uid))) as [string[], string[]];
  return tidy({
    ...status,
    succeeded: (status.succeeded ?? 0) + succeeded.length - good.length,
    failed: (status.failed ?? 0) + failed.length - bad.length,
    uncountedTerminatedPods: { succeeded: good, failed: bad },
  });
}

function isSettled({ job, indexes }: Survey, verdict: Verdict | null, pod: Pod): boolean {
  if (job.metadata.deletionTimestamp !== undefined || verdict !== null || pod.status?.phase === 'Succeeded')
    return true;
  return isFailed(job, pod) && indexes?.replaced.get(indexOf(pod))?.metadata.uid !== pod.metadata.uid;
}

/**
 * Lists newly terminated pods in status.uncountedTerminatedPods, and picks the pods whose finalizers can then be
 * removed. `before` must be the result of `counted`, so that it lists only pods that still have their finalizers.
 */
export function account(
  survey: Survey,
  before: JobStatus,
  verdict: Verdict | null,
  tally: Tally,
  now: number,
): Account {
  const { job, indexes } = survey;
  const noted = before.uncountedTerminatedPods ?? {};
  const succeeded = new Set(noted.succeeded);
  const failed = new Set(noted.failed);
  const release: Pod[] = [];
  let newIndexes = 0;
  const tracked = survey.pods.filter(isTracked);
  if (indexes !== null) tracked.sort((a, b) => indexOf(a) - indexOf(b));
  for (const pod of tracked) {
    if (newIndexes + succeeded.size + failed.size >= NOTED_AT_ONCE) break;
    if (!isSettled(survey, verdict, pod)) continue;
    release.push(pod);
    const { uid = '' } = pod.metadata;
    const index = indexOf(pod);
    const valid = indexes === null || (index >= 0 && index < indexes.completions);
    if (pod.status?.phase === 'Succeeded' && !failed.has(uid)) {
      // A succeeded pod of an Indexed Job is not added to uncountedTerminatedPods, because completedIndexes already
      // prevents double counting.
      if (indexes === null) succeeded.add(uid);
      else newIndexes++;
    } else if (isFailed(job, pod) || verdict?.succeeded === false) {
      if (valid && judgeFailure(job.spec, pod).counts) failed.add(uid);
    }
  }
  const conditions =
    verdict === null
      ? before.conditions
      : withJobCondition(
          before.conditions,
          {
            type: verdict.succeeded ? 'SuccessCriteriaMet' : 'FailureTarget',
            status: 'True',
            reason: verdict.reason,
            message: verdict.message,
          },
          now,
        );
  const status = tidy({
    ...before,
    ...tally,
    ...(conditions === undefined ? {} : { conditions }),
    ...(indexes === null ? {} : { succeeded: survey.succeeded, completedIndexes: formatIntervals(indexes.succeeded) }),
    ...(indexes === null || indexes.failed === null ? {} : { failedIndexes: formatIntervals(indexes.failed) }),
    uncountedTerminatedPods: { succeeded: [...succeeded], failed: [...failed] },
  });
  return { status, release, whole: newIndexes + succeeded.size + failed.size < NOTED_AT_ONCE };
}

/**
 * Returns the status with the Complete or Failed condition added. Returns null if it is too early for that, because a
 * pod is still uncounted or terminating.
 */
export function ended(status: JobStatus, { succeeded, reason, message }: Verdict, now: number): JobStatus | null {
  const { succeeded: good = [], failed: bad = [] } = status.uncountedTerminatedPods ?? {};
  if (good.length + bad.length > 0 || (status.terminating ?? 0) > 0) return null;
  const last: Text = { type: succeeded ? 'Complete' : 'Failed', status: 'True', reason, message };
  // Validation rejects a completionTime that precedes startTime. startTime may have come from a clock that was ahead,
  // so use the later of startTime and `now`.
  const time = rfc3339(status.startTime === undefined ? now : Math.max(now, parseTime(status.startTime)));
  return {
    ...status,
    startTime: status.startTime ?? time,
    ...(succeeded ? { completionTime: time } : {}),
    conditions: withJobCondition(status.conditions, last, now),
  };
}

/** Updates the Suspended condition and startTime after a Job is suspended or resumed. */
export function withSuspension(status: JobStatus, suspended: boolean, now: number): JobStatus {
  const condition: Text = suspended
    ? { type: 'Suspended', status: 'True', reason: 'JobSuspended', message: 'Job suspended' }
    : { type: 'Suspended', status: 'False', reason: 'JobResumed', message: 'Job resumed' };
  const conditions = withJobCondition(status.conditions, condition, now);
  if (conditions === status.conditions || conditions.length === 0) return status;
  const { startTime: _, ...rest } = status;
  return suspended ? { ...rest, conditions } : { ...rest, conditions, startTime: rfc3339(now) };
}
