import { parseTime } from '../../base/time.ts';
import type { Backup } from './format.ts';

/** The newest first. */
export const byAge = (backups: readonly Backup[]): Backup[] =>
  [...backups].sort((a, b) => (a.status.holdsUntil < b.status.holdsUntil ? 1 : -1));

/** The newest that holds no write after a time (RFC 3339, UTC). One without `endedAt` counts as of its start. */
export const newestBefore = (backups: readonly Backup[], moment: string): Backup | undefined =>
  byAge(backups).find(({ status }) => parseTime(status.endedAt ?? status.holdsUntil) <= parseTime(moment));

/** Its bytes were proved from the source to the store, and its latest test did not fail. Format 1 proved no bytes. */
export const hasPassed = ({ status }: Backup): boolean =>
  status.source !== undefined && (status.readBack === true || status.verifiedAt !== undefined) && !status.testFailedAt;

/** Clocks of different hosts may differ by this much without being reported. */
const SKEW_MS = 60_000;

export const isFromFuture = ({ status }: Backup, now: number): boolean => parseTime(status.holdsUntil) > now + SKEW_MS;

interface Rules {
  /** The backup that was just taken. Those with a later time stay, and do not count. */
  readonly taken: Backup;
  readonly keep: number;
  readonly since: number;
  isGood(backup: Backup): boolean;
  replaces(newer: Backup, older: Backup): boolean;
}

/** `unreplaced`: it is old, but has data that the newer ones lack. `verified`: it is old, but the last verified one of its data. */
type Fate = 'recent' | 'unreplaced' | 'verified' | 'outdated';

/** A backup is outdated once `keep` good ones that stay replace it, of which one is from `since` or earlier, and one is verified if it is. */
export function retentionOf(
  backups: readonly Backup[],
  { taken, keep, since, isGood, replaces }: Rules,
): ReadonlyMap<Backup, Fate> {
  const counting: Backup[] = [];
  // A restore to the start of that period needs the last backup before it.
  const areEnough = (newer: readonly Backup[]): boolean =>
    newer.length >= keep && newer.some(({ status }) => parseTime(status.holdsUntil) <= since);
  const isVerified = ({ status }: Backup): boolean => status.verifiedAt !== undefined;
  const fateOf = (backup: Backup): Fate => {
    if (!areEnough(counting)) return 'recent';
    const successors = counting.filter((newer) => replaces(newer, backup));
    if (!areEnough(successors)) return 'unreplaced';
    return isVerified(backup) && !successors.some(isVerified) ? 'verified' : 'outdated';
  };
  const fates = new Map<Backup, Fate>();
  for (const backup of byAge(backups)) {
    const fate = fateOf(backup);
    fates.set(backup, fate);
    if (fate !== 'outdated' && isGood(backup) && backup.status.holdsUntil <= taken.status.holdsUntil)
      counting.push(backup);
  }
  return fates;
}
