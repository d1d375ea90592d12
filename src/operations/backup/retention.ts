import { parseTime } from '../../base/time.ts';
import type { Backup } from './format.ts';
import { hasSourceChecksum, recoverableFrom } from './old-formats.ts';

/** The newest first. */
export const byAge = (backups: readonly Backup[]): Backup[] =>
  [...backups].sort((a, b) => (a.status.holdsUntil < b.status.holdsUntil ? 1 : -1));

/** The newest backup that holds no write after `moment` (RFC 3339, UTC). */
export const newestBefore = (backups: readonly Backup[], moment: string): Backup | undefined =>
  byAge(backups).find((backup) => parseTime(recoverableFrom(backup)) <= parseTime(moment));

/**
 * Whether a backup can be trusted. Its stored bytes must have been verified against a checksum taken at the source. Its
 * latest restore test, if any, must not have failed.
 */
export function hasPassed(backup: Backup): boolean {
  const { readBack, verifiedAt, testFailedAt } = backup.status;
  const wasRead = readBack === true || verifiedAt !== undefined;
  return hasSourceChecksum(backup) && wasRead && !testFailedAt;
}

/** How far a backup's timestamp may be ahead of this host's clock before it counts as being from the future. */
const SKEW_MS = 60_000;

export const isFromFuture = ({ status }: Backup, now: number): boolean => parseTime(status.holdsUntil) > now + SKEW_MS;
