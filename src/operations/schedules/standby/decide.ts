// Decides a Standby's status, and when its next Job runs.

import { durationMs } from '../../../base/duration.ts';
import { parseTime, rfc3339 } from '../../../base/time.ts';
import type { StandbyRecord } from '../../backup/standby/record.ts';
import { TO_SERVE } from '../../base/facts/operator.ts';
import { type Readiness, readinessConditions } from '../../base/readiness.ts';
import { RETURNING, STOPPING, type Standby, type StandbyStatus } from '../../base/standby.ts';
import type { JobState } from '../decide.ts';
import { jobName } from '../job.ts';

interface StandbySnapshot {
  readonly standby: Standby;
  /** That of the run in the status, unless it is recorded as ended. */
  readonly job: JobState | undefined;
  readonly record: StandbyRecord | undefined;
  /** The operator may not create Jobs in the namespace. */
  readonly isUnserved: boolean;
  /** The StatefulSet here has placeholders for claims. */
  readonly isHeld: boolean;
  readonly now: number;
}

const PERIOD_MS = 60_000;
/** The Job only confirms that the database here is the leader. */
const LEADER_PERIOD_MS = 10 * 60_000;
/** The database is down until a Job has found that the cut-over is dead. */
const LEAVING_PERIOD_MS = 10_000;
/** A run that fails late, as while it loads a backup, must not keep the store and the node busy. */
const BACKOFF_FACTOR = 3;
const LONGEST_BACKOFF_MS = 3_600_000;
const HELD_UP_MS = 10 * 60_000;
const POLL_MS = 3000;
const IDLE_MS = 15_000;
const CLOCK_SKEW_MS = 60_000;
const DEFAULT_MAX_DATA_AGE = '5m';

type Verdict = Readiness & { readonly status: 'True' | 'False' | 'Unknown' };

/** Records the end of the run. Its Job is deleted if it has no pod for too long. */
function settled({ standby, job, now }: StandbySnapshot): StandbyStatus {
  const { status = {} } = standby;
  const { run } = status;
  if (run === undefined || job === undefined) return status;
  const ended = { ...status, run: { ...run, endedAt: rfc3339(now), heldUpSince: undefined } };
  if (job.is === 'succeeded') return { ...ended, role: job.report.leads ? 'Leader' : 'Standby', error: undefined };
  if (job.is === 'failed') return { ...ended, error: job.report.error ?? `Job ${run.job} failed` };
  if (job.is === 'rejected') return { ...ended, error: job.error };
  const holdUp = 'holdUp' in job && job.holdUp?.kind === 'NotRunning' ? job.holdUp : undefined;
  const heldUpSince = holdUp && (run.heldUpSince ?? rfc3339(now));
  if (now - parseTime(heldUpSince) >= HELD_UP_MS)
    return { ...ended, error: `Job ${run.job} was replaced, because ${holdUp!.why}` };
  return { ...status, run: { ...run, heldUpSince } };
}

/** The record is more recent than the last Job, if a command has changed the role since. */
function roleOf({ role }: StandbyStatus, { record, isHeld }: StandbySnapshot): StandbyStatus['role'] {
  if (isHeld) return 'Standby';
  if (record === undefined) return role;
  if (record.phase === 'leading') return 'Leader';
  return record.phase === 'following' && record.copy === undefined ? role : 'Standby';
}

function verdictOf({ standby, record, isUnserved, now }: StandbySnapshot, status: StandbyStatus): Verdict {
  const { role, error, holdsUntil } = status;
  const { maxDataAge = DEFAULT_MAX_DATA_AGE, suspend } = standby.spec;
  const no = (state: Readiness['state'], reason: string, message: string): Verdict => ({
    status: 'False',
    state,
    reason,
    message,
  });
  if (isUnserved) return no('stalled', 'NamespaceNotServed', `the operator does not serve this namespace. ${TO_SERVE}`);
  if (record?.phase === 'returning')
    return no('reconciling', RETURNING, 'a cut-over was abandoned, and the database starts here again');
  if (record?.phase === 'stopping')
    return no(
      'reconciling',
      STOPPING,
      'another cluster has taken over during a cut-over, and the database is stopped here',
    );
  if (record?.phase === 'leaving')
    return no('reconciling', 'CuttingOver', 'the database is being cut over to another cluster');
  if (record?.phase === 'promoting')
    return no('reconciling', 'Promoting', 'it is being promoted. If that command has ended, run it again');
  if (error !== undefined) return no('stalled', 'RunFailed', error);
  if (role === 'Leader')
    return {
      status: 'Unknown',
      state: 'ready',
      reason: 'Leads',
      message: 'the database is in service in this cluster',
    };
  if (record?.obstacle !== undefined) {
    const { reason, message } = record.obstacle;
    return no(status.run?.endedAt ? 'stalled' : 'reconciling', reason, message);
  }
  if (holdsUntil === undefined)
    return { status: 'Unknown', state: 'reconciling', reason: 'NoData', message: 'it has no data yet' };
  const ageMs = now - parseTime(holdsUntil);
  if (ageMs < -CLOCK_SKEW_MS)
    return no('stalled', 'ClocksDisagree', `its data is dated ${holdsUntil}, so its age is unknown`);
  const cause = suspend ? 'it is suspended' : 'check that its source ships the log';
  if (ageMs > durationMs(maxDataAge))
    return no(
      'stalled',
      'DataTooOld',
      `it lacks the writes after ${holdsUntil}, more than ${maxDataAge} ago; ${cause}`,
    );
  return { status: 'True', state: 'ready', reason: 'Following', message: `its data is less than ${maxDataAge} old` };
}

function nextRunAt(
  { standby, record }: StandbySnapshot,
  { run, role, error, observedGeneration }: StandbyStatus,
): number {
  if (run === undefined || observedGeneration !== standby.metadata.generation) return 0;
  const began = parseTime(run.startedAt);
  if (record?.phase === 'leaving') return began + LEAVING_PERIOD_MS;
  if (error === undefined) return began + (role === 'Leader' ? LEADER_PERIOD_MS : PERIOD_MS);
  const tookMs = parseTime(run.endedAt) - began;
  return began + tookMs + Math.min(LONGEST_BACKOFF_MS, Math.max(PERIOD_MS - tookMs, BACKOFF_FACTOR * tookMs));
}

export function decideStandby(snapshot: StandbySnapshot): {
  readonly status: StandbyStatus;
  readonly requeueMs: number;
} {
  const { standby, record, isUnserved, now } = snapshot;
  const { metadata, spec, status: before = {} } = standby;
  const ended = settled(snapshot);
  const role = roleOf(ended, snapshot);
  const hasNoData = role === 'Leader' || record?.obstacle?.reason === 'Seeding';
  const holdsUntil = hasNoData ? undefined : record?.copy?.position.holdsUntil;
  const observed = { ...ended, ...(role && { role }), holdsUntil };
  const { status: current, ...readiness } = verdictOf(snapshot, observed);
  const isRunning = observed.run !== undefined && observed.run.endedAt === undefined;
  const dueAt = nextRunAt(snapshot, observed);
  const starts = !isRunning && !spec.suspend && !isUnserved && !metadata.deletionTimestamp && dueAt <= now;
  const number = (observed.run?.number ?? 0) + 1;
  const run = starts ? { number, job: jobName(metadata, 'follow', number), startedAt: rfc3339(now) } : observed.run;
  const same = before.conditions?.find(({ type, status }) => type === 'Current' && status === current);
  const { reason, message } = readiness;
  const conditions = [
    { type: 'Current', status: current, reason, message, lastTransitionTime: same?.lastTransitionTime ?? rfc3339(now) },
    ...readinessConditions(readiness, before.conditions, now),
  ];
  // An edit during a run is not observed yet, so that another run follows at once.
  const observedGeneration = isRunning ? observed.observedGeneration : metadata.generation;
  return {
    status: JSON.parse(JSON.stringify({ ...observed, observedGeneration, run, conditions })),
    requeueMs: starts ? 1 : isRunning ? POLL_MS : Math.min(IDLE_MS, dueAt > now ? dueAt - now : IDLE_MS),
  };
}
