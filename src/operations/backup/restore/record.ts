import { listed } from '../../base/text.ts';
import { withStates } from '../../custody/decide.ts';
import { updateLedger } from '../../custody/ledger.ts';
import { withHistoryOf } from '../../custody/losses.ts';
import { flagFor } from '../../custody/risks.ts';
import { placeOf as ledgerOf, recordReplaced, returnLosses, volumesInService } from '../custodian.ts';
import { omittedData } from '../proof/inventory.ts';
import { setsIn, volumeNames } from '../swap/volume-set.ts';
import { placeOf } from './in-place.ts';
import type { Run } from './run.ts';

/**
 * Records in the ledger that the restored data has passed its checks. That ends any recorded loss, unless the restore
 * has returned to its safety copy, which is the data that had the loss.
 */
export async function recordRestored({ context, target, stored, journal, undoes }: Run): Promise<void> {
  const subject = placeOf(target);
  const { safetyCopy, replaced } = journal.state;
  const isReturn = undoes !== undefined || stored.address === (safetyCopy ?? replaced?.databaseCopy);
  await recordReplaced(context, subject, !isReturn);
  if (!isReturn) return;
  const { losses = [] } = replaced ?? {};
  const volumes = Object.values(await volumesInService(context, subject));
  if (losses.length > 0)
    await updateLedger(context, ledgerOf(subject), (ledger) => withHistoryOf(ledger, volumes, losses));
  await returnLosses(context, subject);
}

/** Withdraws the proof of the volumes that this restore has replaced. */
export async function protectReplaced({ context, target, journal, swaps }: Run): Promise<void> {
  for (const kept of swaps ? await setsIn(context, target.namespace) : [])
    if (kept.id === journal.state.swap?.kept)
      await updateLedger(context, ledgerOf(kept), (ledger) => withStates(ledger, volumeNames(kept), 'unique'));
}

/**
 * Call it if the replaced volumes have no safety copy. A restore supersedes the writes since its backup, but not older
 * data that the backup left out.
 */
export async function protectOmitted(run: Run): Promise<void> {
  const { context, stored } = run;
  const omitted = omittedData(stored.backup.status.inventory);
  if (omitted.length === 0) return;
  await protectReplaced(run);
  context.warn(
    `the backup does not have all of ${listed(omitted)}, so releasing the previous volumes will need ${flagFor('only-copy')}`,
  );
}
