// A restore or swap recreates the workload, which resets its history. These functions carry recorded data losses over.

import { type Context, OperationError } from '../../base/context.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { unlessForbidden } from '../manifests.ts';
import { historyOf, lossesIn, recordsLoss, restoreLosses } from '../saved-history.ts';
import { liveVersionOf, nameOf } from './objects.ts';
import { setsIn, updateSet, type VolumeSet } from './volume-set.ts';

type Place = Pick<VolumeSet, 'namespace' | 'workload'>;

/**
 * Reads the recorded data losses of a workload that is about to be replaced, or that the user has deleted. If data may
 * have been lost, the workload's kept volumes may still hold it. All its volume sets except `incomingId` are then
 * marked, so that releasing them needs --force.
 */
export async function preserveLosses(
  context: Context,
  { namespace, workload }: Place,
  incomingId?: string,
): Promise<Pick<VolumeSet, 'losses' | 'mayHaveMore'>> {
  const current = await liveVersionOf(context, namespace, workload);
  const subject = current ?? { ...workload, metadata: { namespace, name: nameOf(workload) } };
  let whyUnknown = 'you may not read DataPolicies';
  // If the history is damaged or reading it is forbidden, treat it as unknown instead of failing the restore.
  const history = await historyOf(context, subject).catch((error: Error) => {
    whyUnknown = error.message;
    return error instanceof OperationError ? null : unlessForbidden(error);
  });
  const mayHaveMore = history === null || recordsLoss(history);
  const checkedUid = lastingUid(subject);
  const markKeptVolumes = async (): Promise<void> => {
    for (const kept of await setsIn(context, namespace)) {
      if (nameOf(kept.workload) !== nameOf(workload) || kept.id === incomingId) continue;
      if (mayHaveMore) await updateSet(context, { ...kept, mayHaveMore });
      else if (kept.laterData?.some(({ setUid }) => setUid === checkedUid))
        await updateSet(context, { ...kept, checkedUid });
    }
  };
  const isDenied = (await markKeptVolumes().catch(unlessForbidden)) === null;
  if (mayHaveMore) {
    const finding = history
      ? `${nameOf(workload)} had lost data`
      : `it is not known whether data was lost (${whyUnknown})`;
    context.warn(
      isDenied
        ? `${finding}, and you may not update the records of kept volumes. Check any kept volumes before they are released`
        : `${finding}, so releasing any kept volumes will need --force`,
    );
  }
  return { ...(mayHaveMore && { mayHaveMore }), ...(history && { losses: lossesIn(history) }) };
}

/**
 * Adds `losses` back to the workload's history after its old data has been put back. Returns false if that failed, or if
 * the workload has not been recreated yet.
 */
export async function recordLossesOf(
  context: Context,
  { namespace, workload, losses = [] }: Place & Pick<VolumeSet, 'losses'>,
): Promise<boolean> {
  if (losses.length === 0) return true;
  try {
    const current = await liveVersionOf(context, namespace, workload);
    if (current !== null) await restoreLosses(context, current, losses);
    return current !== null;
  } catch (error) {
    // Only warn. Throwing would leave a swap unfinished, or hide the error of a failed restore.
    context.warn(
      `${nameOf(workload)} had lost data on these volumes, and that could not be recorded (${(error as Error).message}). Copy the members' files before any of them restarts`,
    );
    return false;
  }
}
