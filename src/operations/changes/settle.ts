import { deleteIfMarked } from '../backup/created.ts';
import { untilGone } from '../backup/pods/wait.ts';
import type { Run } from './change.ts';
import { release } from './gate/hold.ts';
import { endDisruption } from './gate/restart.ts';
import { settleSet } from './set/replace.ts';
import { settleCutOver } from './upgrade/postgresql/cut-over.ts';
import { settleManagers } from './upgrade/rolling.ts';
import { settleSwap } from './volumes/swap.ts';

/**
 * Finishes or undoes every step that the change's journal shows as begun, so that all members can run again. This
 * function is safe to call again after an interruption.
 */
export async function settle(run: Run): Promise<void> {
  const { context, journal } = run;
  await settleSet(run);
  await settleManagers(run);
  await settleCutOver(run);
  await settleSwap(run);
  await release(run);
  // Delete in reverse order of creation, so that pods are deleted before the claims that they mount.
  for (const each of journal.state.created.toReversed())
    if (await deleteIfMarked(context, each, journal.state.token))
      await untilGone(context, each.target, each.name).catch((error: Error) => context.warn(error.message));
  await endDisruption(run);
}
