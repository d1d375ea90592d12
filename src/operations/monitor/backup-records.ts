import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { StatefulSet } from '../base/observed.ts';
import { verifiedAtOf } from '../base/verified.ts';
import { isRecordOf } from '../policy/backup-gate.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { BackupRecord, BackupSummary, RestoreRecord } from './types.ts';

const timeOf = (text: string | undefined): number | undefined => parseTime(text) || undefined;
const latest = (times: readonly (number | undefined)[]): number | undefined =>
  Math.max(0, ...times.map((time) => time ?? 0)) || undefined;

/** The backups of this StatefulSet, newest first. Backups of an earlier StatefulSet with the same name are excluded. */
export function backupsOf(set: StatefulSet, cache: ClusterCache): readonly BackupRecord[] {
  return cache
    .ofSet('backups', set)
    .filter((record) => isRecordOf(record, set) && timeOf(record.status.holdsUntil) !== undefined)
    .map(({ metadata, spec, status }): BackupRecord => {
      const verifiedMs = timeOf(verifiedAtOf(status));
      return {
        name: metadata.name ?? '',
        path: spec.path ?? '',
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

export function summaryOf(backups: readonly BackupRecord[]): BackupSummary {
  const usable = backups.filter(({ state }) => state !== 'failed');
  const verifiedMs = latest(usable.map(({ testedMs }) => testedMs));
  return {
    count: backups.length,
    holdsUntilMs: latest(usable.flatMap(({ holdsUntilMs, logUntilMs }) => [holdsUntilMs, logUntilMs])),
    verifiedMs,
    lastTestFailed: backups.some(({ state, testedMs = 0 }) => state === 'failed' && testedMs >= (verifiedMs ?? 0)),
  };
}
