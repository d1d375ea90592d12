import { rfc3339Micro } from '../../../base/time.ts';
import type { Context } from '../../base/context.ts';
import { type FoundJournal, Journal } from '../journal.ts';
import type { RestoreRecord } from '../record.ts';
import { unfinishedSwap } from '../volume-sets/set.ts';
import { setsIn } from '../volume-sets/store.ts';
import { discardStaged } from './staged.ts';

export interface SwapLock {
  /** Call it before the first change. From then on, the journal names this command as the one to run again. */
  takeOver(): Promise<void>;
  /** Call it once the journal is the only record of the remaining work. It then outlasts a failure. */
  commit(): void;
}

/**
 * Runs `work` while holding the workload's restore lock. `abandoned` is the journal of an earlier, unfinished restore.
 * If `work` succeeds, that journal is deleted, along with the volumes that the earlier restore had prepared.
 */
export async function withSwapLock<T>(
  given: Context,
  {
    namespace,
    workload,
    command,
  }: { readonly namespace: string; readonly workload: string; readonly command?: string },
  abandoned: FoundJournal<RestoreRecord> | null,
  work: (context: Context, lock: SwapLock) => Promise<T>,
): Promise<T> {
  const state: RestoreRecord = abandoned?.state ?? {
    command,
    mode: 'lock',
    phase: 'preparing',
    token: '',
    id: '',
    path: '',
    logPieces: 0,
    created: [],
    startedAt: rfc3339Micro(given.clock.now()),
  };
  const journal = new Journal(given, { operation: 'restore', namespace, workload, locksDatabase: true }, state);
  const context = journal.fence(given);
  await journal.lock(abandoned ?? undefined);
  let isNeeded = state.mode !== 'lock';
  let hasBegun = abandoned !== null;
  try {
    const result = await work(context, {
      async takeOver() {
        hasBegun = true;
        if (state.command !== command) await journal.save({ command });
      },
      commit() {
        isNeeded = true;
      },
    });
    if (state.mode === 'swap') await discardStaged(context, namespace, workload, state);
    await journal.release(false);
    journal.lost.signal.throwIfAborted();
    return result;
  } catch (error) {
    // The journal names the command that ends an unfinished swap, so it stays unless there is known to be none.
    const sets = hasBegun && !isNeeded ? await setsIn(given, namespace).catch(() => null) : [];
    isNeeded ||= sets === null || unfinishedSwap(sets, workload) !== undefined;
    throw error;
  } finally {
    await journal.release(isNeeded);
  }
}
