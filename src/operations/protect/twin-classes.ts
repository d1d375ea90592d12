import type { KubeObject } from '../../schema/object.ts';
import type { BackupSchedule } from '../base/backup-schedule.ts';
import type { Context } from '../base/context.ts';
import { isMarked } from '../base/protect-mark.ts';
import { classAmong, newTwinOf, readClasses, retainsVolumes, twinAmong } from '../workload/temporary-classes.ts';
import type { ProtectFacts } from './plan.ts';

/** The StorageClasses with which a schedule's Jobs leave no volume behind. All workloads of a class share its twin. */
export async function twinClasses(
  context: Context,
  { set, namedClaims }: Pick<ProtectFacts, 'set' | 'namedClaims'>,
  schedule: BackupSchedule | undefined,
): Promise<readonly KubeObject[]> {
  if (schedule === undefined) return [];
  const all = await readClasses(context);
  const claims = [...(set.spec.volumeClaimTemplates ?? []), ...namedClaims];
  const names = [
    ...claims.map(({ spec }) => spec?.storageClassName),
    ...[schedule.spec.test?.storageClass ?? []].flat(),
  ];
  const usersOwn = all.filter((each) => !isMarked(each));
  return [...new Set(names.flatMap((name) => classAmong(all, name) ?? []))]
    .filter((each) => retainsVolumes(each) && twinAmong(usersOwn, each) === undefined)
    .map(newTwinOf);
}
