import { rfc3339 } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { LINEAGE_ANNOTATION, lastingUid } from '../../base/set-identity.ts';
import { placeOf as ledgerOf, recordReplaced, returnLosses, volumesInService } from '../../custody/custodian.ts';
import { afterSafetyCopy, withStates } from '../../custody/decide.ts';
import { updateLedger } from '../../custody/ledger.ts';
import { withHistoryOf } from '../../custody/losses.ts';
import { flagFor } from '../../custody/risks.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import type { WorkloadSet } from '../../custody/volume-sets/set.ts';
import { volumeNames } from '../../custody/volume-sets/set.ts';
import { setsIn, updateSet } from '../../custody/volume-sets/store.ts';
import { claimUidsOf } from '../../workload/claims.ts';
import { resourceOf } from '../../workload/workload.ts';
import { originIn } from '../history/lineage.ts';
import { placeOf } from './in-place.ts';
import { MODES } from './mode.ts';
import type { Run } from './run.ts';

/**
 * Records in the ledger that the restored data has passed its checks. That ends any recorded loss, unless the restore
 * has returned to its safety copy, which is the data that had the loss.
 */
export async function recordRestored({ context, target, stored, journal, undoes }: Run): Promise<void> {
  const subject = placeOf(target);
  const { safetyCopy, replaced } = journal.state;
  const isReturn = undoes !== undefined || stored.address === (safetyCopy ?? replaced?.databaseCopy);
  await recordReplaced(context, subject, { endsLosses: !isReturn });
  if (!isReturn) return;
  const { losses = [] } = replaced ?? {};
  const volumes = Object.values(await volumesInService(context, subject));
  if (losses.length > 0)
    await updateLedger(context, ledgerOf(subject), (ledger) => withHistoryOf(ledger, volumes, losses));
  await returnLosses(context, subject);
}

/** Withdraws the proof of the volumes that this restore has replaced. */
export async function protectReplaced({ context, target, journal }: Run): Promise<void> {
  for (const kept of target.mode === MODES.swap ? await setsIn(context, target.namespace) : [])
    if (kept.id === journal.state.swap?.kept)
      await updateLedger(context, ledgerOf(kept), (ledger) => withStates(ledger, volumeNames(kept), 'unique'));
}

export async function recordSafetyCopy({ context }: Run, kept: WorkloadSet, safetyCopy: string): Promise<void> {
  await updateSet(context, kept, { safetyCopy })
    .then(() => updateLedger(context, ledgerOf(kept), (ledger) => afterSafetyCopy(ledger, volumeNames(kept))))
    .catch(({ message }: Error) =>
      context.warn(
        'guarded',
        `the safety copy could not be recorded (${message}), so a release may need ${flagFor('only-copy')}`,
      ),
    );
}

/** Call it if the replaced volumes have no safety copy. */
export function warnOfUnsaved({ context }: Run): void {
  context.warn(
    'guarded',
    `no backup has the replaced data, so releasing the previous volumes will need ${flagFor('only-copy')}`,
  );
}

/** Marks a workload that has taken its source's place, so that its backups continue the same history. */
export async function continueHistory({ context, target, stored: { backup } }: Run, readAt: string): Promise<void> {
  const { client, clock } = context;
  const { namespace, set } = target;
  const { statefulSet: name, uid } = backup.spec;
  if (uid === undefined || namespace !== backup.metadata.namespace || set.metadata.name !== name) return;
  try {
    const workloads = { ...resourceOf(set), namespace };
    const live = await client.get<KubeObject>(workloads, name);
    const before = backup.status.inventory?.claimUids ?? {};
    const claims = Object.entries(claimUidsOf(set, await claimsIn(context, namespace)));
    const pairs = [[lastingUid(live), uid], ...claims.map(([claim, now]) => [now, before[claim]])];
    const origins = Object.fromEntries(pairs.flatMap(([now, old]) => (old ? [[now, originIn(backup, old)]] : [])));
    const lineage = {
      restoredAt: rfc3339(clock.now()),
      readAt,
      origins,
      conversions: backup.status.lineage?.conversions,
    };
    const annotations = { [LINEAGE_ANNOTATION]: JSON.stringify(lineage) };
    await client.patch(workloads, name, 'merge', { metadata: { annotations } });
  } catch (error) {
    context.warn(
      'next-step',
      `the restore could not be recorded (${(error as Error).message}), so retention will report a change`,
    );
  }
}
