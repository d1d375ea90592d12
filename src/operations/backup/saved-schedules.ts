// Records a workload's BackupSchedules in its backup. They are not saved as objects, so no restore creates one unasked.

import type { KubeObject } from '../../schema/object.ts';
import type { BackupSchedule, ScheduleSpec } from '../base/backup-schedule.ts';
import { backsUp, isOfWorkload } from '../workload/schedules.ts';

/** Holds `SavedSchedule[]` as JSON. It is set on the workload's manifest in a backup, never on a live object. */
const ANNOTATION = 'perdure.dev/backup-schedules';

/** The settings name Secrets, and hold none of their values. */
export interface SavedSchedule {
  readonly name: string;
  readonly spec: ScheduleSpec;
}

export function withSchedules(workload: KubeObject, schedules: readonly BackupSchedule[]): KubeObject {
  const saved = schedules
    .filter((each) => isOfWorkload(each) && backsUp(each, workload))
    // The address of a store could have a password in it.
    .map(({ metadata: { name }, spec }) => ({ name, spec: { ...spec, store: spec.store.replace(/\/\/.*@/, '//') } }));
  if (saved.length === 0) return withoutSchedules(workload);
  const annotations = { ...workload.metadata.annotations, [ANNOTATION]: JSON.stringify(saved) };
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}

export function withoutSchedules(manifest: KubeObject): KubeObject {
  const { [ANNOTATION]: recorded, ...annotations } = manifest.metadata.annotations ?? {};
  return recorded === undefined ? manifest : { ...manifest, metadata: { ...manifest.metadata, annotations } };
}

export const savedSchedules = ({ metadata }: KubeObject): readonly SavedSchedule[] =>
  JSON.parse(metadata.annotations?.[ANNOTATION] ?? '[]');
