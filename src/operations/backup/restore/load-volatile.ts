import { CommandFailed } from '../../workload/transfer/transfer.ts';
import { sendFiles } from './input.ts';
import type { DatabaseRun } from './run.ts';
import { restoredMember } from './start.ts';

/**
 * Loads the rows that the server would have dropped as it started. After a replay of the log, which does not record
 * them, they would be older than the other data. Their tables then stay empty, as after a crash.
 */
export async function loadVolatileRows(run: DatabaseRun): Promise<void> {
  const { context, stored, target } = run;
  const invocation = { member: restoredMember(run), command: target.commands.volatile!.load };
  try {
    await sendFiles(context, invocation, [{ of: stored, file: stored.backup.status.volatileRows! }]);
  } catch (error) {
    if (target.test || !(error instanceof CommandFailed)) throw error;
    context.harm('lost-data', `some rows of unlogged tables are not restored: ${error.message}`);
  }
}
