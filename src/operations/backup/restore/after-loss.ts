// Detects backups taken after a data loss. Scheduled backups continue after data is lost, so the newest backup may lack
// the very data that the user wants to restore.
import { hasHalved } from '../../base/fact.ts';
import type { Listed } from '../catalog.ts';
import type { Backup } from '../format.ts';
import { hasSameSource } from '../history/histories.ts';
import { byAge } from '../retention.ts';
import { ACCEPTED } from '../stores/store.ts';

/** A database's rows or keys, or else the files of the fullest claim, which do not depend on the number of members. */
function countOf({ spec, status: { contents, volumes = [] } }: Backup): { total: number; unit: string } | undefined {
  if (contents?.total !== undefined) return { total: contents.total, unit: 'rows or keys' };
  if (spec.method !== 'volumes' || volumes.length === 0) return undefined;
  return { total: Math.max(...volumes.map(({ entries }) => entries - 1)), unit: 'files' };
}

/**
 * Finds the newest backup in `earlier` that has more than twice as many rows, keys or files as `backup`. `earlier` must be
 * sorted newest first. Returns undefined if there is none, or if the user accepted the decrease with --accept-change.
 */
export function lastBeforeLoss(backup: Backup, earlier: readonly Backup[], all: readonly Listed[]): Backup | undefined {
  const now = countOf(backup);
  if (now === undefined) return undefined;
  const larger = earlier.find((each) => {
    const before = countOf(each);
    return before?.unit === now.unit && hasHalved(now.total, before.total);
  });
  return all.some((each) => each.backup === larger && each.files.includes(ACCEPTED)) ? undefined : larger;
}

export function whyMayFollowLoss(newest: Backup, all: readonly Listed[]): string | undefined {
  const larger = lastBeforeLoss(
    newest,
    byAge(all.map(({ backup }) => backup).filter((each) => hasSameSource(each, newest))),
    all,
  );
  if (larger === undefined) return undefined;
  const { total, unit } = countOf(newest)!;
  return `the newest backup has ${total} ${unit}, but ${larger.metadata.name} has ${countOf(larger)!.total}. If data was lost between them, name that backup instead${larger.status.log ? ', and add --at with the last time before the loss that "backup list" shows as recoverable' : ''}`;
}
