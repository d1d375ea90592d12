// Ends the swap that an interrupted restore or `volumes use` has left. The next restore and the operator both call this.

import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { liveVersionOf, nameOf } from '../../workload/objects.ts';
import type { RestoreRecord } from '../record.ts';
import type { Recovery } from '../recover.ts';
import { recoveryOf, remainsOf } from '../recover.ts';
import { refuseUnlessAccepted } from '../risks.ts';
import type { VolumeSet, WholeSet, WorkloadSet } from '../volume-sets/set.ts';
import { commandFor, setName, unfinishedSwap } from '../volume-sets/set.ts';
import { returnReplicaSets } from './replica-sets.ts';
import { endOf, undoSwap } from './use-set.ts';
import { whyCannotSave } from './volatile-data.ts';

/** The volumes that a restore in place has replaced, or has begun to replace. */
export const replacedSetIn = (sets: readonly VolumeSet[], { swap }: RestoreRecord): WorkloadSet | undefined =>
  sets.filter((each) => each.kind === 'workload').find(({ id }) => id === swap?.kept);

/**
 * Puts a volume set back into service after a restore or swap that did not finish.
 * @throws OperationError if that would stop a server that may be taking writes, and cannot be saved
 */
export async function swapBack(context: Context, set: WholeSet): Promise<void> {
  const live = await liveVersionOf(context, set.namespace, set.workload);
  const mayStop = live !== null && live.metadata.uid !== set.workloadUid;
  const unsaved = mayStop ? await whyCannotSave(context, live) : undefined;
  if (unsaved !== undefined) refuseUnlessAccepted(context, 'volatile-data', unsaved);
  context.report({ kind: 'step', step: 'put-back', description: `return to the volumes ${setName(set)}` });
  // The database that is stopped may be too broken to save, and its volumes are kept.
  const kept = await undoSwap(
    { ...context, accepted: ['volatile-data'] },
    set,
    'in service during a restore that was undone',
  );
  await returnReplicaSets(context, set.namespace, nameOf(set.workload));
  if (kept !== undefined)
    context.warn(
      'guarded',
      `clients may have written to the volumes ${setName(kept)}, so they are kept. Mount their claims to recover those writes. To delete them: ${commandFor('release', kept)} --accept only-copy`,
    );
}

interface InterruptedSwap {
  readonly recovery: Recovery;
  /** The volumes to which an undo returns. */
  readonly back: WholeSet | undefined;
}

interface Situation {
  readonly name: string;
  readonly sets: readonly VolumeSet[];
  readonly live: StatefulSet | null;
  /** The restore that runs now. Undefined if there is none. */
  readonly wanted: Pick<RestoreRecord, 'id' | 'logPieces'> | undefined;
}

export async function judgeInterruptedSwap(
  context: Context,
  record: RestoreRecord,
  { name, sets, live, wanted }: Situation,
): Promise<InterruptedSwap> {
  const unfinished = unfinishedSwap(sets, name);
  const replaced = replacedSetIn(sets, record);
  // The user has chosen the incoming volumes of a swap that no restore began.
  const isOfRestore = unfinished?.incoming.phase === 'staged' || unfinished?.outgoing === replaced;
  const back = (isOfRestore ? unfinished?.outgoing : unfinished && (await endOf(context, unfinished))) ?? replaced;
  // If the former workload still runs, what the swap has recorded about it may be out of date.
  const isStopped = live === null || live.spec.replicas === 0;
  const replacement = remainsOf(record, {
    incoming: unfinished?.incoming,
    isStarted: unfinished === undefined && live !== null,
    isCurrent: isStopped && record.logPieces === wanted?.logPieces,
  });
  const isWanted = replaced !== undefined && record.id === wanted?.id;
  return { recovery: recoveryOf(record, { isWanted, replacement, isDisplaced: back !== undefined }), back };
}
