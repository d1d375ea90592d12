import { parseTime } from '../../base/time.ts';
import type { Backup } from './backup.ts';

/** The newest first. */
export const byAge = (backups: readonly Backup[]): Backup[] =>
  [...backups].sort((a, b) => (a.status.holdsUntil < b.status.holdsUntil ? 1 : -1));

/** The newest that has nothing of after a moment (RFC 3339, UTC). One that does not say when its copy ended counts as of its beginning. */
export const newestBefore = (backups: readonly Backup[], moment: string): Backup | undefined =>
  byAge(backups).find(({ status }) => parseTime(status.endedAt ?? status.holdsUntil) <= parseTime(moment));

/** Backups of a set that may go: all but the newest, and the newest of those whose data were read again. */
export function outdated(backups: readonly Backup[], keep: number): readonly Backup[] {
  const sorted = byAge(backups);
  const proved = sorted.find(({ status }) => status.verifiedAt !== undefined);
  return sorted.slice(keep).filter((backup) => backup !== proved);
}
