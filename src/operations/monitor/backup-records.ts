import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type BackupSchedule, covers } from '../base/backup-schedule.ts';
import type { StatefulSet } from '../base/observed.ts';
import { verifiedAtOf } from '../base/verified.ts';
import { isRecordOf } from '../policy/backup-gate.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { BackupRecord, BackupSummary, RestoreRecord } from './types.ts';

const timeOf = (text: string | undefined): number | undefined => parseTime(text) || undefined;
const latest = (times: readonly (number | undefined)[]): number | undefined =>
  Math.max(0, ...times.map((time) => time ?? 0)) || undefined;

/** A schedule's Job records the path at which it has mounted its claim. Other clients need the claim's address. */
function addressOf(path: string, schedules: readonly BackupSchedule[]): string {
  const owner = schedules.find(({ spec }) => spec.storeClaim && path.startsWith(`${spec.store.replace(/\/+$/, '')}/`));
  return owner === undefined
    ? path
    : path.replace(/^\/backups/, () => `pvc:${owner.spec.storeClaim}@${owner.metadata.namespace}`);
}

/** The backups of this StatefulSet, newest first. Backups of an earlier StatefulSet with the same name are excluded. */
export function backupsOf(set: StatefulSet, cache: ClusterCache): readonly BackupRecord[] {
  return cache
    .ofSet('backups', set)
    .filter((record) => isRecordOf(record, set) && timeOf(record.status.holdsUntil) !== undefined)
    .map(({ metadata, spec, status }): BackupRecord => {
      const verifiedMs = timeOf(verifiedAtOf(status));
      return {
        name: metadata.name ?? '',
        path: addressOf(spec.path ?? '', schedulesOf(set, cache)),
        holdsUntilMs: parseTime(status.holdsUntil),
        logUntilMs: timeOf(status.logUntil),
        state: status.testFailedAt ? 'failed' : verifiedMs === undefined ? 'untested' : 'verified',
        testedMs: timeOf(status.testFailedAt) ?? verifiedMs,
        bytes: status.bytes,
        consistency: status.consistency,
      };
    })
    .sort((a, b) => b.holdsUntilMs - a.holdsUntilMs);
}

/** The restores and restore tests of this StatefulSet, newest first. */
export function restoresOf(set: StatefulSet, cache: ClusterCache, quote: (text: string) => string): RestoreRecord[] {
  const recordOf = ({ metadata, spec, status }: KubeObject): RestoreRecord => ({
    atMs: parseTime(status.startedAt ?? metadata.creationTimestamp),
    backup: spec.backup ?? '',
    test: spec.test === true,
    result:
      status.phase !== 'Succeeded'
        ? 'failed'
        : status.verified === true
          ? 'verified'
          : status.onlyBaseVerified
            ? 'base'
            : 'started',
    rpoSeconds: status.rpoSeconds,
    rtoSeconds: status.rtoSeconds,
    message: status.message && quote(status.message),
  });
  return cache
    .ofSet('restores', set)
    .map(recordOf)
    .sort((a, b) => b.atMs - a.atMs);
}

export const schedulesOf = (set: StatefulSet, cache: ClusterCache): readonly BackupSchedule[] =>
  cache.lists.schedules.all<BackupSchedule>(set.metadata.namespace).filter((schedule) => covers(schedule, set));

/** A test that fails marks its backup only if that is to blame, and one whose Job fails early leaves no record at all. */
export function summaryOf(set: StatefulSet, cache: ClusterCache): BackupSummary {
  const backups = backupsOf(set, cache);
  const lastTest = restoresOf(set, cache, () => '').find(({ test }) => test);
  const hasFailingTask = schedulesOf(set, cache).some(({ status }) => status?.tasks?.test?.error !== undefined);
  const usable = backups.filter(({ state }) => state !== 'failed');
  const verifiedMs = latest(usable.map(({ testedMs }) => testedMs));
  const hasFailedBackup = backups.some(
    ({ state, testedMs = 0 }) => state === 'failed' && testedMs >= (verifiedMs ?? 0),
  );
  const hasFailedRecord = backups.length > 0 && lastTest?.result === 'failed';
  return {
    count: backups.length,
    holdsUntilMs: latest(usable.flatMap(({ holdsUntilMs, logUntilMs }) => [holdsUntilMs, logUntilMs])),
    verifiedMs,
    lastTestFailed: hasFailingTask || hasFailedRecord || hasFailedBackup,
  };
}
