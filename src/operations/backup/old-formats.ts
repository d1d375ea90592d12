// What the backups of earlier releases lack, and what follows from that.
//
// `upgraded` adds what a format implies, as `backup.yaml` is read. A fact that was never recorded stays absent, so that
// no listing or record shows it as known. The other functions say what to do without such a fact.
import type { Omission } from '../workload/survey.ts';
import type { Backup } from './format.ts';

/**
 * Format 1 lacks the field `formatVersion` and the proofs described in docs/reference/backups.md. Format 2 does not
 * support compression, volume backups or application backups.
 */
export const formatVersionOf = ({ spec }: Backup): number => spec.formatVersion ?? 1;

/** Before format 3, log pieces were gzipped without setting `spec.compression`. */
export function upgraded(backup: Backup, isLogPiece: boolean): Backup {
  const isGzipped = isLogPiece && formatVersionOf(backup) < 3;
  return isGzipped ? { ...backup, spec: { ...backup.spec, compression: 'gzip' } } : backup;
}

/** The earliest time to which a backup can be restored. If its end is not recorded, its start is used. */
export const recoverableFrom = ({ status }: Backup): string => status.endedAt ?? status.holdsUntil;

export const hasSourceChecksum = ({ status }: Backup): boolean => status.source !== undefined;
export const NO_SOURCE_CHECKSUM = 'format 1 has no checksum from the source';

export const whyNoContents = ({ status }: Backup): string =>
  status.contents?.unknown ?? 'a backup of format 1 records no contents';

export const omissionsOf = ({ status }: Backup): readonly Omission[] =>
  status.inventory?.notSaved ?? [
    { name: "anything but the database's own backup", reason: 'unknown: a backup of format 1 has no inventory' },
  ];

/** Whether the backup was taken from one of the claims with these UIDs, or records none. */
export function mayBeOfClaims({ status }: Backup, uids: readonly string[]): boolean {
  const saved = Object.values(status.inventory?.claimUids ?? {});
  return saved.length === 0 || uids.some((uid) => saved.includes(uid));
}

/** The IDs of the keys that an encrypted backup was written for. */
export const recipientsOf = ({ spec }: Backup): readonly string[] | 'unknown' => spec.keyIds ?? 'unknown';

/** Whether retention has to decide whose backup this is. */
export const isUnowned = ({ spec }: Backup): boolean => spec.owner === undefined;

/** Whether the values of any Secrets in this backup are in the clear, which is no reason to keep it. */
export const mayExposeSecrets = ({ spec }: Backup): boolean => !spec.encryption;

/** Whether a piece's measurement is in its description, instead of a file of its own. */
export const hasInlineMeasurement = ({ status }: Backup): boolean => status.contents !== undefined;
