import { parseTime } from '../../base/time.ts';
import type { Backup } from './format.ts';

/** The newest first. */
export const byAge = (backups: readonly Backup[]): Backup[] =>
  [...backups].sort((a, b) => (a.status.holdsUntil < b.status.holdsUntil ? 1 : -1));

/**
 * The newest backup that holds no write after `moment` (RFC 3339, UTC). If a backup has no `endedAt`, its start time is
 * used.
 */
export const newestBefore = (backups: readonly Backup[], moment: string): Backup | undefined =>
  byAge(backups).find(({ status }) => parseTime(status.endedAt ?? status.holdsUntil) <= parseTime(moment));

/**
 * Whether a backup can be trusted. Its stored bytes must have been verified against a checksum taken at the source. Its
 * latest restore test, if any, must not have failed. Backups in format 1 lack that checksum, so they never pass.
 */
export const hasPassed = ({ status }: Backup): boolean =>
  status.source !== undefined && (status.readBack === true || status.verifiedAt !== undefined) && !status.testFailedAt;

/** How far a backup's timestamp may be ahead of this host's clock before it counts as being from the future. */
const SKEW_MS = 60_000;

export const isFromFuture = ({ status }: Backup, now: number): boolean => parseTime(status.holdsUntil) > now + SKEW_MS;
