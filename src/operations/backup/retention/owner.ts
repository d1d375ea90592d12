// Each backup has an owner: the BackupSchedule that took it, or the command line. Only its owner's retention deletes it.
import type { Backup } from '../format.ts';
import { isUnowned } from '../old-formats.ts';

const COMMAND_LINE = 'command-line';
export const scheduleOwner = (name: string): string => `schedule/${name}`;

export type Ownership = Pick<Backup['spec'], 'owner' | 'keepsLog' | 'cluster'>;

/** A backup that is taken once, without retention, is never deleted. It must not hold the log forever. */
export const ownershipOf = (owner = COMMAND_LINE, hasRetention = false): Ownership => ({
  owner,
  ...((hasRetention || owner !== COMMAND_LINE) && { keepsLog: true }),
});

export const owned = (backup: Backup, ownership: Ownership | undefined): Backup => ({
  ...backup,
  spec: { ...backup.spec, ...ownership },
});

/**
 * Returns a test for whether a backup is subject to this owner's retention. Unowned backups go to a named owner
 * unless it declines them, and to the command line only if `others` shows no named owner.
 */
export function ownedBy(owner = COMMAND_LINE, others: readonly Backup[] = [], keepUnowned = false) {
  const isAlone = others.every((each) => isUnowned(each) || each.spec.owner === owner);
  const inherits = !keepUnowned && (owner !== COMMAND_LINE || isAlone);
  return (backup: Backup): boolean => (isUnowned(backup) ? inherits : backup.spec.owner === owner);
}
