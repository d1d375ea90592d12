import { rfc3339Micro } from '../../../base/time.ts';
import type { Context } from '../../base/context.ts';
import { type FoundJournal, Journal } from '../journal.ts';
import type { RestoreState } from './state.ts';
import { discardStaged } from './swap-in.ts';

/**
 * Runs `work` while holding the workload's restore lock. `abandoned` is the journal of an earlier, unfinished restore.
 * If `work` succeeds, that journal is deleted, along with the volumes that the earlier restore had prepared. `work`
 * calls `takeOver` before its first change. From then on, the journal names `command` as the one to run again.
 */
export async function withSwapLock<T>(
  given: Context,
  {
    namespace,
    workload,
    command,
  }: { readonly namespace: string; readonly workload: string; readonly command?: string },
  abandoned: FoundJournal<RestoreState> | null,
  work: (context: Context, takeOver: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const state: RestoreState = abandoned?.state ?? {
    command,
    token: '',
    id: '',
    path: '',
    test: false,
    logPieces: 0,
    created: [],
    startedAt: rfc3339Micro(given.clock.now()),
  };
  const journal = new Journal(given, { operation: 'restore', namespace, workload, locksDatabase: true }, state);
  const context = journal.fence(given);
  await journal.lock(abandoned ?? undefined);
  try {
    const result = await work(context, async () => (state.command === command ? undefined : journal.save({ command })));
    if (state.swap !== undefined) await discardStaged(context, namespace, workload, state);
    await journal.release(false);
    journal.lost.signal.throwIfAborted();
    return result;
  } finally {
    await journal.release(state.id !== '');
  }
}
