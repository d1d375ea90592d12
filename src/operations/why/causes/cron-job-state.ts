import { cause } from '../../base/cause.ts';
import { isRecentWarning } from '../../base/facts/pod-history.ts';
import { isJobComplete, jobFailure, jobsOf } from '../../base/facts/workloads.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText } from '../../base/text.ts';
import { describeFix } from '../fixes.ts';
import { suspended } from './job-state.ts';

export const cronJobSuspended = cause({
  id: 'cron-job-suspended',
  kind: 'CronJob',
  applies: (cronJob) => (cronJob.spec.suspend === true ? suspended(subjectOf('CronJob', cronJob), 'warning') : null),
});

/** The CronJob's latest Job is in trouble. */
export const cronJobLatestJob = cause({
  id: 'cron-job-latest-job',
  kind: 'CronJob',
  applies(cronJob, world) {
    const [job] = jobsOf(cronJob, world);
    if (job === undefined || isJobComplete(job)) return null;
    return {
      severity: 'follows',
      onlyIfExplained: true,
      says: reason(
        'LatestJobUnhealthy',
        { job: job.metadata.name },
        (p) => `the latest Job, ${p.job}, has not succeeded`,
      ),
      next: [subjectOf('Job', job)],
    };
  },
});

/** The CronJob controller skipped a run or failed to start one, and has created no Job since then. */
export const cronJobSkipsRuns = cause({
  id: 'cron-job-skips-runs',
  kind: 'CronJob',
  applies(cronJob, world) {
    const { namespace, name, uid } = cronJob.metadata;
    const isRunning = jobsOf(cronJob, world).some((job) => !isJobComplete(job) && jobFailure(job) === undefined);
    const event = world
      .events('CronJob', namespace, name, uid)
      .find(
        (each) =>
          each.reason === 'SuccessfulCreate' ||
          isRecentWarning(each, world) ||
          (isRunning && each.reason === 'JobAlreadyActive'),
      );
    if (event === undefined || event.reason === 'SuccessfulCreate') return null;
    return {
      severity: event.reason === 'FailedCreate' ? 'blocks' : 'warning',
      says: reason(
        'ScheduledRunSkipped',
        { reason: event.reason, ageMs: world.now - event.at, message: world.quoteInline(event.message) },
        (p) => `the controller reported ${p.reason} ${ageText(p.ageMs)} ago and has created no Job since: ${p.message}`,
      ),
      rule: {
        text: 'A CronJob skips a run if the Job cannot be created, if startingDeadlineSeconds has passed, or, with concurrencyPolicy Forbid, while the previous Job is active.',
        source: 'spec.concurrencyPolicy, spec.startingDeadlineSeconds',
      },
      ways: [describeFix(subjectOf('CronJob', cronJob))],
    };
  },
});
