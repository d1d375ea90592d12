// Holds a change's lock, and cleans up however the work under it ends.

import type { Context } from '../base/context.ts';
import { OperationError, uncancellable } from '../base/context.ts';
import { shortened } from '../base/text.ts';
import { announceOn } from '../custody/announce.ts';
import type { JournalKey } from '../custody/journal.ts';
import { Journal } from '../custody/journal.ts';
import type { ChangeOptions, ChangePlan, Run } from './change.ts';
import type { ChangeState } from './change-record.ts';
import { release } from './gate/hold.ts';
import { releaseLogs } from './gate/keep-log.ts';
import { settleSet } from './set/replace.ts';
import { settle } from './settle.ts';

export const keyOf = ({ namespace, name }: ChangeOptions): JournalKey => ({
  operation: 'change',
  namespace,
  workload: name,
  locksDatabase: true,
});

export function runOf<Options extends ChangeOptions>(
  given: Context,
  options: Options,
  state: ChangeState,
): Run & { readonly options: Options } {
  const journal = new Journal(given, keyOf(options), state);
  const recalled = state.memory.history ?? [];
  return { context: journal.fence(given), options, journal, restarts: [], keptLogs: new Map(), recalled };
}

export async function confirm({ confirm }: ChangeOptions, plan: ChangePlan): Promise<void> {
  if ((await confirm?.(plan)) === false) throw new OperationError('cancelled; nothing was changed');
}

export const recordEvent = ({ context, options }: Run, reason: string, message: string): Promise<void> =>
  announceOn(context, options, { reason, message, isWarning: reason === 'ChangeFailed' });

/** What a change does about its own failure. */
export interface Ending {
  /** Runs first, and returns the error to report. */
  undo?(run: Run, error: Error): Promise<Error>;
  /** Runs once the current step is finished or undone, also after Ctrl-C. `failed` is the record at the failure. */
  afterFailure?(run: Run, failed: ChangeState): Promise<void>;
}

async function cleanUp(run: Run, { message }: Error, ending: Ending): Promise<void> {
  const { context, journal } = run;
  const failed = journal.state;
  const { disruption, command } = failed;
  // Only the journal leads a later run to the copy, and the leader's start may be minutes away.
  if (context.interrupt?.aborted && disruption?.copy !== undefined) {
    await settleSet(run);
    await release(run);
    return context.warn(
      'unfinished',
      `${disruption.member} may be restarting, and its followers wait for up to two minutes. To check its data and finish: ${command}`,
    );
  }
  context.report({ kind: 'waiting', reason: `cleaning up after a failure: ${shortened(message)}` });
  try {
    await settle(run);
    await ending.afterFailure?.(run, failed);
    await journal.release(false);
  } catch (error) {
    context.warn('unfinished', `the last step is half done (${(error as Error).message}). To finish it: ${command}`);
  }
  await recordEvent(run, 'ChangeFailed', `${command}: ${message}`);
}

/** Runs `work` under the lock. After a failure, its current step is finished or undone, and its helpers are deleted. */
export async function whileLocked<T>(run: Run, work: () => Promise<T>, ending: Ending = {}): Promise<T> {
  const { context, journal } = run;
  await journal.lock();
  try {
    const result = await work();
    await journal.release(false);
    return result;
  } catch (thrown) {
    const undoing = context.signal.aborted ? undefined : ending.undo?.(run, thrown as Error);
    const error =
      (await undoing?.catch(({ message }: Error) =>
        context.warn('unfinished', `the last restart could not be undone: ${message}`),
      )) ?? thrown;
    if (journal.isHeld) await cleanUp({ ...run, context: uncancellable(context) }, error as Error, ending);
    throw error;
  } finally {
    await releaseLogs(run);
    await journal.release(true);
  }
}
