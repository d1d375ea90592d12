import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { kubectl } from '../../base/commands.ts';
import { commandLine } from '../../base/facts/settings.ts';
import { fix } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { ageText } from '../../base/text.ts';
import { partnersOf } from '../../databases/roles.ts';
import { type Asked, check } from '../rule.ts';

const DUMPS =
  /perdure\W+backup|pg_dump(all)?|pg_basebackup|wal-g|pgbackrest|barman|mysqldump|mariadb-dump|mariabackup|xtrabackup|mongodump|--rdb|bgsave|snapshot save|etcdutl|restic|kopia|velero|nodetool snapshot|_snapshot/i;
const RESTORES = /pg_restore|restore|\bpsql\b[^|]*<|mongorestore/i;
const SIGNS = /backup|snapshot|velero|wal-?[ge]\b|wal[ge]_|pgbackrest|barman|restic|kopia|litestream/i;

/** CronJobs that copy the data of the set: they name it, or its service, and a program that copies. */
function jobsOf({ world, set }: Pick<Asked, 'world' | 'set'>, what: RegExp): readonly KubeObject[] {
  const { name = '', namespace } = set.metadata;
  const names = [name, set.spec.serviceName || name].map((each) => new RegExp(`(^|[^\\w-])${each}(-\\d+)?([^\\w-]|$)`));
  return (world.observed.beside ?? []).filter((object) => {
    if (object.kind !== 'CronJob' || object.metadata.namespace !== namespace) return false;
    const text = JSON.stringify(object.spec);
    return what.test(text) && names.some((each) => each.test(text));
  });
}

const scriptsOf = (job: KubeObject): readonly string[] => {
  const spec = job.spec.jobTemplate?.spec?.template?.spec;
  const containers: readonly { command?: string[]; args?: string[] }[] = spec?.containers ?? [];
  return containers.map(({ command = [], args = [] }) => [...command, ...args].join(' '));
};

/** Marks for a tool, a sidecar, an archive, or a variable that switches backups on or says where to. That a script knows the word is none. */
function showsBackup({ metadata, spec }: StatefulSet): boolean {
  const marks = [metadata, spec.template.metadata, ...(spec.volumeClaimTemplates ?? []).map((each) => each.metadata)];
  return (
    marks.some((each) => SIGNS.test(Object.keys({ ...each?.labels, ...each?.annotations }).join())) ||
    spec.template.spec.containers.some(
      (container) =>
        SIGNS.test(`${container.name} ${container.image}`) ||
        /archive_command *=/.test(commandLine(container)) ||
        container.env?.some(({ name, value = '' }) => SIGNS.test(name) && /^(true|yes|on)$|:\/\/|\* /i.test(value)),
    )
  );
}

/** A copy of the log alone restores nothing. */
const isWhole = (job: KubeObject): boolean =>
  !scriptsOf(job).every((text) => /perdure\W+backup.* --log(\s|$)/.test(text));

export const noBackup = check({
  id: 'no-backup',
  severity: 'note',
  summary: 'No backup of the database was found',
  rule: {
    text: 'Replicas copy a mistake as quickly as anything else, and snapshots beside the volume go with it. Only a copy elsewhere, from which data was read again, is a backup.',
    source: 'docs/backups.md',
  },
  finds(asked) {
    const { database, set, world } = asked;
    if (database?.storesData !== true || world.observed.beside === undefined) return null;
    const sets = [set, ...partnersOf(set, world)];
    if (sets.some((each) => showsBackup(each) || jobsOf({ set: each, world }, DUMPS).some(isWhole))) return null;
    return `nothing here makes a backup of ${database.name}, as far as can be seen`;
  },
});

export const backupHidesFailure = check({
  id: 'backup-hides-failure',
  severity: 'warning',
  summary: 'A backup job pipes its dump without pipefail',
  rule: {
    text: 'The status of a pipe is that of its last program: a dump that fails leaves an empty file and a job that succeeded.',
    source: 'POSIX sh, pipelines; bash, set -o pipefail',
  },
  finds(asked) {
    const job = jobsOf(asked, DUMPS).find((each) =>
      scriptsOf(each).some((text) => /(dump(all)?|basebackup)\b[^|;&\n]*\|(?!\|)/.test(text) && !/pipefail/.test(text)),
    );
    if (job === undefined) return null;
    return {
      says: `CronJob ${job.metadata.name} pipes its dump on, and succeeds when the dump fails`,
      ways: [
        fix(
          'begin its script with: set -euo pipefail (in bash)',
          kubectl(asked.namespace, 'edit', 'cronjob', job.metadata.name ?? ''),
        ),
      ],
    };
  },
});

/** Programs that send a copy away. */
const SENDS = /\baws\b|s3|gsutil|gcloud|azcopy|rclone|restic|kopia|curl|scp|rsync|mc |wal-g|pgbackrest|barman|velero/i;

export const backupNotKept = check({
  id: 'backup-not-kept',
  severity: 'warning',
  summary: 'A backup job writes to storage that is deleted with its pod',
  rule: {
    text: 'What a job writes into its own container, or an emptyDir, ends with its pod.',
    source: 'CronJob spec.jobTemplate.spec.template.spec.volumes',
  },
  finds(asked) {
    const job = jobsOf(asked, DUMPS).find((each) => {
      const volumes: readonly Record<string, unknown>[] = each.spec.jobTemplate?.spec?.template?.spec?.volumes ?? [];
      const lasting = volumes.some(
        ({ emptyDir, configMap, secret, projected }) => (emptyDir ?? configMap ?? secret ?? projected) === undefined,
      );
      return !lasting && scriptsOf(each).some((text) => DUMPS.test(text)) && !SENDS.test(JSON.stringify(each.spec));
    });
    if (job === undefined) return null;
    return {
      says: `CronJob ${job.metadata.name} writes its copy to a place that ends with its pod`,
      ways: [
        fix(
          'send it to a store elsewhere, or mount a claim',
          kubectl(asked.namespace, 'edit', 'cronjob', job.metadata.name ?? ''),
        ),
      ],
    };
  },
});

export const backupBesideData = check({
  id: 'backup-beside-data',
  severity: 'risk',
  summary: "A backup job writes to the database's own volume",
  rule: {
    text: 'A copy on the volume of the data goes with that volume, and fills it.',
    source: 'CronJob spec.jobTemplate.spec.template.spec.volumes',
  },
  finds(asked) {
    const own = (asked.set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => `${metadata.name}-${asked.name}-`);
    const job = jobsOf(asked, DUMPS).find((each) => {
      const volumes: readonly { persistentVolumeClaim?: { claimName: string } }[] =
        each.spec.jobTemplate?.spec?.template?.spec?.volumes ?? [];
      const claims = volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
      // With another place to write to, it has the volume of a member to read it.
      if (claims.length === 0 || SENDS.test(JSON.stringify(each.spec))) return false;
      return claims.every((claim) => own.some((prefix) => claim.startsWith(prefix)));
    });
    if (job === undefined) return null;
    return {
      says: `CronJob ${job.metadata.name} keeps its copy on the volume of a member`,
      ways: [
        fix(
          'give it a claim or a store of its own',
          kubectl(asked.namespace, 'edit', 'cronjob', job.metadata.name ?? ''),
        ),
      ],
    };
  },
});

export const restoreUntested = check({
  id: 'restore-untested',
  severity: 'note',
  summary: 'Backups are taken, but no job tests a restore',
  rule: {
    text: 'That a copy was written does not say that it can be read. Only a restore does, and how long it takes.',
    source: 'postgresql.org/docs/current/backup.html',
  },
  finds(asked) {
    const [job] = jobsOf(asked, DUMPS);
    if (job === undefined || jobsOf(asked, RESTORES).length > 0) return null;
    return `CronJob ${job.metadata.name} makes backups, and nothing here ever restores one`;
  },
});

const DAY_MS = 24 * 3_600_000;

/** A day more than the longest pause that a schedule of this form can have. */
function lateMs(schedule = ''): number {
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
  summary: 'A backup CronJob is suspended or has not succeeded recently',
  rule: {
    text: 'A backup that no longer succeeds is noticed when it is needed.',
    source: 'CronJob status.lastSuccessfulTime, spec.suspend',
  },
  finds(asked) {
    const { world, namespace } = asked;
    for (const { metadata, spec, status } of jobsOf(asked, DUMPS)) {
      const name = metadata.name ?? '';
      if (spec.suspend === true) {
        const patch = '{"spec":{"suspend":false}}';
        return {
          says: `CronJob ${name}, which makes its backups, is suspended`,
          ways: [fix('let it run', kubectl(namespace, 'patch', 'cronjob', name, '-p', patch))],
        };
      }
      if (world.observed.written === true) continue;
      const last = parseTime(status?.lastSuccessfulTime);
      const since = world.now - (Number.isNaN(last) ? parseTime(metadata.creationTimestamp) : last);
      if (!(since > lateMs(spec.schedule))) continue;
      return {
        says: Number.isNaN(last)
          ? `CronJob ${name}, which makes its backups, has not succeeded once in ${ageText(since)}`
          : `CronJob ${name}, which makes its backups, last succeeded ${ageText(since)} ago`,
        ways: [fix('see what its jobs say', kubectl(namespace, 'get', 'jobs,pods'))],
      };
    }
    return null;
  },
});
