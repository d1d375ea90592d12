import { parseSchedule, scheduleError, timeZoneError } from '../../api/batch/schedule.ts';
import { nextTime } from '../../api/batch/schedule-times.ts';
import { parseTime } from '../../base/time.ts';
import { type ScheduleSpec, type ScheduleStatus, TASKS, type Task } from './backup-schedule.ts';

/** `timesDue` stops counting missed runs at this number. */
const MOST_COUNTED = 10_000;

/** Validates the parts of the spec that the CRD's schema cannot check. Returns null if they are valid. */
export function specError(spec: ScheduleSpec): string | null {
  const zone = spec.timeZone === undefined ? null : timeZoneError(spec.timeZone);
  if (zone !== null) return `timeZone: ${zone}`;
  for (const task of TASKS) {
    const schedule = spec[task]?.schedule;
    const error =
      schedule === undefined
        ? null
        : (scheduleError(schedule) ?? (timeAfter(spec, task, 0) === null ? 'it is never due' : null));
    if (error !== null) return `${task}.schedule: ${error}`;
  }
  if (spec.backup.volumes === 'only' && (spec.log || spec.backup.physical))
    return "backup.volumes: log and backup.physical need the database's own backup";
  const isApplication = (spec.target?.helmRelease ?? spec.target?.selector) !== undefined;
  return isApplication && spec.log ? 'log: an application has no log. Give its database a separate schedule' : null;
}

/** Returns the task's first scheduled time after `after`, or null if the task has no schedule. */
export function timeAfter(spec: ScheduleSpec, task: Task, after: number): number | null {
  const schedule = spec[task]?.schedule;
  return schedule === undefined ? null : nextTime(parseSchedule(schedule), after, spec.timeZone);
}

/** Counts a task's scheduled times in the interval (`after`, `now`], and returns the latest of them too. */
export function timesDue(spec: ScheduleSpec, task: Task, after: number, now: number): { count: number; last: number } {
  let [count, last] = [0, after];
  for (let next = timeAfter(spec, task, last); next !== null && next <= now; next = timeAfter(spec, task, last)) {
    if (++count === MOST_COUNTED) return { count, last: now - (now % 1000) };
    last = next;
  }
  return { count, last };
}

const EVERY_MINUTE = '* * * * *';

/** The spec with the times that apply now. While a standby follows, the log is shipped at least every minute. */
export function pacedSpec(spec: ScheduleSpec, { handled }: ScheduleStatus, now: number): ScheduleSpec {
  if (spec.log === undefined || !(parseTime(handled?.standbyUntil) > now)) return spec;
  const first = timeAfter(spec, 'log', 0) ?? 0;
  const isFrequent =
    spec.log.schedule.startsWith('@every') && (timeAfter(spec, 'log', first) ?? first) - first < 60_000;
  return isFrequent ? spec : { ...spec, log: { schedule: EVERY_MINUTE } };
}

/** A source that ships no log would be taken for lost, and would never learn that its standby has replaced it. */
export const isSuspended = (spec: ScheduleSpec, { handled }: ScheduleStatus, task: Task, now: number): boolean =>
  spec.suspend === true && !(task === 'log' && parseTime(handled?.standbyUntil) > now);

const MOST_DELAY_MS = 30_000;

/** How long after its scheduled times a task starts. `spread` is between 0 and 1, and is fixed for each schedule. */
export function delayOf(spec: ScheduleSpec, task: Task, spread: number): number {
  const first = timeAfter(spec, task, 0) ?? 0;
  const periodMs = (timeAfter(spec, task, first) ?? first) - first;
  return Math.floor(spread * Math.min(MOST_DELAY_MS, periodMs / 6));
}
