// Deletes kept volumes. The proof of those that a restore replaced includes reading their safety copy back.

import type { Context, OperationContext } from '../base/context.ts';
import { contextOf, OperationError } from '../base/context.ts';
import { observe, placeOf } from '../custody/custodian.ts';
import { mayDestroy, upholdsProofs, withoutSupport, withRewindNoted } from '../custody/decide.ts';
import type { VolumesOptions } from '../custody/kept-volumes.ts';
import { locked, moversOn, unmount } from '../custody/kept-volumes.ts';
import { readLedger, updateLedger } from '../custody/ledger.ts';
import { checkNoPodWaits } from '../custody/migration/placeholders.ts';
import { successorText } from '../custody/migration/sides.ts';
import type { Permit } from '../custody/permits.ts';
import { lossAccepted, superseded } from '../custody/permits.ts';
import type { RestoreRecord } from '../custody/record.ts';
import { hasBegunReplacing } from '../custody/record.ts';
import { accepting, accepts, flagFor } from '../custody/risks.ts';
import { parkedBindings } from '../custody/swap/bindings.ts';
import { releaseSet } from '../custody/swap/release.ts';
import { withProofOf } from '../custody/volume-sets/evidence.ts';
import type { VolumeSet } from '../custody/volume-sets/set.ts';
import { commandFor, migrationIn, replacedIn, unfinishedSwap, volumeNames } from '../custody/volume-sets/set.ts';
import { relatedSets } from '../workload/database.ts';
import { liveVersionOf, nameOf, typed } from '../workload/objects.ts';
import { referenceTo } from '../workload/workload.ts';
import { whyCopyIsUnproved } from './find-safety-copy.ts';
import type { BackupStore } from './stores/store.ts';

export interface ReleaseVolumesOptions extends VolumesOptions {
  /** The store that has the safety copy of volumes that a restore replaced. Default: the one that the restore used. */
  readonly store?: string | BackupStore | undefined;
}

/** @throws OperationError unless the database in service has superseded a volume set */
async function checkSuperseded(
  context: Context,
  set: VolumeSet,
  options: ReleaseVolumesOptions,
  abandoned: RestoreRecord | undefined,
): Promise<Permit<'erase'>> {
  const successor = { namespace: set.namespace, workload: replacedIn(set) };
  const workload = successorText(set);
  const override = `pass ${flagFor('only-copy')}`;
  if (migrationIn(set)?.external !== undefined)
    throw new OperationError(
      `Perdure does not track the server behind ${workload}, so it cannot tell whether that still has the data of ${options.name}. Check that server and its backups, and then ${override}`,
    );
  const ledger = await readLedger(context, placeOf(successor));
  const now = await observe(context, successor, ledger);
  const verdict = mayDestroy(volumeNames(set), withProofOf(set, ledger, now), now);
  if (verdict.kind === 'unproved' && !options.dryRun)
    await updateLedger(context, placeOf(successor), (latest) => withRewindNoted(latest, now));
  if (verdict.kind === 'unique')
    throw new OperationError(
      `${options.name} may have data that ${workload} lacks. Either its replacement was never proved to have all of it, or the database has since lost data or changed its identity. To delete it anyway, ${override}`,
    );
  if (verdict.kind === 'unsaved')
    throw new OperationError(
      `${options.name} may have data that ${workload} lacks, because older data took its place and no safety copy was made. To delete it anyway, ${override}`,
    );
  const current = await liveVersionOf(context, set.namespace, successor.workload);
  const doubt =
    abandoned !== undefined && hasBegunReplacing(abandoned)
      ? 'is in the middle of a restore'
      : verdict.kind === 'unproved'
        ? verdict.why
        : (current?.status?.readyReplicas ?? 0) < (current?.spec.replicas || 1) && 'is not Ready';
  if (doubt)
    throw new OperationError(
      `${workload} ${doubt}, so ${options.name} may have its only usable data. To delete that anyway, ${override}`,
    );
  return superseded(verdict);
}

/** The reason that allows deleting a volume set. @throws OperationError if there is none */
async function permitFor(
  context: Context,
  set: VolumeSet,
  options: ReleaseVolumesOptions,
  abandoned: RestoreRecord | undefined,
): Promise<Permit<'erase'>> {
  if (accepts(options, 'only-copy')) return lossAccepted(context);
  const permit = await checkSuperseded(context, set, options, abandoned);
  const { namespace } = set;
  const address = set.kind === 'workload' ? set.safetyCopy : undefined;
  if (address === undefined) return permit;
  context.report({ kind: 'step', step: 'checksum', description: `read back ${address}` });
  const flaw = await whyCopyIsUnproved(context, { address, namespace }, options.store);
  if (flaw)
    throw new OperationError(
      `${options.name} may have the only copy of the writes that a restore replaced, because its safety copy ${address} does not prove otherwise: ${flaw}. If the copy is in another store, name that with --store. To delete the volumes anyway, pass ${flagFor('only-copy')}`,
    );
  // Reading a large copy takes long enough for the database to lose its data meanwhile.
  return checkSuperseded(context, set, options, abandoned);
}

/** Withdraws the proofs that rest on this set, also those of the database's replicas in other StatefulSets. */
async function withdrawSupport(context: Context, set: VolumeSet): Promise<void> {
  const place = placeOf(set);
  if (!upholdsProofs(await readLedger(context, place), volumeNames(set))) return;
  const related = await relatedSets(context, place.namespace, place.name);
  for (const name of [place.name, ...related.map(nameOf)])
    await updateLedger(context, { ...place, name }, withoutSupport);
}

/**
 * Deletes kept claims, and with them the volumes whose reclaim policy is `Delete`. After a dry run, `deleted` names the
 * claims that would be deleted.
 * @throws OperationError
 */
export function releaseVolumes(
  options: ReleaseVolumesOptions,
  given: OperationContext,
): Promise<{ readonly deleted: readonly string[]; readonly warnings: readonly string[] }> {
  return locked(accepting(contextOf(given), options), 'release', options, async ({ context, set, sets, abandoned }) => {
    if (set === undefined) return { deleted: [], warnings: context.warnings };
    const unfinished = unfinishedSwap(sets, nameOf(set.workload));
    if (unfinished !== undefined)
      throw new OperationError(
        `a swap of the volumes of ${referenceTo(typed(set.workload))} is unfinished. Run that command again, or undo it: ${commandFor('use', unfinished.outgoing)}`,
      );
    const permit = await permitFor(context, set, options, abandoned);
    await checkNoPodWaits(context, set);
    if (options.dryRun) {
      await moversOn(context, set);
      return { deleted: parkedBindings(set).map(({ claim }) => nameOf(claim)), warnings: context.warnings };
    }
    await unmount(context, set);
    await withdrawSupport(context, set);
    return { deleted: await releaseSet(context, set, permit), warnings: context.warnings };
  });
}
