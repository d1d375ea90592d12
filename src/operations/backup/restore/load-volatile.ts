import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import { loaderOf, locationsOf } from './load.ts';
import type { DatabaseRun } from './run.ts';

/** Loads the rows that were saved beside the backup. After a replay, they would be older than the other data. */
export async function loadVolatileRows(run: DatabaseRun): Promise<void> {
  const { context, stored, target, pieces } = run;
  const file = stored.backup.status.volatile?.file;
  const command = target.commands.volatile?.load;
  if (file === undefined || command === undefined || pieces.length > 0) return;
  await loaderOf(run)
    .run(command, locationsOf(run), { input: stored.data(file), source: file.source })
    .catch((error: unknown) => {
      if (!(error instanceof CommandFailed)) throw error;
      refuseUnlessAccepted(context, 'volatile-data', `the unlogged rows could not be loaded: ${error.message}`);
    });
}
