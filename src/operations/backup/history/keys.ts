// A time counts as recoverable only if one key opens both the backup and the log up to that time.

import { sha256Hex } from '../../../base/hash.ts';
import { deepEqual } from '../../../base/json.ts';
import type { Backup } from '../format.ts';
import { recipientsOf } from '../old-formats.ts';

/** The IDs of the keys that open something. */
export type KeySet = readonly string[] | 'unknown' | 'unencrypted';

/** A public key is not stored, because it would let anyone who can write to the store forge a backup. */
export const keyIdsOf = (recipients: readonly Buffer[]): readonly string[] =>
  [...new Set(recipients.map((each) => sha256Hex(each.toString('hex')).slice(0, 8)))].sort();

export const keysOf = (backup: Backup): KeySet =>
  backup.spec.encryption === undefined ? 'unencrypted' : recipientsOf(backup);

export const hasKeys = (backup: Backup, recipients: readonly Buffer[] | null): boolean =>
  deepEqual(keysOf(backup), recipients === null ? 'unencrypted' : keyIdsOf(recipients));

/** The keys that open both. Undefined if there is none. */
export function commonKeys(a: KeySet, b: KeySet): KeySet | undefined {
  if (a === 'unencrypted' || b === 'unencrypted') return a === b ? a : undefined;
  if (a === 'unknown' || b === 'unknown') return a === 'unknown' ? b : a;
  const common = a.filter((each) => b.includes(each));
  return common.length === 0 ? undefined : common;
}

export function backupsByKey(backups: readonly Backup[]) {
  const idsOf = (backup: Backup): readonly string[] => (backup.spec.encryption ? [recipientsOf(backup)].flat() : []);
  return [...new Set(backups.flatMap(idsOf))].map((id) => ({
    id,
    backups: backups.filter((each) => idsOf(each).includes(id)).map(({ metadata }) => metadata.name),
  }));
}
