// Which BackupSchedules belong to a workload.

import type { KubeObject } from '../../schema/object.ts';
import { type BackupSchedule, covers, subjectOf } from '../base/backup-schedule.ts';
import { isDeployment } from './workload.ts';

export const isOfWorkload = (schedule: BackupSchedule): boolean => ['sts', 'deploy'].includes(subjectOf(schedule).kind);

/** Whether a schedule backs up this StatefulSet or Deployment, by itself or as part of an application. */
export function backsUp(
  schedule: BackupSchedule,
  workload: Pick<KubeObject, 'metadata'> & { readonly kind?: string | undefined },
): boolean {
  if (!isOfWorkload(schedule)) return covers(schedule, workload);
  const { kind, name } = subjectOf(schedule);
  return name === workload.metadata.name && isDeployment(workload) === (kind === 'deploy');
}
