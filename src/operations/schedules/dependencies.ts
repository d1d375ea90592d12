// The objects that a schedule needs between its runs: its StatefulSet, and the claim that holds its backups.
import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type BackupSchedule, type ScheduleStatus, subjectOf } from '../base/backup-schedule.ts';
import { FORMER_UIDS_ANNOTATION } from '../base/set-identity.ts';

export interface Dependencies {
  readonly isSetMissing?: boolean;
  /** The first claim of the StatefulSet. Read only if that set is newer than the last backup. */
  readonly dataClaim?: KubeObject | 'unreadable' | undefined;
  /** Undefined if the store is not a claim. */
  readonly claim?: KubeObject | 'missing' | 'unreadable' | undefined;
}

interface Doubt {
  readonly status: 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

export const isNewerThanBackup = ({ metadata }: KubeObject, { tasks }: ScheduleStatus = {}): boolean =>
  parseTime(metadata.creationTimestamp) > parseTime(tasks?.backup?.lastSuccessTime);

function claimDoubt(name: string, claim: NonNullable<Dependencies['claim']>, status: ScheduleStatus): Doubt | null {
  const lost = (reason: string, what: string): Doubt => ({
    status: 'False',
    reason,
    message: `the store's claim ${name} ${what}`,
  });
  if (claim === 'unreadable')
    return { status: 'Unknown', reason: 'StoreUnreadable', message: `the operator cannot read claim ${name}` };
  if (claim === 'missing') return lost('StoreDeleted', 'was deleted');
  if (claim.metadata.deletionTimestamp !== undefined) return lost('StoreDeleted', 'is being deleted');
  return isNewerThanBackup(claim, status) ? lost('StoreReplaced', 'was created after the last backup') : null;
}

/** A claim that Perdure has put in another's place, as `move` does, still holds that claim's data. */
function reinstallDoubt(claim: Dependencies['dataClaim'], status: ScheduleStatus): Doubt | null {
  if (claim === 'unreadable')
    return {
      status: 'Unknown',
      reason: 'ClaimUnreadable',
      message: 'the StatefulSet was created after the last backup, and the operator cannot read its claim',
    };
  if (!claim || !isNewerThanBackup(claim, status) || claim.metadata.annotations?.[FORMER_UIDS_ANNOTATION]) return null;
  return {
    status: 'Unknown',
    reason: 'StatefulSetReinstalled',
    message: `the StatefulSet and its claim ${claim.metadata.name} were created after the last backup, which may be of other data`,
  };
}

/**
 * Returns why the schedule's `Current` condition cannot be True even though the last backup was on time. For example,
 * the claim with the backups was deleted. Returns null if nothing is wrong.
 */
export function whyNotCurrent(
  schedule: BackupSchedule,
  status: ScheduleStatus,
  { claim, dataClaim, isSetMissing }: Dependencies,
): Doubt | null {
  const doubt = claim === undefined ? null : claimDoubt(schedule.spec.storeClaim ?? '', claim, status);
  if (doubt !== null || !isSetMissing) return doubt ?? reinstallDoubt(dataClaim, status);
  // A missing StatefulSet is not a failure yet, because `perdure recreate` and `perdure resize` delete the StatefulSet
  // briefly.
  return {
    status: 'Unknown',
    reason: 'StatefulSetNotFound',
    message: `StatefulSet ${subjectOf(schedule).name} not found`,
  };
}
