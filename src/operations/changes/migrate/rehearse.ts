// Restores the backup as a restore test does, and migrates that copy with the same code as the real database.

import { PERSISTENT_VOLUMES } from '../../../client/resources.ts';
import { type Context, OperationError, SILENT, uncancellable } from '../../base/context.ts';
import { claimsIn, volumeOf } from '../../custody/swap/rebind.ts';
import { liveVersionOf, nameOf } from '../../workload/objects.ts';
import { newChangeState } from '../change-record.ts';
import { runOf, whileLocked } from '../lock.ts';
import { settle } from '../settle.ts';
import { asDetail, planTest, runTest } from '../upgrade/rehearse.ts';
import { untilAnswering } from './arrival.ts';
import { type Difference, differencesOf } from './compare.ts';
import type { Arrival, Method, MigrationRun } from './options.ts';
import { anyLogin, readSource, type Source } from './source.ts';

export interface Rehearsal extends Arrival {
  readonly differences: readonly Difference[];
}

/** A swap recreates claims, so the restore no longer knows them, and their class may retain volumes. */
async function deleteVolumesWith(context: Context, namespace: string): Promise<void> {
  for (const claim of await claimsIn(context, namespace)) {
    const volume = await volumeOf(context, claim);
    if (
      volume?.spec.persistentVolumeReclaimPolicy === 'Retain' &&
      volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by']
    )
      await context.client.patch(PERSISTENT_VOLUMES, nameOf(volume), 'merge', {
        spec: { persistentVolumeReclaimPolicy: 'Delete' },
      });
  }
}

export async function rehearse(run: MigrationRun, source: Source, method: Method, backup?: string): Promise<Rehearsal> {
  const plan = await planTest(run, run.options, backup);
  const { target } = plan.run;
  const { namespace } = target;
  let result: Rehearsal | undefined;
  const migrateCopy = async (): Promise<void> => {
    // Its warnings would name objects that are about to be deleted. The restore holds the lock under the workload's name.
    const context = { ...run.context, report: asDetail(run.context), ...SILENT };
    const { command, details } = run.journal.state;
    const options = { ...run.options, namespace, name: `${run.options.name}-rehearsal` };
    const within = runOf(context, options, newChangeState(context, command, details));
    const set = await liveVersionOf(context, namespace, target.set);
    if (set === null) throw new OperationError('the restored copy was deleted');
    await untilAnswering(within, set, anyLogin(source), false);
    const copy = await readSource(within, set);
    const work = async (): Promise<Arrival> => {
      const arrival = await method.rehearse(within, copy);
      await settle(within);
      return arrival;
    };
    const arrival = await whileLocked(within, work).finally(() => deleteVolumesWith(uncancellable(context), namespace));
    result = {
      ...arrival,
      differences: differencesOf(source.description.setting, arrival.description.setting),
    };
  };
  await runTest({
    ...plan,
    starting: [...plan.starting, { name: 'migrate', description: 'migrate the copy', run: migrateCopy }],
  });
  return result!;
}
