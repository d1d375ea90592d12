// The objects that a schedule needs between its runs: its StatefulSet, and the claim that holds its backups.
import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type BackupSchedule, type ScheduleStatus, subjectOf } from '../base/backup-schedule.ts';

export interface Dependencies {
  readonly isSetMissing?: boolean;
  /** Undefined if the store is not a claim. */
  readonly claim?: KubeObject | 'missing' | 'forbidden' | undefined;
}

interface Doubt {
  readonly status: 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

function claimDoubt(name: string, claim: NonNullable<Dependencies['claim']>, { tasks }: ScheduleStatus): Doubt | null {
  const lost = (reason: string, what: string): Doubt => ({
    status: 'False',
    reason,
    message: `the store's claim ${name} ${what}`,
  });
  if (claim === 'forbidden')
    return { status: 'Unknown', reason: 'StoreUnreadable', message: `the operator may not read claim ${name}` };
  if (claim === 'missing') return lost('StoreDeleted', 'was deleted');
  const { creationTimestamp, deletionTimestamp } = claim.metadata;
  if (deletionTimestamp !== undefined) return lost('StoreDeleted', 'is being deleted');
  return parseTime(creationTimestamp) > parseTime(tasks?.backup?.lastSuccessTime)
    ? lost('StoreReplaced', 'was created after the last backup')
    : null;
}

/**
 * Returns why the schedule's `Current` condition cannot be True even though the last backup was on time. For example,
 * the claim with the backups was deleted. Returns null if nothing is wrong.
 */
export function whyNotCurrent(
  schedule: BackupSchedule,
  status: ScheduleStatus,
  { claim, isSetMissing }: Dependencies,
): Doubt | null {
  const doubt = claim === undefined ? null : claimDoubt(schedule.spec.storeClaim ?? '', claim, status);
  if (doubt !== null || !isSetMissing) return doubt;
  // A missing StatefulSet is not a failure yet, because `perdure recreate` and `perdure resize` delete the StatefulSet
  // briefly.
  return {
    status: 'Unknown',
    reason: 'StatefulSetNotFound',
    message: `StatefulSet ${subjectOf(schedule).name} not found`,
  };
}
