// A Standby keeps a copy of a database that runs in another cluster. Failover's standbys are in standby-set.ts.
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import type { ScheduleSpec } from './backup-schedule.ts';
import type { PolicyStatus } from './data-policy.ts';

export const STANDBYS: ResourceId = { group: 'perdure.dev', version: 'v1alpha1', resource: 'standbys' };

/** The label on a standby's claims, pod and record. Its value is the name of the Standby. */
export const STANDBY_LABEL = 'perdure.dev/standby-copy';

/** The class of a claim that keeps a database from starting in a cluster where it does not lead. It never binds. */
export const HELD_CLASS = 'standby.perdure.dev';

export const isHeldClaim = ({ spec }: KubeObject): boolean => spec.storageClassName === HELD_CLASS;

/** On such a claim, if it has replaced a volume in service: when that was. */
export const HELD_AT_ANNOTATION = 'perdure.dev/held-at';

/** On a StatefulSet that is being stopped in order to hold it. It may not be scaled up until this time. */
export const STOPPING_ANNOTATION = 'perdure.dev/stopping-until';

/** On a promoted StatefulSet, whose log can be shipped before its first backup. The value is its lasting UID. */
export const PROMOTED_ANNOTATION = 'perdure.dev/promoted';

/** The fields with which a Job reaches its store. They mean the same in a BackupSchedule. */
export const JOB_FIELDS = [
  'store',
  'credentialsSecret',
  'credentialFiles',
  'storeSettings',
  'storeCA',
  'encryptionKey',
  'serviceAccountName',
  'image',
  'moverImage',
  'imagePullSecrets',
  'resources',
  'podLabels',
  'podAnnotations',
] as const;

export interface StandbySpec extends Pick<ScheduleSpec, (typeof JOB_FIELDS)[number] | 'suspend'> {
  readonly storageClass?: string | undefined;
  readonly maxDataAge?: string;
}

export interface StandbyStatus {
  readonly observedGeneration?: number;
  /** `Leader` while the database is in service in this cluster. */
  readonly role?: 'Standby' | 'Leader';
  /** The standby has all writes up to this time. */
  readonly holdsUntil?: string | undefined;
  readonly run?: {
    readonly number: number;
    readonly job: string;
    readonly startedAt: string;
    readonly endedAt?: string | undefined;
    /** Since when its Job has had no running pod. */
    readonly heldUpSince?: string | undefined;
  };
  /** Why the last run that ended has failed. */
  readonly error?: string | undefined;
  readonly conditions?: PolicyStatus['conditions'];
}

export interface Standby extends KubeObject {
  readonly spec: StandbySpec;
  readonly status?: StandbyStatus;
}

export const standbyAccountOf = (name: string): string => `perdure-standby-${name}`;

/** The reasons of the condition `Current` while the operator has to start the database again, or to hold it. */
export const RETURNING = 'Returning';
export const STOPPING = 'Stopping';

export const hasDeadCutOver = ({ status }: KubeObject): boolean =>
  (status as StandbyStatus | undefined)?.conditions?.some(
    ({ reason }) => reason === RETURNING || reason === STOPPING,
  ) === true;

/** Whether a run of this BackupSchedule has found that a standby has replaced its database. */
export const isReplaced = ({ status }: KubeObject): boolean => status?.handled?.replaced !== undefined;
