import type { RetentionReason } from './decide.ts';
import type { Pruned } from './prune.ts';

export const RETENTION_REASONS: Readonly<Record<RetentionReason, string>> = {
  Outdated: 'enough newer good backups replace it',
  WithinCount: 'fewer good backups replace it than --keep asks for',
  WithinPeriod: 'a restore within the period needs it',
  SourceMayExist: 'it is from before the restore, and its workload may still run in another cluster',
  LastVerified: 'no backup that replaces it is verified',
  Changed: 'the new backup is not known to hold the same data',
  OtherOwner: 'it has another owner, such as a BackupSchedule',
  DatedLater: 'it is dated after the new backup',
  NewerFormat: 'a newer release of Perdure wrote it',
  ForeignFiles: 'it has files that Perdure did not write',
  Suspended: 'it is outdated, but retention is suspended',
};

/** The starts of the two warnings that cast no doubt on the new backup. */
export const MAY_NOT_DELETE = 'retention may not delete, so the store keeps growing';
export const WAITS_FOR_RESTORE = 'retention is suspended until the next backup';

/**
 * Explains why backups are kept longer than the retention rules require, and what the user can do. The doubts about the
 * new backup come first, because a schedule shows only the first warning.
 */
export function retentionWarnings({ suspended, denied, backups }: Pruned['retention']): readonly string[] {
  const isRestoreRunning = suspended?.reason === 'RestoreRunning';
  return [
    ...(suspended === undefined || isRestoreRunning ? [] : [`retention is suspended: ${suspended.message}`]),
    ...backups.flatMap(({ name, change }) =>
      change === undefined
        ? []
        : `retention keeps ${name} and the earlier backups of its data: ${change.message}. If that is expected, let them age out: pass --accept-change ${name} to the next backup, or add that name to spec.retention.acceptChanges of the BackupSchedule`,
    ),
    ...(denied === undefined ? [] : [`${MAY_NOT_DELETE}: ${denied}`]),
    ...(isRestoreRunning ? [`${WAITS_FOR_RESTORE}: ${suspended.message}`] : []),
  ];
}
