import type { Schedule } from '../../api/batch/schedule.ts';
import { nextTime } from '../../api/batch/schedule-times.ts';
import { parseTime } from '../../base/time.ts';
import type { CronJob } from './types.ts';

/** The controller records a warning event if a CronJob misses more than this many starts. */
const MANY = 100;
/** Requeue slightly after the scheduled time, so that small clock skew does not cause a miss. */
const LATER_MS = 100;

export interface Starts {
  /** The controller does not start runs that were scheduled before this time. */
  readonly earliest: number;
  /** The most recent scheduled time that has passed, or null if there is none. */
  readonly latest: number | null;
  readonly missed: 'none' | 'few' | 'many';
}

class ScheduleWithoutTimes extends Error {}

/**
 * Finds the most recent scheduled time (upstream: pkg/controller/cronjob/utils.go, mostRecentScheduleTime). The number
 * of missed starts is only estimated, because counting them could mean stepping through decades of scheduled times.
 */
export function startsOf(cron: CronJob, schedule: Schedule, now: number, withDeadline: boolean): Starts {
  const { startingDeadlineSeconds: deadline } = cron.spec;
  const since = parseTime(cron.status?.lastScheduleTime ?? cron.metadata.creationTimestamp);
  const earliest = withDeadline && deadline !== undefined ? Math.max(since, now - deadline * 1000) : since;
  const next = (after: number): number | null => nextTime(schedule, after, cron.spec.timeZone);
  const first = next(earliest);
  const second = first === null ? null : next(first);
  if (first === null || second === null) {
    throw new ScheduleWithoutTimes('time difference between two schedules is less than 1 second');
  }
  if (now < first) return { earliest, latest: null, missed: 'none' };
  if (now < second) return { earliest, latest: first, missed: 'none' };
  const interval = second - first;
  const count = Math.floor((now - first) / interval) + 1;
  let latest: number | null = null;
  // Begin the search one interval before the estimated latest start, because the gaps between scheduled times are not
  // all equal.
  for (let at = next(first + (count - 2) * interval); at !== null && at <= now; at = next(at)) latest = at;
  return { earliest, latest, missed: count > MANY ? 'many' : 'few' };
}

/** Milliseconds until the next scheduled time, or null if there is none. */
export function nextStartInMs(cron: CronJob, schedule: Schedule, now: number): number | null {
  const { earliest, latest, missed } = startsOf(cron, schedule, now, false);
  const next = nextTime(schedule, latest ?? (missed === 'none' ? earliest : now), cron.spec.timeZone);
  return next === null ? null : next + LATER_MS - now;
}
