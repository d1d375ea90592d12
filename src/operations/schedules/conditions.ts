import { durationMs } from '../../base/duration.ts';
import { humanDuration, rfc3339 } from '../../base/time.ts';
import { type BackupSchedule, type ScheduleStatus, TASKS, type Task } from '../base/backup-schedule.ts';
import { type Readiness, readinessConditions } from '../base/readiness.ts';
import { dueTimeOf, lateAt, latenessOf, logLateAt, testLateAt } from '../base/schedule-lateness.ts';
import { isSuspended } from '../base/schedule-times.ts';
import { type Dependencies, whyNotCurrent } from './dependencies.ts';

export const LEADS_ELSEWHERE = 'LeadsElsewhere';

export interface Verdict {
  readonly type: 'Current' | 'Succeeding' | 'Verified' | 'RtoMet';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
  /** The time at which the condition stops being true, unless a run succeeds first. */
  readonly dueAt?: number;
}

/** Says what the unfinished runs are doing, which explains why no new evidence arrives. */
function unfinishedRuns({ tasks }: ScheduleStatus, wanted: readonly Task[]): readonly string[] {
  return wanted.flatMap((task) => {
    const { job, dueAt, holdUp, created } = tasks?.[task]?.active ?? {};
    if (holdUp !== undefined) return `Job ${job} has not ended, and ${holdUp.why}`;
    return created ? `Job ${job}, which was due at ${dueAt}, has not ended` : [];
  });
}

function current(schedule: BackupSchedule, status: ScheduleStatus, dependencies: Dependencies, now: number): Verdict {
  const { lastBackup, holdsUntil } = status;
  const dueAt = dueTimeOf(schedule, status);
  const type = 'Current';
  if (!(now < dueAt)) {
    const { reason, message } = latenessOf(schedule, status, now);
    return {
      type,
      status: 'False',
      reason,
      message: [message, ...unfinishedRuns(status, ['backup', 'log'])].join('; '),
    };
  }
  if (lastBackup === undefined)
    return { type, status: 'Unknown', reason: 'NoBackupYet', message: 'no backup has succeeded yet', dueAt };
  const onTime = { status: 'True', reason: 'OnTime', message: `the store has data until ${holdsUntil}` } as const;
  return { type, ...(whyNotCurrent(schedule, status, dependencies) ?? onTime), dueAt };
}

function succeeding(
  schedule: BackupSchedule,
  status: ScheduleStatus,
  refused: readonly string[],
  now: number,
): Verdict {
  const { tasks = {} } = status;
  const type = 'Succeeding';
  if (refused.length > 0) return { type, status: 'False', reason: 'PodNotCreated', message: refused.join('\n') };
  const failing = TASKS.filter((task) => schedule.spec[task] !== undefined && tasks[task]?.error !== undefined);
  if (failing.length > 0)
    return {
      type,
      status: 'False',
      reason: 'RunFailed',
      message: failing.map((task) => `${task}: ${tasks[task]?.error}`).join('\n'),
    };
  const harms = TASKS.flatMap((task) =>
    schedule.spec[task] && tasks[task]?.harm ? `${task}: ${tasks[task].harm}` : [],
  );
  if (harms.length > 0) return { type, status: 'False', reason: 'HarmFound', message: harms.join('\n') };
  const { lastSuccessTime } = tasks.backup ?? {};
  if (lastSuccessTime === undefined)
    return { type, status: 'Unknown', reason: 'NoRunYet', message: 'no run has ended yet' };
  const dueAt = Math.min(lateAt(schedule, 'backup', lastSuccessTime), logLateAt(schedule, status));
  return now < dueAt
    ? { type, status: 'True', reason: 'RunsSucceeded', message: 'the latest run of each task succeeded', dueAt }
    : { type, status: 'Unknown', reason: 'NoRecentRun', message: 'two scheduled times have passed since a run ended' };
}

function verified(schedule: BackupSchedule, status: ScheduleStatus, now: number): Verdict {
  const { tasks, lastTest, verifiedAt } = status;
  const no = (reason: string, message: string): Verdict => ({ type: 'Verified', status: 'False', reason, message });
  if (schedule.spec.test === undefined) return no('NoRestoreTest', 'no restore test is scheduled: set spec.test');
  if (tasks?.test?.error !== undefined) return no('TestFailed', `the latest restore test failed: ${tasks.test.error}`);
  if (lastTest?.verified === false && status.lastBackup?.consistency === 'live')
    return no('LiveCopy', 'the latest restore test passed, but a live copy cannot be verified');
  if (lastTest?.verified === false) return no('ContentsUnknown', 'the latest restore test did not prove the contents');
  const dueAt = testLateAt(schedule, status);
  const message =
    verifiedAt === undefined ? 'no restore test has passed yet' : `a restore test last passed at ${verifiedAt}`;
  if (now >= dueAt) return no('TestLate', [message, ...unfinishedRuns(status, ['test'])].join('; '));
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

function rtoMet(schedule: BackupSchedule, rto: string, { lastTest }: ScheduleStatus, now: number): Verdict {
  const type = 'RtoMet';
  if (!lastTest?.rtoSeconds)
    return { type, status: 'Unknown', reason: 'NotMeasured', message: 'no restore test has measured it' };
  const message = `the latest restore test took ${humanDuration(lastTest.rtoSeconds * 1000)}, and the RTO is ${rto}`;
  if (lastTest.rtoSeconds * 1000 > durationMs(rto)) return { type, status: 'False', reason: 'RtoExceeded', message };
  const dueAt = schedule.spec.test === undefined ? now : lateAt(schedule, 'test', lastTest.time);
  return now < dueAt
    ? { type, status: 'True', reason: 'WithinRto', message, dueAt }
    : {
        type,
        status: 'Unknown',
        reason: 'NotMeasured',
        message: `no restore test has measured it since ${lastTest.time}`,
      };
}

export function verdictsOf(
  schedule: BackupSchedule,
  status: ScheduleStatus,
  dependencies: Dependencies & { readonly refusedRuns?: readonly string[] },
  now: number,
): readonly Verdict[] {
  const { rto } = schedule.spec.objectives ?? {};
  const age = current(schedule, status, dependencies, now);
  const runs = isSuspended(schedule.spec, status, 'log', now)
    ? 'no run starts'
    : 'only the log is shipped, for its standby';
  const all = [
    schedule.spec.suspend ? { ...age, message: `the schedule is suspended, so ${runs}; ${age.message}` } : age,
    succeeding(schedule, status, dependencies.refusedRuns ?? [], now),
    verified(schedule, status, now),
  ];
  return rto === undefined ? all : [...all, rtoMet(schedule, rto, status, now)];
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
  // Nothing is wanted of it, and a GitOps tool must not wait for it.
  if (verdicts[0]?.reason === LEADS_ELSEWHERE) return as('ready', verdicts[0]);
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
