import { updateLedger } from '../../custody/ledger.ts';
import { withHistoryOf } from '../../custody/losses.ts';
import { placeOf as ledgerOf, recordReplaced, returnLosses, volumesInService } from '../custodian.ts';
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
