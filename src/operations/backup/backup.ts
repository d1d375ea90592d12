import type { LogSpan } from './log.ts';

/** What stands beside the data of a backup: enough for another cluster. */
export interface Backup {
  readonly apiVersion: 'perdure.dev/v1alpha1';
  readonly kind: 'Backup';
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    readonly statefulSet: string;
    /** Of the set: another of the same name has backups of its own. */
    readonly uid?: string | undefined;
    readonly profile: string;
    readonly member: string;
    /** How all but this description is encrypted; a copy of the description is, too. */
    readonly encryption?: 'age';
  };
  readonly status: BackupStatus;
}

export interface BackupStatus {
  /** All that the leader had acknowledged by then is in it. */
  readonly holdsUntil: string;
  /** When the copy was complete: nothing that was written later is in it. */
  readonly endedAt?: string;
  /** Where its log was by then, in the unit of the profile. */
  readonly position: number | null;
  readonly version: string | null;
  readonly format: string | null;
  /** Which part of the log it spans. A piece of the log is described as a backup is. */
  readonly log?: LogSpan;
  /** Of the data as they lie in the store. */
  readonly bytes: number;
  readonly sha256: string;
  /** When it was last restored, and its data read. */
  readonly verifiedAt?: string;
  /** From the order to the first answer. */
  readonly restoreSeconds?: number;
}
