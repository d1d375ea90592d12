import { nameSuffix } from '../../../base/random.ts';
import { rfc3339Micro } from '../../../base/time.ts';
import { type Context, uncancellable } from '../../base/context.ts';
import { shortened } from '../../base/text.ts';
import type { FoundJournal } from '../../custody/journal.ts';
import type { ChangeState } from '../change.ts';
import { runOf } from '../run.ts';
import { settle } from '../settle.ts';
import type { MigrateOptions, MigrationRun } from './options.ts';

export const newRun = (context: Context, options: MigrateOptions, command: string): MigrationRun =>
  runOf(context, options, {
    phase: 'preparing',
    command,
    token: nameSuffix(context.random, 12),
    startedAt: rfc3339Micro(context.clock.now()),
    created: [],
  });

/** Runs `work` under the lock. However that ends, its cut-over is finished or undone, and its helpers are deleted. */
export async function whileLocked<T>(
  run: MigrationRun,
  work: () => Promise<T>,
  abandoned?: FoundJournal<ChangeState>,
): Promise<T> {
  const { context, journal } = run;
  await journal.lock(abandoned);
  try {
    const result = await work();
    await settle(run);
    await journal.release(false);
    return result;
  } catch (error) {
    if (journal.isHeld) {
      context.report({
        kind: 'waiting',
        reason: `cleaning up after a failure: ${shortened((error as Error).message)}`,
      });
      await settle({ ...run, context: uncancellable(context) }).then(
        () => journal.release(false),
        ({ message }: Error) =>
          context.warn('unfinished', `the last step is half done (${message}). To finish it: ${journal.state.command}`),
      );
    }
    throw error;
  } finally {
    await journal.release(true);
  }
}
