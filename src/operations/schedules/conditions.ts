import { humanDuration, parseTime, rfc3339 } from '../../base/time.ts';
import { type BackupSchedule, durationMs, type ScheduleStatus, TASKS, type Task } from '../base/backup-schedule.ts';
import { type Readiness, readinessConditions } from '../base/readiness.ts';
import { type Dependencies, whyNotCurrent } from './dependencies.ts';
import { timeAfter } from './times.ts';

export interface Verdict {
  readonly type: 'Current' | 'Succeeding' | 'Verified' | 'RtoMet';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
  /** The time at which the condition will turn false, unless a run succeeds first. */
  readonly dueAt?: number;
}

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
function logLateAt(schedule: BackupSchedule, { tasks, handled }: ScheduleStatus): number {
  const [shipped, since] = [tasks?.log?.lastSuccessTime, handled?.logSince];
  return since === undefined ? NEVER : lateAt(schedule, 'log', parseTime(shipped) > parseTime(since) ? shipped : since);
}

function dueTimeOf(schedule: BackupSchedule, status: ScheduleStatus): number {
  const { lastBackup, holdsUntil } = status;
  const start = startOf(schedule, status);
  const { rpo } = schedule.spec.objectives ?? {};
  const byRpo = rpo === undefined ? NEVER : parseTime(holdsUntil ?? start) + durationMs(rpo);
  return Math.min(byRpo, lateAt(schedule, 'backup', lastBackup?.holdsUntil ?? start), logLateAt(schedule, status));
}

function current(schedule: BackupSchedule, status: ScheduleStatus, dependencies: Dependencies, now: number): Verdict {
  const { lastBackup, holdsUntil } = status;
  const dueAt = dueTimeOf(schedule, status);
  const type = 'Current';
  if (lastBackup === undefined)
    return {
      type,
      status: now < dueAt ? 'Unknown' : 'False',
      reason: 'NoBackupYet',
      message: 'no backup has succeeded yet',
      dueAt,
    };
  const onTime = { status: 'True', reason: 'OnTime', message: `the store has data until ${holdsUntil}` } as const;
  if (now < dueAt) return { type, ...(whyNotCurrent(schedule, status, dependencies) ?? onTime), dueAt };
  const { rpo } = schedule.spec.objectives ?? {};
  const no = (reason: string, message: string): Verdict => ({ type, status: 'False', reason, message });
  if (rpo !== undefined && now >= parseTime(holdsUntil) + durationMs(rpo))
    return no('RpoExceeded', `the store has data until ${holdsUntil}, and the RPO is ${rpo}`);
  if (now >= lateAt(schedule, 'backup', lastBackup.holdsUntil))
    return no('BackupLate', `the newest backup is from ${lastBackup.holdsUntil}`);
  return no('LogLate', `the log is not being shipped, and the store has data until ${holdsUntil}`);
}

function succeeding({ spec }: BackupSchedule, { tasks = {} }: ScheduleStatus, refused: readonly string[]): Verdict {
  const type = 'Succeeding';
  if (refused.length > 0) return { type, status: 'False', reason: 'PodNotCreated', message: refused.join('\n') };
  const failing = TASKS.filter((task) => spec[task] !== undefined && tasks[task]?.error !== undefined);
  if (failing.length > 0)
    return {
      type,
      status: 'False',
      reason: 'RunFailed',
      message: failing.map((task) => `${task}: ${tasks[task]?.error}`).join('\n'),
    };
  return tasks.backup?.lastSuccessTime === undefined
    ? { type, status: 'Unknown', reason: 'NoRunYet', message: 'no run has ended yet' }
    : { type, status: 'True', reason: 'RunsSucceeded', message: 'the latest run of each task succeeded' };
}

function verified(schedule: BackupSchedule, status: ScheduleStatus, now: number): Verdict {
  const { tasks, lastTest, verifiedAt } = status;
  const no = (reason: string, message: string): Verdict => ({ type: 'Verified', status: 'False', reason, message });
  if (schedule.spec.test === undefined) return no('NoRestoreTest', 'no restore test is scheduled: set spec.test');
  if (tasks?.test?.error !== undefined) return no('TestFailed', `the latest restore test failed: ${tasks.test.error}`);
  if (lastTest?.verified === false && status.lastBackup?.consistency === 'live')
    return no('LiveCopy', 'the latest restore test passed, but a live copy cannot be verified');
  if (lastTest?.verified === false) return no('ContentsUnknown', 'the latest restore test did not prove the contents');
  const dueAt = lateAt(schedule, 'test', verifiedAt ?? startOf(schedule, status));
  const message =
    verifiedAt === undefined ? 'no restore test has passed yet' : `a restore test last passed at ${verifiedAt}`;
  if (now >= dueAt) return no('TestLate', message);
  if (lastTest?.onlyBaseVerified) {
    const partly = `${message}, but only the base was verified: the log was replayed, and its values were not compared`;
    return { type: 'Verified', status: 'True', reason: 'OnlyBaseVerified', message: partly, dueAt };
  }
  const state =
    verifiedAt === undefined
      ? ({ status: 'Unknown', reason: 'NoTestYet' } as const)
      : ({ status: 'True', reason: 'TestPassed' } as const);
  return { type: 'Verified', ...state, message, dueAt };
}

function rtoMet(rto: string, { lastTest }: ScheduleStatus): Verdict {
  const type = 'RtoMet';
  if (!lastTest?.rtoSeconds)
    return { type, status: 'Unknown', reason: 'NotMeasured', message: 'no restore test has measured it' };
  const message = `the latest restore test took ${humanDuration(lastTest.rtoSeconds * 1000)}, and the RTO is ${rto}`;
  return lastTest.rtoSeconds * 1000 <= durationMs(rto)
    ? { type, status: 'True', reason: 'WithinRto', message }
    : { type, status: 'False', reason: 'RtoExceeded', message };
}

export function verdictsOf(
  schedule: BackupSchedule,
  status: ScheduleStatus,
  dependencies: Dependencies & { readonly refusedRuns?: readonly string[] },
  now: number,
): readonly Verdict[] {
  const { rto } = schedule.spec.objectives ?? {};
  const age = current(schedule, status, dependencies, now);
  const all = [
    schedule.spec.suspend ? { ...age, message: `the schedule is suspended, so no run starts; ${age.message}` } : age,
    succeeding(schedule, status, dependencies.refusedRuns ?? []),
    verified(schedule, status, now),
  ];
  return rto === undefined ? all : [...all, rtoMet(rto, status)];
}

/**
 * Derives a schedule's readiness from its other conditions. It is Ready if it has a current backup and nothing has
 * failed. The first restore test need not have run, because it may be a week away.
 */
function readinessOf(verdicts: readonly Verdict[]): Readiness {
  const as = (state: Readiness['state'], { reason, message }: Verdict): Readiness => ({ state, reason, message });
  const failures = verdicts.filter(
    ({ status, reason }) => status === 'False' && !['NoRestoreTest', 'LiveCopy'].includes(reason),
  );
  // Report a failed run first, because it explains why a backup is late.
  const failure = failures.find(({ type }) => type === 'Succeeding') ?? failures[0];
  if (failure !== undefined) return as('stalled', failure);
  const required = verdicts.filter(({ type }) => type === 'Current' || type === 'Succeeding');
  const pending = required.find(({ status }) => status !== 'True');
  return pending === undefined ? as('ready', required[0]!) : as('reconciling', pending);
}

export function conditionsOf(verdicts: readonly Verdict[], before: ScheduleStatus['conditions'], now: number) {
  const own = verdicts.map(({ type, status, reason, message }) => {
    const same = before?.find((each) => each.type === type && each.status === status);
    return { type, status, reason, message, lastTransitionTime: same?.lastTransitionTime ?? rfc3339(now) };
  });
  return [...own, ...readinessConditions(readinessOf(verdicts), before, now)];
}
