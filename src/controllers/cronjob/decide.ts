import { parseSchedule, type Schedule, timeZoneError } from '../../api/batch/schedule.ts';
import { parseTime, rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { endOfJob, type Job, jobCondition } from '../framework/jobs.ts';
import { nextStartInMs, startsOf } from './starts.ts';
import type { CronJob, CronJobStatus, JobReference } from './types.ts';

/** Annotation with a Job's scheduled time, in the CronJob's time zone. */
export const SCHEDULED = 'batch.kubernetes.io/cronjob-scheduled-timestamp';

/** An event to record on the CronJob. */
interface CronJobEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

export interface Decision {
  /** Finished Jobs beyond the history limits. */
  readonly expired: readonly Job[];
  /** Active Jobs to delete before the next one starts (concurrencyPolicy Replace). */
  readonly replace: readonly JobReference[];
  /** Scheduled time of the Job to create now, or null if none is due. */
  readonly start: number | null;
  readonly status: CronJobStatus;
  readonly remarks: readonly CronJobEvent[];
  readonly requeueAfterMs: number | null;
}

export const referenceTo = ({ metadata }: Job): JobReference => ({
  kind: 'Job',
  namespace: metadata.namespace ?? '',
  name: metadata.name ?? '',
  uid: metadata.uid ?? '',
  apiVersion: 'batch/v1',
  resourceVersion: metadata.resourceVersion ?? '',
});

const normal = (reason: string, message: string): CronJobEvent => ({ type: 'Normal', reason, message });
const warning = (reason: string, message: string): CronJobEvent => ({ type: 'Warning', reason, message });

/**
 * Returns the Job name for a scheduled time. The same time always gives the same name, so a second attempt to start
 * that run cannot create a second Job.
 */
export const jobName = (cron: KubeObject, at: number): string => `${cron.metadata.name}-${Math.floor(at / 60_000)}`;

function beyond(jobs: readonly Job[], limit: number | undefined): readonly Job[] {
  if (limit === undefined || jobs.length <= limit) return [];
  const startOf = ({ status }: Job): number =>
    status?.startTime === undefined ? Number.POSITIVE_INFINITY : parseTime(status.startTime);
  const inOrder = [...jobs].sort((a, b) => {
    const [x, y] = [startOf(a), startOf(b)];
    return x === y ? ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1) : x - y;
  });
  return inOrder.slice(0, jobs.length - limit);
}

function expiredOf({ spec }: CronJob, jobs: readonly Job[]): readonly Job[] {
  const ended = (type: string) => jobs.filter((job) => endOfJob(job)?.type === type);
  return [
    ...beyond(ended('Complete'), spec.successfulJobsHistoryLimit),
    ...beyond(ended('Failed'), spec.failedJobsHistoryLimit),
  ];
}

/** A Job's scheduled time. NaN if it has none, for example because it was created manually. */
const dueTime = ({ metadata }: Job): number => Date.parse(metadata.annotations?.[SCHEDULED] ?? '');

/** Updates the status from the Jobs' current state, and adds Jobs that an earlier pass created but failed to record. */
function reviewed(cron: CronJob, jobs: readonly Job[], remarks: CronJobEvent[]): CronJobStatus {
  const { active = [], ...rest } = cron.status ?? {};
  const forgotten: Job[] = [];
  const byUid = new Map(jobs.map((job) => [job.metadata.uid, job]));
  const listed = new Set(active.map(({ uid }) => uid));
  for (const job of jobs) {
    if (endOfJob(job) !== undefined || listed.has(job.metadata.uid)) continue;
    if (!Number.isNaN(dueTime(job))) forgotten.push(job);
    else
      remarks.push(
        warning('UnexpectedJob', `Saw a job that the controller did not create or forgot: ${job.metadata.name}`),
      );
  }
  const left = active.filter(({ uid, name }) => {
    const job = byUid.get(uid);
    const end = job === undefined ? undefined : endOfJob(job);
    if (job === undefined) remarks.push(normal('MissingJob', `Active job went missing: ${name}`));
    else if (end !== undefined)
      remarks.push(normal('SawCompletedJob', `Saw completed job: ${name}, condition: ${end.type}`));
    return job !== undefined && end === undefined;
  });
  const successes = jobs.filter((job) => jobCondition(job, 'Complete')).map(({ status }) => status?.completionTime);
  const lastSuccessfulTime = [rest.lastSuccessfulTime, ...successes]
    .filter((time) => time !== undefined)
    .reduce<string | undefined>((a, b) => (a === undefined || parseTime(b) > parseTime(a) ? b : a), undefined);
  const known = [...left, ...forgotten.map(referenceTo)];
  const lastDue = jobs.map(dueTime).reduce((a, b) => (b > a ? b : a), parseTime(rest.lastScheduleTime) || 0);
  return {
    ...(known.length === 0 ? {} : { active: known }),
    ...rest,
    ...(lastDue === 0 ? {} : { lastScheduleTime: rfc3339(lastDue) }),
    ...(lastSuccessfulTime === undefined ? {} : { lastSuccessfulTime }),
  };
}

/**
 * Parses the schedule. Returns null if the CronJob is suspended. An invalid schedule or time zone also gives null, and
 * adds an event to `remarks`.
 */
function scheduleOf({ spec }: CronJob, remarks: CronJobEvent[]): Schedule | null {
  const { schedule, timeZone } = spec;
  const wrongZone = timeZone === undefined ? null : timeZoneError(timeZone);
  if (wrongZone !== null) {
    remarks.push(warning('UnknownTimeZone', `invalid timeZone: ${JSON.stringify(timeZone)}: ${wrongZone}`));
    return null;
  }
  if (spec.suspend === true) return null;
  if (schedule.includes('TZ')) {
    const more = 'see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details';
    const text = `CRON_TZ or TZ used in schedule ${JSON.stringify(schedule)} is not officially supported, ${more}`;
    remarks.push(warning('UnsupportedSchedule', text));
  }
  try {
    return parseSchedule(schedule);
  } catch (error) {
    const text = `unparseable schedule: ${JSON.stringify(schedule)} : ${(error as Error).message}`;
    remarks.push(warning('UnparseableSchedule', text));
    return null;
  }
}

/** Returns the scheduled time of the Job to create now, or null. The checks are in upstream's order (syncCronJob). */
function startOf(cron: CronJob, schedule: Schedule, status: CronJobStatus, now: number, remarks: CronJobEvent[]) {
  const { startingDeadlineSeconds: deadline, concurrencyPolicy } = cron.spec;
  const { latest, missed } = startsOf(cron, schedule, now, true);
  if (latest === null) return null;
  if (missed === 'many') {
    const text = 'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew';
    remarks.push(warning('TooManyMissedTimes', text));
  }
  if (deadline !== undefined && latest + deadline * 1000 < now) {
    const time = new Date(latest).toUTCString().replace('GMT', '+0000');
    remarks.push(warning('MissSchedule', `Missed scheduled time to start a job: ${time}`));
    return null;
  }
  const { active = [], lastScheduleTime } = status;
  if (active.some(({ name }) => name === jobName(cron, latest))) return null;
  if (lastScheduleTime !== undefined && parseTime(lastScheduleTime) === latest) return null;
  if (concurrencyPolicy === 'Forbid' && active.length > 0) {
    const text = 'Not starting job because prior execution is running and concurrency policy is Forbid';
    remarks.push(normal('JobAlreadyActive', text));
    return null;
  }
  return latest;
}

/** Decides what to do for a CronJob. `jobs` are all the Jobs that it controls. */
export function decide(cron: CronJob, jobs: readonly Job[], now: number): Decision {
  const remarks: CronJobEvent[] = [];
  const expired = expiredOf(cron, jobs);
  const status = reviewed(cron, jobs, remarks);
  const nothing = { expired, replace: [], start: null, status, remarks, requeueAfterMs: null };
  if (cron.metadata.deletionTimestamp !== undefined) return nothing;
  const schedule = scheduleOf(cron, remarks);
  if (schedule === null) return nothing;
  try {
    const start = startOf(cron, schedule, status, now, remarks);
    const replace = start !== null && cron.spec.concurrencyPolicy === 'Replace' ? (status.active ?? []) : [];
    return { ...nothing, replace, start, requeueAfterMs: nextStartInMs(cron, schedule, now) };
  } catch (error) {
    const text = `invalid schedule: ${cron.spec.schedule} : ${(error as Error).message}`;
    remarks.push(warning('InvalidSchedule', text));
    return nothing;
  }
}
