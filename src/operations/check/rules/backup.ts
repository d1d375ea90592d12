import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type BackupSchedule, schedulesOf, UNPROTECTED_ANNOTATION } from '../../base/backup-schedule.ts';
import type { Caveat } from '../../base/caveat.ts';
import { kubectl } from '../../base/commands.ts';
import { commandLine } from '../../base/facts/settings.ts';
import { fix } from '../../base/finding.ts';
import type { Container } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { partnersOf } from '../../databases/roles.ts';
import { BACKS_UP, RESTORES, UPLOADS } from '../../databases/vocabulary.ts';
import { hasOtherBackup } from '../other-backups.ts';
import { check } from '../rule.ts';
import { troubleOfSchedule } from '../schedule-trouble.ts';
import { neighbors, type Target } from '../target.ts';

/** The CronJobs that name the StatefulSet or its Service and match a pattern. */
function cronJobsOf({ world, set }: Pick<Target, 'world' | 'set'>, pattern: RegExp): readonly KubeObject[] {
  const { name = '', namespace = '' } = set.metadata;
  const names = [name, set.spec.serviceName || name].map(
    (each) => new RegExp(`(^|[^\\w-])${each.replace(/[^\w-]/g, '\\$&')}(-\\d+)?([^\\w-]|$)`),
  );
  return neighbors({ world, namespace }, 'CronJob').filter(({ spec = {} }) => {
    const text = JSON.stringify(spec);
    return pattern.test(text) && names.some((each) => each.test(text));
  });
}

const podSpecOf = (job: KubeObject): Partial<Target['spec']> => job.spec.jobTemplate?.spec?.template?.spec ?? {};
const containersOf = (job: KubeObject): readonly Container[] => podSpecOf(job).containers ?? [];
const scriptsOf = (job: KubeObject): readonly string[] => containersOf(job).map(commandLine);

const editJob = ({ namespace }: Target, job: KubeObject, does: string) =>
  fix(does, kubectl(namespace, 'edit', 'cronjob', job.metadata.name ?? ''));

/**
 * Whether a job takes a full backup. `perdure backup --log` does not count: it archives the database's log, which
 * cannot be restored without a full backup.
 */
const isFullBackup = (job: KubeObject): boolean =>
  !scriptsOf(job).every((text) => /perdure\W+backup.* --log(\s|$)/.test(text));

const isBackedUpOtherwise = (target: Pick<Target, 'world' | 'set'>): boolean =>
  hasOtherBackup(target.set, target.world) || cronJobsOf(target, BACKS_UP).some(isFullBackup);

export const restoredUnprotected = check({
  id: 'restored-unprotected',
  severity: 'warning',
  summary: 'A workload was restored without its BackupSchedule',
  rule: {
    text: 'A restore creates no schedule unless you pass --protect, so nothing that was written since is backed up.',
    source: 'docs/lost-cluster.md',
  },
  find(target) {
    const { set, world, namespace } = target;
    const { name, uid, annotations } = set.metadata;
    const { beside, unseen } = world.observed;
    const hasLostSchedule = uid !== undefined && annotations?.[UNPROTECTED_ANNOTATION] === uid;
    const areSchedulesKnown = beside !== undefined && unseen.backups === undefined;
    if (!hasLostSchedule || !areSchedulesKnown) return null;
    if (schedulesOf(target.set, target.world.observed).length > 0 || isBackedUpOtherwise(target)) return null;
    return {
      says: reason(
        'RestoredUnprotected',
        { name, namespace },
        (p) =>
          `it is unprotected: it was restored without its BackupSchedule, and nothing backs it up. Repeat the restore with --protect, or run "perdure protect sts/${p.name} -n ${p.namespace}" with --store`,
      ),
    };
  },
});

export const noBackup = check({
  id: 'no-backup',
  severity: 'note',
  summary: 'No backup of the database was found',
  rule: {
    text: 'Replicas copy a mistake immediately, and snapshots on the same storage fail with it. A backup is a copy in another place that has been restored at least once.',
    source: 'docs/backups.md',
  },
  overriddenBy: ['operator'],
  find({ database, set, world }) {
    if (!database?.storesData || world.observed.beside === undefined) return null;
    const sets = [set, ...partnersOf(set, world)];
    const hasWorked = ({ status }: BackupSchedule): boolean =>
      world.observed.written || status?.lastBackup !== undefined;
    if (sets.some((each) => schedulesOf(each, world.observed).some(hasWorked))) return null;
    if (sets.some((each) => isBackedUpOtherwise({ set: each, world }))) return null;
    return {
      says: reason(
        'NoBackupFound',
        { database: database.name },
        (p) => `no backup of ${p.database} was found among the objects that were checked`,
      ),
    };
  },
});

export const backupHidesFailure = check({
  id: 'backup-hides-failure',
  severity: 'warning',
  summary: 'A backup job pipes its dump without pipefail',
  rule: {
    text: 'A pipeline has the exit status of its last command. If the dump fails, the job writes an empty file and succeeds.',
    source: 'POSIX sh, pipelines; bash, set -o pipefail',
  },
  find(target) {
    const job = cronJobsOf(target, BACKS_UP).find((each) =>
      scriptsOf(each).some(
        (text) => /(dump(all)?|basebackup)\b[^|;&\n]*\|(?!\|)/.test(text) && !/pipefail|PIPESTATUS/.test(text),
      ),
    );
    if (job === undefined) return null;
    return {
      says: reason(
        'BackupPipeHidesFailure',
        { cronJob: job.metadata.name },
        (p) => `CronJob ${p.cronJob} pipes its dump without pipefail, so it succeeds even if the dump fails`,
      ),
      ways: [editJob(target, job, 'run the script in bash, and start it with: set -euo pipefail')],
    };
  },
});

/**
 * Returns a caveat if the job has another container or calls a script, because either could upload the backup without
 * the manifest showing it.
 */
function uploadCaveat(job: KubeObject): Caveat | undefined {
  const container = containersOf(job).find(
    (each) => !BACKS_UP.test(commandLine(each)) || /\.(sh|py)\b/.test(commandLine(each)),
  );
  return container && { kind: 'Script', name: container.name };
}

export const backupNotKept = check({
  id: 'backup-not-kept',
  severity: 'warning',
  summary: 'A backup job writes to storage that is deleted with its pod',
  rule: {
    text: "What a job writes to its container's file system or to an emptyDir is deleted with its pod.",
    source: 'CronJob spec.jobTemplate.spec.template.spec.volumes',
  },
  find(target) {
    const job = cronJobsOf(target, BACKS_UP).find((each) => {
      const hasPersistentVolume = podSpecOf(each).volumes?.some(
        ({ emptyDir, configMap, secret, projected }) => (emptyDir ?? configMap ?? secret ?? projected) === undefined,
      );
      return (
        !hasPersistentVolume &&
        scriptsOf(each).some((text) => BACKS_UP.test(text)) &&
        !UPLOADS.test(JSON.stringify(each.spec))
      );
    });
    if (job === undefined) return null;
    return {
      says: reason(
        'BackupOnEphemeralStorage',
        { cronJob: job.metadata.name },
        (p) => `CronJob ${p.cronJob} writes its backup to storage that is deleted with its pod`,
      ),
      caveat: uploadCaveat(job),
      ways: [editJob(target, job, 'upload the backup to an object store, or mount a claim')],
    };
  },
});

export const backupBesideData = check({
  id: 'backup-beside-data',
  severity: 'risk',
  summary: "A backup job writes to the database's own volume",
  rule: {
    text: "A backup on the database's volume is lost with that volume, and can fill it.",
    source: 'CronJob spec.jobTemplate.spec.template.spec.volumes',
  },
  find(target) {
    const prefixes = (target.set.spec.volumeClaimTemplates ?? []).map(
      ({ metadata }) => `${metadata.name}-${target.name}-`,
    );
    const job = cronJobsOf(target, BACKS_UP).find((each) => {
      const claims = (podSpecOf(each).volumes ?? []).flatMap(
        ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [],
      );
      // Skip a job that uploads its backup, because it mounts the member's volume only to read the data.
      if (claims.length === 0 || UPLOADS.test(JSON.stringify(each.spec))) return false;
      return claims.every((claim) => prefixes.some((prefix) => claim.startsWith(prefix)));
    });
    if (job === undefined) return null;
    return {
      says: reason(
        'BackupOnDataVolume',
        { cronJob: job.metadata.name },
        (p) => `CronJob ${p.cronJob} stores its backup on a volume of the database itself`,
      ),
      ways: [editJob(target, job, 'give the job its own claim, or upload to an object store')],
    };
  },
});

export const restoreUntested = check({
  id: 'restore-untested',
  severity: 'note',
  summary: 'Backups are taken, but no job tests a restore',
  rule: {
    text: 'Only a restore proves that a backup is usable, and shows how long recovery takes.',
    source: 'postgresql.org/docs/current/backup.html',
  },
  find(target) {
    const [job] = cronJobsOf(target, BACKS_UP);
    const schedules = schedulesOf(target.set, target.world.observed);
    if (cronJobsOf(target, RESTORES).length > 0 || schedules.some(({ spec }) => spec.test !== undefined)) return null;
    if (schedules.length > 0) {
      const schedule = schedules[0]!.metadata.name;
      return {
        says: reason('ScheduleWithoutTest', { schedule }, (p) => `BackupSchedule ${p.schedule} has no spec.test`),
      };
    }
    if (job === undefined) return null;
    return {
      says: reason(
        'RestoreNeverTested',
        { cronJob: job.metadata.name },
        (p) => `CronJob ${p.cronJob} takes backups, but no CronJob tests a restore`,
      ),
    };
  },
});

const DAY_MS = 24 * 3_600_000;

/**
 * How long a backup CronJob may go without a success. The limit is the schedule's period plus one day: 2 days for a
 * daily schedule, 8 for a weekly one, and so on.
 */
function overdueAfterMs(schedule = ''): number {
  const [, , day, month, weekday] = schedule
    .trim()
    .split(/\s+/)
    .map((field) => !/^[*?]$/.test(field));
  if (month || /^@(yearly|annually)/.test(schedule)) return 367 * DAY_MS;
  if (day || schedule === '@monthly') return 32 * DAY_MS;
  return (weekday || schedule === '@weekly' ? 8 : 2) * DAY_MS;
}

export const backupLate = check({
  id: 'backup-late',
  severity: 'warning',
  summary: 'A backup CronJob or BackupSchedule is suspended, fails, or has not succeeded recently',
  rule: {
    text: 'A backup job that has stopped succeeding often goes unnoticed until a restore is needed.',
    source: 'CronJob status.lastSuccessfulTime, spec.suspend',
  },
  find(target) {
    const { world, namespace } = target;
    for (const schedule of schedulesOf(target.set, target.world.observed)) {
      const says = troubleOfSchedule(schedule, world);
      const { name = '' } = schedule.metadata;
      if (says !== undefined)
        return { says, ways: [fix('inspect it', kubectl(namespace, 'describe', 'backupschedule', name))] };
    }
    for (const { metadata, spec, status } of cronJobsOf(target, BACKS_UP)) {
      const cronJob = metadata.name ?? '';
      if (spec.suspend === true)
        return {
          says: reason('BackupSuspended', { cronJob }, (p) => `backup CronJob ${p.cronJob} is suspended`),
          ways: [fix('resume it', kubectl(namespace, 'patch', 'cronjob', cronJob, '-p', '{"spec":{"suspend":false}}'))],
        };
      if (world.observed.written) continue;
      const last = parseTime(status?.lastSuccessfulTime);
      const sinceMs = world.now - (Number.isNaN(last) ? parseTime(metadata.creationTimestamp) : last);
      if (!(sinceMs > overdueAfterMs(spec.schedule))) continue;
      return {
        says: Number.isNaN(last)
          ? reason(
              'BackupNeverSucceeded',
              { cronJob, sinceMs },
              (p) => `backup CronJob ${p.cronJob} has not succeeded since it was created ${ageText(p.sinceMs)} ago`,
            )
          : reason(
              'BackupOverdue',
              { cronJob, sinceMs },
              (p) => `backup CronJob ${p.cronJob} last succeeded ${ageText(p.sinceMs)} ago`,
            ),
        ways: [fix('inspect its Jobs', kubectl(namespace, 'get', 'jobs,pods'))],
      };
    }
    return null;
  },
});
