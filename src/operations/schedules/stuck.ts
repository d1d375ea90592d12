// Decides when a run that does no work is replaced. Runs may overlap, so the next one need not wait for proof that the
// pod has ended.

import { durationMs } from '../../base/duration.ts';
import { parseTime } from '../../base/time.ts';
import type { BackupSchedule, ScheduleStatus, Task, TaskStatus } from '../base/backup-schedule.ts';
import { lateAt } from '../base/schedule-lateness.ts';

/** Enough for an autoscaler to add a node. */
const NOT_RUNNING = '5m';
/** A pod is briefly not running when it starts and ends. */
const STARTING_MS = 20_000;
/** In addition to the silence after which its container stops being ready. */
const SILENT_MS = 3 * 60_000;

/**
 * A step such as counting rows is silent, and takes longer as the data grows. The limit therefore depends on the last
 * run, and doubles with each replacement. The first backup and the first test have only `spec.timeout`.
 */
function silenceLimitMs(task: Task, { lastSeconds, silentRuns = 0 }: TaskStatus): number {
  const usualSeconds = lastSeconds ?? (task === 'log' ? 0 : Number.POSITIVE_INFINITY);
  return Math.max(SILENT_MS, 2000 * usualSeconds) * 2 ** silentRuns;
}

export function isDueForReplacement(
  schedule: BackupSchedule,
  { tasks = {} }: ScheduleStatus,
  task: Task,
  now: number,
): boolean {
  const { pendingTimeout = NOT_RUNNING, storeClaim } = schedule.spec;
  const own = tasks[task] ?? {};
  const { holdUp, dueAt } = own.active ?? {};
  if (holdUp === undefined) return false;
  const waitedMs = now - parseTime(holdUp.since);
  if (holdUp.kind === 'Silent') return waitedMs >= silenceLimitMs(task, own);
  if (task === 'log' && waitedMs >= STARTING_MS && now >= lateAt(schedule, task, dueAt)) return true;
  const isAtWork = ({ active }: TaskStatus = {}): boolean =>
    active?.created === true && active.holdUp?.kind !== 'NotRunning';
  const mayAwaitClaim = storeClaim !== undefined && [tasks.backup, tasks.test].some(isAtWork);
  return !mayAwaitClaim && waitedMs >= Math.max(durationMs(NOT_RUNNING), durationMs(pendingTimeout));
}
