import { parseTime, rfc3339 } from '../../base/time.ts';
import type { HoldUp } from '../base/backup-schedule.ts';
import {
  type ActiveRun,
  type BackupSchedule,
  RUN_NOW_ANNOTATION,
  type RunReport,
  type ScheduleStatus,
  TASKS,
  type Task,
  type TaskStatus,
} from '../base/backup-schedule.ts';
import { TO_SERVE } from '../base/facts/operator.ts';
import { delayOf, isSuspended, pacedSpec, specError, timeAfter, timesDue } from '../base/schedule-times.ts';
import { counted } from '../base/text.ts';
import { conditionsOf, LEADS_ELSEWHERE, type Verdict, verdictsOf } from './conditions.ts';
import type { Dependencies } from './dependencies.ts';
import { jobName } from './job.ts';
import { hasScopeChanged, scopeOf } from './scope.ts';
import { isDueForReplacement } from './stuck.ts';

/** What became of the Job of an active run. */
export type JobState =
  | { readonly is: 'missing' }
  | { readonly is: 'running'; readonly holdUp?: HoldUp | undefined; readonly podlessSince?: string | undefined }
  | { readonly is: 'rejected'; readonly error: string }
  /** The Job could not be read or created. */
  | { readonly is: 'unknown'; readonly holdUp: HoldUp }
  | {
      readonly is: 'succeeded' | 'failed';
      readonly startedAt: string;
      readonly endedAt: string;
      readonly report: RunReport;
      /** The Job's name, if a sidecar keeps it running. It must be deleted once its result is stored. */
      readonly heldOpen?: string;
    };

interface ScheduleSnapshot extends Dependencies {
  readonly schedule: BackupSchedule;
  readonly jobs: { readonly [T in Task]?: JobState };
  /** The target revision of a rollout that a DataPolicy is holding back until there is a verified backup. */
  readonly heldRollout?: string | undefined;
  /** The operator may not create Jobs in the schedule's namespace. */
  readonly isUnserved?: boolean;
  /** A promoted standby can ship its log before it has a backup. */
  readonly isPromoted?: boolean;
  /** The database leads in another cluster, and its claims here are placeholders. */
  readonly isHeld?: boolean;
  /** Between 0 and 1. It keeps schedules with the same times from starting in the same second. */
  readonly spread?: number;
  readonly now: number;
}

interface ScheduleEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

interface ScheduleDecision {
  /** The controller stores this status, and then creates the Job of each active run that has no Job yet. */
  readonly status: ScheduleStatus;
  readonly events: readonly ScheduleEvent[];
  /** The Jobs that the controller deletes once the status is stored. */
  readonly abandoned: readonly string[];
  readonly requeueMs: number;
}

const POLL_MS = 3000;
/** Claims are polled, because the operator has the `get` permission on claims but not `watch`. */
const CLAIM_POLL_MS = 60_000;
/** A log that breaks in every run must not keep the database busy with backups. */
const NEW_BASE_MS = 30 * 60_000;
/** The Job controller creates a pod within seconds, unless the API server refuses it. */
const POD_CREATION_MS = 60_000;
const CLOCK_SKEW_MS = 60_000;
/** How long a schedule is red after its database has been held with writes that the new leader lacks. */
const FORK_ALERT_MS = 24 * 3_600_000;
const IDLE_MS = 3_600_000;
/** The order in which due tasks start. The restore test comes first, so that back-to-back backups cannot starve it. */
const START_ORDER: readonly Task[] = ['test', 'backup', 'log'];
const EVENT_NAMES: Readonly<Record<Task, string>> = { backup: 'Backup', log: 'Log', test: 'Test' };

/** A status while it is being worked out. */
class Draft {
  status: ScheduleStatus;
  readonly events: ScheduleEvent[] = [];
  readonly abandoned: string[] = [];

  constructor(status: ScheduleStatus) {
    this.status = status;
  }

  task(task: Task): TaskStatus {
    return this.status.tasks?.[task] ?? {};
  }

  set(change: Partial<ScheduleStatus>): void {
    this.status = { ...this.status, ...change };
  }

  change(task: Task, change: Partial<TaskStatus>): void {
    this.set({ tasks: { ...this.status.tasks, [task]: { ...this.task(task), ...change } } });
  }

  count(task: Task, field: 'succeeded' | 'failed' | 'skipped', more = 1): void {
    this.change(task, { [field]: (this.task(task)[field] ?? 0) + more });
  }
}

/** A test of another major version says nothing about this one, so another is requested. */
function forgetTests(draft: Draft): void {
  const { lastTest: _test, verifiedAt: _verified, ...kept } = draft.status;
  const { active } = draft.task('test');
  draft.status = kept;
  draft.change('test', { requested: 'Run', active: active && { ...active, outdated: true } });
}

function recordSuccess(draft: Draft, task: Task, run: ActiveRun, job: Extract<JobState, { report: RunReport }>): void {
  const { startedAt, endedAt, report } = job;
  const { path, consistency, format, retentionWarning, onlyBaseVerified, rtoSeconds, harm } = report;
  const verified = report.verified === true || onlyBaseVerified === true;
  const lastSeconds = Math.ceil((parseTime(endedAt) - parseTime(startedAt)) / 1000);
  draft.change(task, { lastSuccessTime: endedAt, lastSeconds, silentRuns: undefined, error: undefined, harm });
  draft.count(task, 'succeeded');
  if (harm !== undefined) draft.events.push({ type: 'Warning', reason: 'HarmFound', message: harm });
  else if (task !== 'log')
    draft.events.push({ type: 'Normal', reason: `${EVENT_NAMES[task]}Succeeded`, message: path ?? `Job ${run.job}` });
  if (task === 'test') {
    const lastTest = {
      time: endedAt,
      verified,
      ...(onlyBaseVerified && { onlyBaseVerified }),
      ...(path && { path }),
      ...(rtoSeconds && { rtoSeconds }),
    };
    draft.set({ lastTest, ...(verified && { verifiedAt: endedAt }) });
    return;
  }
  // The report is missing if the Job's pod is gone. For a backup, fall back to the time at which it was due: the backup
  // cannot have started earlier, so it holds at least the writes up to that time.
  const reported = report.holdsUntil ?? (task === 'backup' ? run.dueAt : startedAt);
  // A node whose clock is ahead must not keep the schedule current.
  const holdsUntil = parseTime(reported) > parseTime(endedAt) + CLOCK_SKEW_MS ? startedAt : reported;
  if (!(parseTime(draft.status.holdsUntil) > parseTime(holdsUntil))) draft.set({ holdsUntil });
  draft.set({ handled: { ...draft.status.handled, standbyUntil: report.standbyUntil, replaced: undefined } });
  const earlier = draft.status.lastBackup?.format;
  if (task === 'backup' && earlier !== undefined && (format ?? earlier) !== earlier) forgetTests(draft);
  if (task === 'backup')
    draft.set({
      lastBackup: {
        holdsUntil,
        ...(path && { path }),
        ...(consistency && { consistency }),
        ...((format ?? earlier) && { format: format ?? earlier! }),
        ...(retentionWarning && { retentionWarning }),
      },
    });
  if (retentionWarning) draft.events.push({ type: 'Warning', reason: 'RetentionHeld', message: retentionWarning });
}

/** Continues a request for a tested backup. The log is shipped first, so that the test replays it. */
function requestNext(draft: Draft, task: Task, { is }: JobState, { spec }: BackupSchedule): void {
  if (task === 'backup' && is !== 'succeeded') return;
  if (task === 'backup' && spec.log !== undefined) draft.change('log', { requested: 'RunAndTest' });
  else draft.change('test', { requested: 'Run' });
}

/** Records why a run is doing no work. If that has lasted too long, the run fails, and another takes its place. */
function unlessStuck(draft: Draft, task: Task, { jobs, schedule, now }: ScheduleSnapshot): JobState | undefined {
  const [job, { active, requested, silentRuns = 0 }] = [jobs[task], draft.task(task)];
  if (active === undefined || (job?.is !== 'running' && job?.is !== 'unknown')) return job;
  const { holdUp } = job;
  const since = active.holdUp && active.holdUp.kind === holdUp?.kind ? active.holdUp.since : rfc3339(now);
  draft.change(task, { active: { ...active, holdUp: holdUp && { ...holdUp, since } } });
  // A Job that cannot be read may be working, and an invalid spec has no times.
  const isUnread = job.is === 'unknown' && active.created;
  if (holdUp === undefined || isUnread || specError(schedule.spec) !== null) return job;
  if (!isDueForReplacement(schedule, draft.status, task, now)) return job;
  draft.abandoned.push(active.job);
  draft.change(task, {
    requested: active.thenTest && task === 'backup' ? 'RunAndTest' : (requested ?? 'Run'),
    ...(holdUp.kind === 'Silent' && { silentRuns: silentRuns + 1 }),
  });
  return { is: 'rejected', error: `Job ${active.job} was replaced, because ${holdUp.why}` };
}

/** Records the end of an active run. */
function settle(draft: Draft, task: Task, snapshot: ScheduleSnapshot): void {
  const { schedule, now } = snapshot;
  const job = unlessStuck(draft, task, snapshot);
  const { active } = draft.task(task);
  if (active === undefined || job === undefined || job.is === 'unknown') return;
  if (job.is === 'missing' && !active.created) return;
  const hasEnded = job.is !== 'running';
  draft.change(task, hasEnded ? { active: undefined, lastJob: active.job } : { active: { ...active, created: true } });
  // A run is `outdated` if the schedule's target or store changed while it was active. Discard its result, but still
  // count the run, because the next Job's name contains the run number.
  if (hasEnded && active.outdated) draft.count(task, job.is === 'succeeded' ? 'succeeded' : 'failed');
  else if (job.is === 'succeeded') recordSuccess(draft, task, active, job);
  else if (hasEnded) recordFailure(draft, task, active, job, now);
  if ('report' in job && job.report.windows && !active.outdated) draft.set({ windows: job.report.windows });
  if (hasEnded && active.thenTest && !active.outdated) requestNext(draft, task, job, schedule);
}

function recordFailure(draft: Draft, task: Task, active: ActiveRun, job: JobState, now: number): void {
  const {
    error = `Job ${active.job} ${job.is === 'missing' ? 'was deleted' : 'failed'}`,
    needsBackup = false,
    replaced,
  }: RunReport = 'report' in job ? job.report : job.is === 'rejected' ? job : {};
  draft.change(task, { error });
  draft.count(task, 'failed');
  draft.events.push({ type: 'Warning', reason: `${EVENT_NAMES[task]}Failed`, message: error });
  if (replaced) draft.set({ handled: { ...draft.status.handled, replaced: { ...replaced, seenAt: rfc3339(now) } } });
  // The break may be inside the last known windows.
  const { windows: _, ...withoutWindows } = draft.status;
  if (needsBackup) draft.status = withoutWindows;
  const { handled } = draft.status;
  if (!needsBackup || draft.task('backup').active || now - parseTime(handled?.brokenLogAt) < NEW_BASE_MS) return;
  draft.set({ handled: { ...handled, brokenLogAt: rfc3339(now) } });
  draft.change('backup', { requested: draft.task('backup').requested ?? 'Run' });
}

/** Drops the results of the previous target or store, and requests a backup and a test of the new one. */
function startOver(draft: Draft, now: number): void {
  const {
    lastBackup: _backup,
    holdsUntil: _until,
    lastTest: _test,
    verifiedAt: _verified,
    windows: _,
    ...kept
  } = draft.status;
  draft.status = { ...kept, handled: { ...kept.handled, scopeChangedAt: rfc3339(now) } };
  for (const task of TASKS) {
    const old = kept.tasks?.[task];
    if (old === undefined) continue;
    const active = old.active && { ...old.active, outdated: true };
    draft.change(task, {
      active,
      lastSuccessTime: undefined,
      lastSeconds: undefined,
      error: undefined,
      requested: undefined,
    });
  }
  draft.change('backup', { requested: 'RunAndTest' });
}

function takeRequests(draft: Draft, { schedule, heldRollout: rollout }: ScheduleSnapshot): void {
  const annotation = schedule.metadata.annotations?.[RUN_NOW_ANNOTATION];
  const { handled = {} } = draft.status;
  const isNew =
    (annotation ?? handled.annotation) !== handled.annotation || (rollout ?? handled.rollout) !== handled.rollout;
  if (draft.status.tasks?.backup === undefined) draft.change('backup', { requested: 'Run' });
  if (!isNew) return;
  draft.set({
    handled: { ...handled, ...(annotation !== undefined && { annotation }), ...(rollout !== undefined && { rollout }) },
  });
  draft.change('backup', { requested: 'RunAndTest' });
}

/**
 * Starts a run of the task if one is due or requested, and the task has no active run. If several scheduled times have
 * passed, only the latest gets a run, and the others count as skipped.
 */
function start(draft: Draft, task: Task, { schedule, spread = 0, isPromoted, now }: ScheduleSnapshot): void {
  const { metadata } = schedule;
  const spec = pacedSpec(schedule.spec, draft.status, now);
  const { active, requested, lastScheduleTime, succeeded = 0, failed = 0 } = draft.task(task);
  if (spec[task] === undefined || active !== undefined) return;
  if (lastScheduleTime === undefined) draft.change(task, { lastScheduleTime: rfc3339(now) });
  // Delay a test while a backup Job runs. That Job does not know of the test, so it could prune the backup that the
  // test reads.
  if (task === 'test' && spec.retention !== undefined && draft.task('backup').active !== undefined) return;
  const after = lastScheduleTime === undefined ? now : parseTime(lastScheduleTime);
  const { count, last } = timesDue(spec, task, after, now - delayOf(spec, task, spread));
  if (count > 0) draft.change(task, { lastScheduleTime: rfc3339(last) });
  const hasBase = draft.status.lastBackup !== undefined || (task === 'log' && isPromoted);
  const canRun = !isSuspended(spec, draft.status, task, now) && (task === 'backup' || hasBase);
  if (!canRun || (count === 0 && requested === undefined)) return;
  if (count > 1) {
    draft.count(task, 'skipped', count - 1);
    const message = `skipped ${counted(count - 1, 'run')} before ${rfc3339(last)}, while the operator was down or an earlier run was still going`;
    draft.events.push({ type: 'Warning', reason: `${EVENT_NAMES[task]}Skipped`, message });
  }
  const run = {
    job: jobName(metadata, task, succeeded + failed + 1),
    dueAt: rfc3339(requested === undefined ? last : now),
    ...(requested === 'RunAndTest' && { thenTest: true }),
  };
  draft.change(task, { active: run, requested: undefined });
}

function announce(draft: Draft, verdicts: readonly Verdict[], before: ScheduleStatus['conditions'] = []): void {
  for (const { type, status, reason, message } of verdicts) {
    const old = before.find((each) => each.type === type);
    // Skip failed runs here, because they are reported by a separate event.
    const isSame = old?.status === status && (status !== 'False' || old.reason === reason);
    if (isSame || ['RunFailed', 'TestFailed'].includes(reason)) continue;
    if (status === 'False') draft.events.push({ type: 'Warning', reason, message });
    else if (old?.status === 'False') draft.events.push({ type: 'Normal', reason, message });
  }
}

/** The active runs whose Jobs get no pod. Such a Job fails only at its deadline. */
const refusedRuns = (draft: Draft, { jobs, schedule, now }: ScheduleSnapshot): readonly string[] =>
  TASKS.flatMap((task) => {
    const [job, { active }] = [jobs[task], draft.task(task)];
    const isRefused = job?.is === 'running' && now - parseTime(job.podlessSince) >= POD_CREATION_MS;
    return isRefused && active?.created
      ? `${task}: Job ${active.job} has no pod. See: perdure why job/${active.job} -n ${schedule.metadata.namespace}`
      : [];
  });

/** Why no run can start. */
function obstacleOf({ schedule, isUnserved, isHeld, now }: ScheduleSnapshot): Omit<Verdict, 'type'> | null {
  if (schedule.metadata.deletionTimestamp !== undefined)
    return { status: 'False', reason: 'BeingDeleted', message: 'the schedule is being deleted, so no run starts' };
  if (isUnserved)
    return {
      status: 'False',
      reason: 'NamespaceNotServed',
      message: `the operator does not serve namespace ${schedule.metadata.namespace}, so no backup runs. ${TO_SERVE}`,
    };
  const message = specError(schedule.spec);
  if (message !== null) return { status: 'False', reason: 'InvalidSpec', message };
  if (!isHeld) return null;
  const { holdsUntil, seenAt } = schedule.status?.handled?.replaced ?? {};
  if (now - parseTime(seenAt) < FORK_ALERT_MS)
    return {
      status: 'False',
      reason: 'ReplacedByStandby',
      message: `a standby has replaced the database, which is now held. Its writes from ${holdsUntil} until ${seenAt} are only on its kept volumes. See: perdure volumes kept -n ${schedule.metadata.namespace}`,
    };
  const elsewhere = 'the database is held here, and is backed up in the cluster where it leads';
  return { status: 'Unknown', reason: LEADS_ELSEWHERE, message: elsewhere };
}

export function decideSchedule(snapshot: ScheduleSnapshot): ScheduleDecision {
  const { schedule, now } = snapshot;
  const { spec, metadata, status: before = {} } = schedule;
  const draft = new Draft({ ...before, observedGeneration: metadata.generation ?? 0 });
  if (hasScopeChanged(schedule)) startOver(draft, now);
  draft.set({ handled: { ...draft.status.handled, scope: scopeOf(schedule) } });
  for (const task of TASKS) settle(draft, task, snapshot);
  const { handled, lastBackup } = draft.status;
  draft.set({ handled: { ...handled, logSince: spec.log && lastBackup && (handled?.logSince ?? rfc3339(now)) } });
  const obstacle = obstacleOf(snapshot);
  if (obstacle === null) {
    takeRequests(draft, snapshot);
    for (const task of START_ORDER) start(draft, task, snapshot);
  }
  const verdicts: readonly Verdict[] =
    obstacle === null
      ? verdictsOf(schedule, draft.status, { ...snapshot, refusedRuns: refusedRuns(draft, snapshot) }, now)
      : (['Current', 'Succeeding'] as const).map((type) => ({ type, ...obstacle }));
  announce(draft, verdicts, before.conditions);
  draft.set({ conditions: conditionsOf(verdicts, before.conditions, now) });
  const wakeUps = [
    ...TASKS.map((task) => {
      const { active, lastScheduleTime } = draft.task(task);
      if (active !== undefined) return now + POLL_MS;
      if (obstacle !== null || lastScheduleTime === undefined) return null;
      const paced = pacedSpec(spec, draft.status, now);
      const next = timeAfter(paced, task, parseTime(lastScheduleTime));
      return next === null ? null : next + delayOf(paced, task, snapshot.spread ?? 0);
    }),
    ...verdicts.map(({ dueAt }) => dueAt),
  ];
  const idleMs = spec.storeClaim === undefined && !snapshot.isHeld ? IDLE_MS : CLAIM_POLL_MS;
  const requeueMs = Math.min(idleMs, ...wakeUps.flatMap((at) => (at != null && at > now ? at - now : [])));
  return {
    status: JSON.parse(JSON.stringify(draft.status)),
    events: draft.events,
    abandoned: draft.abandoned,
    requeueMs,
  };
}
