// Lets the backups of a restored or converted workload replace those of the workload that it came from.
import { parseTime } from '../../../base/time.ts';
import type { Backup } from '../format.ts';
import { hasOutlived, originIn, sharingLineage } from '../history/lineage.ts';
import { type Described, identityOf } from './change.ts';

/** A source in another cluster counts as gone once it has taken no backup for this long after the restore. */
const SILENCE_MS = 14 * 24 * 3_600_000;

/** Gives a backup the UIDs that its workload and claims have in `heir`, and the ID that upgrades gave its database. */
function withUidsOf(heir: Backup, backup: Backup): Backup {
  const present = new Map(Object.entries(heir.status.lineage!.origins).map(([uid, origin]) => [origin, uid]));
  const { spec, status } = backup;
  const claims = Object.entries(status.inventory?.claimUids ?? {});
  const claimUids = Object.fromEntries(claims.map(([name, uid]) => [name, present.get(originIn(backup, uid)) ?? uid]));
  const inventory = status.inventory && { inventory: { ...status.inventory, claimUids } };
  const identity = heir.status.lineage!.conversions?.[identityOf(backup) ?? ''];
  const contents = identity !== undefined && { contents: { ...status.contents, identity } };
  return { ...backup, spec: { ...spec, uid: heir.spec.uid }, status: { ...status, ...inventory, ...contents } };
}

/**
 * Returns the other backups as they compare with `taken`. `mayBeRunning` marks those whose workload `taken` succeeds,
 * but in another cluster, where it may still exist. They keep their own UIDs.
 */
export function inSuccession<T extends Described>(
  taken: Described,
  others: readonly T[],
  now: number,
): readonly (T & { readonly mayBeRunning?: true })[] {
  const all = [taken, ...others].flatMap(({ workloads }) => workloads ?? []);
  const completed = sharingLineage(all);
  const heirs = (taken.workloads ?? []).map(completed).filter(({ status }) => status.lineage !== undefined);
  const heirOf = (backup: Backup): Backup | undefined =>
    heirs.find(
      (heir) =>
        heir.spec.uid !== backup.spec.uid &&
        originIn(heir, heir.spec.uid) === originIn(completed(backup), backup.spec.uid) &&
        !hasOutlived(backup, heir.status.lineage!, all),
    );
  const succeeded = (backup: Backup): Backup => {
    const heir = heirOf(backup);
    return heir === undefined ? backup : withUidsOf(heir, completed(backup));
  };
  const isRecent = (heir: Backup | undefined): boolean =>
    now - parseTime(heir?.status.lineage?.restoredAt) < SILENCE_MS;
  const { cluster } = taken.backup.spec;
  return others.map((older) => {
    const { backup, workloads } = older;
    const isHere = cluster !== undefined && backup.spec.cluster === cluster;
    if (!isHere && workloads?.map(heirOf).some(isRecent)) return { ...older, mayBeRunning: true };
    return { ...older, backup: succeeded(backup), workloads: workloads?.map(succeeded) ?? null };
  });
}
