// A workload's history ends when a restore or a swap recreates it. These functions keep a recorded data loss from being
// forgotten with it.

import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { historyOf, lossesIn, recordsLoss, restoreLosses } from '../saved-history.ts';
import { liveVersionOf, nameOf } from './objects.ts';
import { setsIn, updateSet, type VolumeSet } from './volume-set.ts';

/**
 * Reads the losses of a workload that is about to be deleted. If it may have lost data, marks its kept volumes, which
 * may still hold that data. `incomingId` names a volume set that goes into service, and so is not marked.
 */
export async function preserveLosses(
  context: Context,
  workload: KubeObject,
  incomingId?: string,
): Promise<Pick<VolumeSet, 'losses' | 'mayHaveMore'>> {
  const history = await historyOf(context, workload);
  if (history === null)
    context.warn(
      'you may not read DataPolicies, so it is not known whether data was lost. Releasing any kept volumes will need --force',
    );
  const mayHaveMore = history === null || recordsLoss(history);
  for (const kept of mayHaveMore ? await setsIn(context, workload.metadata.namespace) : [])
    if (nameOf(kept.workload) === nameOf(workload) && kept.id !== incomingId)
      await updateSet(context, { ...kept, mayHaveMore });
  return { ...(mayHaveMore && { mayHaveMore }), ...(history && { losses: lossesIn(history) }) };
}

/** Records the losses again, once the workload has been recreated with the data that they apply to. */
export async function recordLossesOf(
  context: Context,
  { namespace, workload, losses = [] }: Pick<VolumeSet, 'namespace' | 'workload' | 'losses'>,
): Promise<void> {
  if (losses.length === 0) return;
  try {
    const current = await liveVersionOf(context, namespace, workload);
    if (current !== null) await restoreLosses(context, current, losses);
  } catch (error) {
    // Only warn. After a failure, the next run would restart the members again.
    context.warn(
      `${nameOf(workload)} had lost data on these volumes, and that could not be recorded (${(error as Error).message}). Copy the members' files before any of them restarts`,
    );
  }
}
