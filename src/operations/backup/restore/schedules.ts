import { rfc3339Micro } from '../../../base/time.ts';
import {
  BACKUP_SCHEDULES,
  type BackupSchedule,
  RUN_NOW_ANNOTATION,
  UNPROTECTED_ANNOTATION,
} from '../../base/backup-schedule.ts';
import type { Context } from '../../base/context.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { backsUp } from '../../workload/schedules.ts';
import { referenceTo, resourceOf } from '../../workload/workload.ts';
import type { Target } from './target.ts';

type Restored = Pick<Target, 'namespace' | 'set'>;

interface Circumstances {
  readonly wereLost: boolean;
  readonly hadSchedule?: boolean;
  /** The caller creates a schedule next. */
  readonly scheduleFollows?: boolean;
}

/** Lets `why` and `check` report the missing schedule later. */
async function markUnprotected(client: Context['client'], { namespace, set }: Restored): Promise<void> {
  const target = { ...resourceOf(set), namespace };
  const { name = '', uid } = (await client.get(target, set.metadata.name ?? '')).metadata;
  await client.patch(target, name, 'merge', { metadata: { annotations: { [UNPROTECTED_ANNOTATION]: uid } } });
}

/**
 * Has the schedules of restored workloads take a backup, because the log of restored data continues no earlier one. If
 * the workloads had been lost, and have no schedule now, says so. A failure is only a warning.
 */
export async function resumeBackups(
  { client, clock, warn }: Context,
  restored: readonly Restored[],
  { wereLost, hadSchedule, scheduleFollows }: Circumstances,
): Promise<void> {
  const { namespace } = restored[0]!;
  const target = { ...BACKUP_SCHEDULES, namespace };
  try {
    const { items = [] } = (await client.list<BackupSchedule>(target).catch(nullIfMissing)) ?? {};
    const annotations = { [RUN_NOW_ANNOTATION]: `restore ${rfc3339Micro(clock.now())}` };
    for (const schedule of items.filter((one) => restored.some((each) => backsUp(one, each.set)))) {
      const { name = '' } = schedule.metadata;
      await client.patch(target, name, 'merge', { metadata: { annotations } });
      if (schedule.spec.suspend)
        warn('next-step', `BackupSchedule ${name} is suspended, so the restored data is not backed up yet`);
    }
    const bare = restored.find((each) => !items.some((schedule) => backsUp(schedule, each.set)));
    if (!wereLost || bare === undefined) return;
    if (hadSchedule) await markUnprotected(client, bare);
    if (scheduleFollows) return;
    const workload = referenceTo(bare.set);
    warn(
      'next-step',
      `no BackupSchedule covers ${workload}. ${restored.length === 1 ? 'To bring its own back, repeat this command with --protect' : 'Apply yours again'}. For a new one: perdure protect ${workload} -n ${namespace} --store STORE`,
    );
  } catch (error) {
    warn('next-step', `no backup of the restored data was requested (${(error as Error).message}). Take one now`);
  }
}
