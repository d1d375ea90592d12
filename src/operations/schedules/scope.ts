// A schedule's scope is its target and its store. A result counts only for the scope that it was obtained with.
import { type BackupSchedule, subjectOf } from '../base/backup-schedule.ts';

export function scopeOf(schedule: BackupSchedule): string {
  const { target, store, storeClaim = '' } = schedule.spec;
  const { kind, name } = subjectOf(schedule);
  return JSON.stringify([kind, target?.selector ?? name, store.replace(/\/+$/, ''), storeClaim]);
}

/** Whether the status may describe another target or store than the spec does. */
export function hasScopeChanged(schedule: BackupSchedule): boolean {
  const { handled, tasks, observedGeneration } = schedule.status ?? {};
  if (handled?.scope !== undefined) return handled.scope !== scopeOf(schedule);
  // A status from an earlier Perdure release records no scope. In that case, assume that the scope has changed if the
  // spec was edited after the status was written.
  return tasks !== undefined && observedGeneration !== schedule.metadata.generation;
}

/** Whether an older schedule has the same scope. The backups that record no owner belong to the oldest one. */
export function hasOlderSibling(schedule: BackupSchedule, all: readonly BackupSchedule[]): boolean {
  const age = ({ metadata }: BackupSchedule): string => `${metadata.creationTimestamp} ${metadata.name}`;
  const siblings = all.filter(({ metadata }) => metadata.namespace === schedule.metadata.namespace);
  return siblings.some((each) => scopeOf(each) === scopeOf(schedule) && age(each) < age(schedule));
}
