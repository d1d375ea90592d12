// Why a BackupSchedule is not protecting its database.
import type { BackupSchedule } from '../base/backup-schedule.ts';
import { type Reason, reason } from '../base/reason.ts';
import { dueTimeOf, latenessOf } from '../base/schedule-lateness.ts';
import { specError } from '../base/schedule-times.ts';
import type { World } from '../base/world.ts';

/** The time that a running operator gets to notice a late schedule. */
const UPDATE_MS = 15_000;
const REFUSALS = ['FailedCreate', 'FailedMount', 'FailedAttachVolume', 'FailedCreatePodSandBox'];

/** If a Job's pod is refused, or cannot mount a volume, only an event has the cause. */
function refusalOf({ metadata, status }: BackupSchedule, world: World): string | undefined {
  const jobs = Object.values(status?.tasks ?? {}).flatMap(({ active, lastJob, error }) => [
    active?.holdUp && active.job,
    error && lastJob,
  ]);
  const isOfJob = (name = ''): boolean => jobs.some((job) => job && name.startsWith(job));
  return world.observed.events.findLast(
    (event) =>
      REFUSALS.includes(event.reason ?? '') &&
      event.metadata.namespace === metadata.namespace &&
      isOfJob(event.involvedObject.name),
  )?.message;
}

/** Notices a status that has expired, which only an operator would record. */
function whyExpired(schedule: BackupSchedule, { now, observed }: World): string | undefined {
  const { metadata, spec, status = {} } = schedule;
  if (observed.written || !metadata.creationTimestamp || specError(spec) !== null) return undefined;
  return now - UPDATE_MS >= dueTimeOf(schedule, status) ? latenessOf(schedule, status, now).message : undefined;
}

export function troubleOfSchedule(found: BackupSchedule, world: World): Reason | undefined {
  const schedule = found.metadata.name ?? '';
  const unmet = (type: string) =>
    found.status?.conditions?.find((each) => each.type === type && each.status === 'False');
  const isLate = (cause: string): Reason =>
    reason('ScheduleLate', { schedule, cause }, (p) => `BackupSchedule ${p.schedule}: ${p.cause}`);
  if (found.spec.suspend) return isLate('it is suspended');
  const [late, failing, unverified] = ['Current', 'Succeeding', 'Verified'].map(unmet);
  const expired = late === undefined ? whyExpired(found, world) : undefined;
  if (expired !== undefined)
    return reason(
      'ScheduleUnattended',
      { schedule, cause: world.quoteInline(expired) },
      (p) =>
        `no operator is updating BackupSchedule ${p.schedule}, so its conditions are stale: ${p.cause}. See: perdure operator status`,
    );
  const overdue = late ?? (unverified?.reason === 'TestLate' ? unverified : undefined);
  if ((overdue ?? failing) === undefined) return undefined;
  const messages = new Set([overdue?.message, failing?.message, refusalOf(found, world)]);
  const cause = [...messages].flatMap((each) => (each ? world.quoteInline(each) : [])).join('; ');
  if (overdue !== undefined) return isLate(cause);
  return reason(
    'ScheduleFailing',
    { schedule, cause },
    (p) => `the latest run of BackupSchedule ${p.schedule} failed: ${p.cause}`,
  );
}
