// When the evidence in a BackupSchedule's status expires. `why` and `check` compute this too, because a status that no
// operator updates keeps its conditions.

import { durationMs } from '../../base/duration.ts';
import { parseTime } from '../../base/time.ts';
import type { BackupSchedule, ScheduleStatus, Task } from './backup-schedule.ts';
import { timeAfter } from './schedule-times.ts';

const NEVER = Number.POSITIVE_INFINITY;

/** Returns when the schedule's target or store last changed, or else when the schedule was created. */
const startOf = ({ metadata }: BackupSchedule, { handled }: ScheduleStatus): string | undefined =>
  handled?.scopeChangedAt ?? metadata.creationTimestamp;

/**
 * Returns when a task becomes late: at the second scheduled time after its last success. For example, a nightly backup
 * that last succeeded on Monday night becomes late on Wednesday night.
 */
export function lateAt({ spec }: BackupSchedule, task: Task, since: string | undefined): number {
  const next = timeAfter(spec, task, parseTime(since));
  return (next === null ? null : timeAfter(spec, task, next)) ?? NEVER;
}

/** A backup does not count as a run of the log, because the times between backups still cannot be recovered. */
export function logLateAt(schedule: BackupSchedule, { tasks, handled }: ScheduleStatus): number {
  const [shipped, since] = [tasks?.log?.lastSuccessTime, handled?.logSince];
  return since === undefined ? NEVER : lateAt(schedule, 'log', parseTime(shipped) > parseTime(since) ? shipped : since);
}

/** When the data in the store stops being current, unless a run succeeds first. */
export function dueTimeOf(schedule: BackupSchedule, status: ScheduleStatus): number {
  const { lastBackup, holdsUntil } = status;
  const start = startOf(schedule, status);
  const { rpo } = schedule.spec.objectives ?? {};
  const byRpo = rpo === undefined ? NEVER : parseTime(holdsUntil ?? start) + durationMs(rpo);
  return Math.min(byRpo, lateAt(schedule, 'backup', lastBackup?.holdsUntil ?? start), logLateAt(schedule, status));
}

/** Why the data in the store is not current. Call it only after `dueTimeOf`. */
export function latenessOf(schedule: BackupSchedule, { lastBackup, holdsUntil }: ScheduleStatus, now: number) {
  const { rpo } = schedule.spec.objectives ?? {};
  if (lastBackup === undefined) return { reason: 'NoBackupYet', message: 'no backup has succeeded yet' };
  if (rpo !== undefined && now >= parseTime(holdsUntil) + durationMs(rpo))
    return { reason: 'RpoExceeded', message: `the store has data until ${holdsUntil}, and the RPO is ${rpo}` };
  if (now >= lateAt(schedule, 'backup', lastBackup.holdsUntil))
    return { reason: 'BackupLate', message: `the newest backup is from ${lastBackup.holdsUntil}` };
  return { reason: 'LogLate', message: `the log is not being shipped, and the store has data until ${holdsUntil}` };
}

export const testLateAt = (schedule: BackupSchedule, status: ScheduleStatus): number =>
  lateAt(schedule, 'test', status.verifiedAt ?? startOf(schedule, status));
