import { OperationError } from '../base/context.ts';
import { deleteIfMarked, isMarked } from '../custody/created.ts';
import { recordsLoss } from '../custody/losses.ts';
import type { Created } from '../custody/record.ts';
import { claimsIn } from '../custody/swap/rebind.ts';
import { uidsOf } from '../workload/claims.ts';
import { nameOf } from '../workload/objects.ts';
import { untilCleanedUp } from '../workload/pods/wait.ts';
import type { Run } from './change.ts';
import { podNamed, release } from './gate/hold.ts';
import { endDisruption } from './gate/restart.ts';
import { look } from './gate/view.ts';
import { settlePromotion } from './promotion/settle.ts';
import { settleSet } from './set/replace.ts';
import { settleCutOver } from './settle-cut-over.ts';
import { settleManagers } from './upgrade/rolling.ts';
import { settleSwap } from './volumes/swap.ts';

/** If this is a copy of a claim, the reason why it may be all that is left of some data. */
async function whyLastCopy(run: Run, { target, name }: Created): Promise<string | undefined> {
  const { context, options, journal } = run;
  if (target.resource !== 'persistentvolumeclaims') return undefined;
  const claims = (await claimsIn(context, options.namespace)).filter(({ metadata }) => !metadata.deletionTimestamp);
  const copy = claims.find((each) => nameOf(each) === name && isMarked(each, journal.state.token));
  const source = copy?.spec.volumeName && uidsOf(copy).at(-2);
  if (!source) return undefined;
  const { savedTo, member = '', uid } = journal.state.disruption ?? {};
  const pod = savedTo === name ? await podNamed(run, member) : undefined;
  if (pod !== undefined && (pod?.metadata.uid !== uid || pod?.metadata.deletionTimestamp))
    return `it has the writes that ${member} could not save on its own volume`;
  if (!claims.some((each) => each !== copy && uidsOf(each).includes(source)))
    return 'the claim that it was copied from has been deleted';
  // Without a StatefulSet there is nothing to read, and the last history stands.
  await look(run).catch((error: unknown) => error instanceof OperationError || Promise.reject(error));
  return recordsLoss(journal.state.memory?.history) ? 'the database has lost data' : undefined;
}

/** Takes a claim out of the journal. A later recovery may no longer see the reason to keep it. */
async function handOver({ context, journal }: Run, claim: Created, why: string): Promise<void> {
  await journal.save({ created: journal.state.created.filter((each) => each !== claim) });
  context.warn(
    'left-behind',
    `claim ${claim.name} is kept, because ${why}. It may be incomplete. Delete it if you do not need it`,
  );
}

/**
 * Finishes or undoes every step that the change's journal shows as begun, so that all members can run again. This
 * function is safe to call again after an interruption.
 */
export async function settle(run: Run, onceStarted?: () => Promise<void>): Promise<void> {
  const { context, journal } = run;
  await settleSet(run);
  await settleManagers(run);
  await settleCutOver(run);
  await settleSwap(run);
  await settlePromotion(run);
  await release(run);
  await onceStarted?.();
  // Delete in reverse order of creation, so that pods are deleted before the claims that they mount.
  for (const each of journal.state.created.toReversed()) {
    const why = await whyLastCopy(run, each);
    if (why !== undefined) await handOver(run, each, why);
    else if (await deleteIfMarked(context, each, journal.state.token))
      await untilCleanedUp(context, each.target, each.name).catch((error: Error) =>
        context.warn('left-behind', error.message),
      );
  }
  await endDisruption(run);
}
