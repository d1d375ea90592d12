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

interface Retention {
  /** The newest, down to and including the last one that counts. */
  readonly recent: readonly Backup[];
  readonly outdated: readonly Backup[];
}

/** Keeps all backups until `keep` good ones are newer, those from `since` on, and always the last verified one. */
export function retentionOf(
  backups: readonly Backup[],
  keep: number,
  isGood = hasPassed,
  since = Number.POSITIVE_INFINITY,
): Retention {
  const sorted = byAge(backups);
  const good = sorted.filter(isGood);
  // A restore to the start of that period needs the last backup before it.
  const last = good.slice(keep - 1).find(({ status }) => parseTime(status.holdsUntil) <= since);
  const end = last === undefined ? sorted.length : sorted.indexOf(last) + 1;
  const verified = sorted.filter(({ status }) => status.verifiedAt !== undefined);
  // A test can fail for a reason that is not the backup's, so the newest stays either way.
  const protectedOnes = [verified[0], verified.find(({ status }) => !status.testFailedAt)];
  return { recent: sorted.slice(0, end), outdated: sorted.slice(end).filter((each) => !protectedOnes.includes(each)) };
}
