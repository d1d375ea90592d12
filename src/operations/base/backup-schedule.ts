import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { parseLabelSelector } from '../../schema/selectors.ts';
import type { PolicyStatus } from './data-policy.ts';

const GROUP = { group: 'perdure.dev', version: 'v1alpha1' };
export const BACKUP_SCHEDULES: ResourceId = { ...GROUP, resource: 'backupschedules' };
export const BACKUPS: ResourceId = { ...GROUP, resource: 'backups' };

/** An annotation for BackupSchedules. Each new value starts a backup, and then its restore test. */
export const RUN_NOW_ANNOTATION = 'perdure.dev/run-now';

/** The label on a Job and its pods that holds their schedule's UID. */
export const SCHEDULE_LABEL = 'perdure.dev/backup-schedule';

export const TASKS = ['backup', 'log', 'test'] as const;
export type Task = (typeof TASKS)[number];

/** The ServiceAccount that `protect` creates for a workload's backups. */
export const backupAccountOf = (workload: string): string => `perdure-backup-${workload}`;

export interface ScheduleSpec {
  readonly target?: {
    readonly statefulSet?: string;
    readonly deployment?: string;
    readonly helmRelease?: string;
    readonly selector?: string;
  };
  readonly store: string;
  readonly storeClaim?: string;
  readonly credentialsSecret?: string;
  readonly credentialFiles?: readonly string[];
  readonly storeSettings?: Readonly<Record<string, string>>;
  readonly storeCA?: { readonly secret?: string; readonly configMap?: string; readonly key?: string };
  readonly encryptionKey?: { readonly secret: string; readonly key?: string };
  readonly serviceAccountName: string;
  readonly image?: string;
  readonly moverImage?: string;
  readonly resticImage?: string;
  readonly imagePullSecrets?: readonly string[];
  readonly resources?: object;
  readonly podLabels?: Readonly<Record<string, string>>;
  readonly podAnnotations?: Readonly<Record<string, string>>;
  readonly timeZone?: string;
  readonly timeout?: string;
  readonly pendingTimeout?: string;
  readonly suspend?: boolean;
  readonly accept?: readonly string[];
  readonly backup: {
    readonly schedule: string;
    readonly withSecrets?: boolean;
    readonly physical?: boolean;
    readonly snapshots?: string;
    readonly volumes?: 'only';
  };
  readonly log?: { readonly schedule: string };
  readonly test?: { readonly schedule: string; readonly namespace?: string; readonly storageClass?: string };
  readonly retention?: { readonly count?: number; readonly age?: string; readonly acceptChanges?: readonly string[] };
  readonly objectives?: { readonly rpo?: string; readonly rto?: string };
}

/** Why a run is doing no work. */
export interface HoldUp {
  /** A `Silent` run has a running pod, which reports no progress. Some slow steps look the same. */
  readonly kind: 'NotRunning' | 'Silent';
  readonly why: string;
}

export interface ActiveRun {
  readonly job: string;
  /** When the run was due. */
  readonly dueAt: string;
  /** True once the run's Job has been created, so that the Job is never created a second time. */
  readonly created?: boolean;
  /** True if a restore test follows this run. */
  readonly thenTest?: boolean;
  /** True if the target or store was edited during this run. Its result is then ignored. */
  readonly outdated?: boolean;
  readonly holdUp?: (HoldUp & { readonly since: string }) | undefined;
}

export interface TaskStatus {
  /** The last scheduled time that was either run or counted as skipped. */
  readonly lastScheduleTime?: string;
  /** An extra run was requested outside the schedule. It starts as soon as possible. */
  readonly requested?: 'Run' | 'RunAndTest' | undefined;
  /** The run that is in progress. It is stored in the status before its Job is created. */
  readonly active?: ActiveRun | undefined;
  readonly lastJob?: string;
  readonly lastSuccessTime?: string | undefined;
  /** How long the last successful run took. */
  readonly lastSeconds?: number | undefined;
  /** How many runs since then were replaced because they were silent. */
  readonly silentRuns?: number | undefined;
  /** Set while the task's latest run has failed. */
  readonly error?: string | undefined;
  /** Set while the task's latest run has done its work, but has found a harm. */
  readonly harm?: string | undefined;
  readonly succeeded?: number;
  readonly failed?: number;
  readonly skipped?: number;
}

/** A period in which every point in time can be restored. */
export interface RecoveryWindow {
  readonly from: string;
  readonly until: string;
}

export interface ScheduleStatus {
  readonly observedGeneration?: number;
  readonly tasks?: { readonly [T in Task]?: TaskStatus };
  readonly lastBackup?: {
    readonly holdsUntil: string;
    readonly path?: string;
    readonly consistency?: string;
    readonly format?: string;
    readonly retentionWarning?: string;
  };
  /** All writes up to this time are in the newest backup, or in the log that was archived after that backup. */
  readonly holdsUntil?: string;
  /** The latest windows in the store, oldest first, as the last backup or log run found them. */
  readonly windows?: readonly RecoveryWindow[];
  readonly lastTest?: {
    readonly time: string;
    readonly verified: boolean;
    readonly onlyBaseVerified?: boolean;
    readonly path?: string;
    readonly rtoSeconds?: number;
  };
  readonly verifiedAt?: string;
  /**
   * The requests that have already triggered a backup, so that they do not trigger another:
   * - `annotation` is the last value of `RUN_NOW_ANNOTATION`.
   * - `brokenLogAt` is when a broken log last asked for a backup.
   * - `rollout` is the revision of the last rollout that waited for a backup.
   *
   * `scope` is the backup target and store that this status describes, and `scopeChangedAt` is when either last
   * changed. `logSince` is when the log could first be shipped. `standbyUntil` and `replaced` are from the reports of
   * runs. These fields are inside `handled` because every release's CRD preserves unknown fields here.
   */
  readonly handled?: {
    readonly annotation?: string;
    readonly brokenLogAt?: string;
    readonly logSince?: string | undefined;
    readonly rollout?: string;
    readonly scope?: string;
    readonly scopeChangedAt?: string;
    readonly standbyUntil?: string | undefined;
    readonly replaced?: (NonNullable<RunReport['replaced']> & { readonly seenAt: string }) | undefined;
  };
  readonly conditions?: PolicyStatus['conditions'];
}

export interface BackupSchedule extends KubeObject {
  readonly spec: ScheduleSpec;
  readonly status?: ScheduleStatus;
}

/** What `backup` and `restore` write to `--report-file`. It fits a container's termination message. */
export interface RunReport {
  readonly error?: string;
  /** What a run that finished has found. Its exit status is 2. */
  readonly harm?: string;
  /** True if the database's log cannot be archived any further until a new backup is taken. */
  readonly needsBackup?: boolean;
  readonly path?: string;
  readonly holdsUntil?: string;
  readonly consistency?: string;
  /** The on-disk format of the database that was backed up. */
  readonly format?: string;
  /** The reason why some backups are kept longer than the retention rules require. */
  readonly retentionWarning?: string;
  readonly windows?: readonly RecoveryWindow[];
  readonly verified?: boolean;
  readonly onlyBaseVerified?: boolean;
  readonly rtoSeconds?: number;
  /** A standby follows the log until at least this time. */
  readonly standbyUntil?: string;
  /** A standby has taken the place of the workload with this UID, and has its writes until `holdsUntil`. */
  readonly replaced?: { readonly uid: string; readonly time: string; readonly holdsUntil: string } | undefined;
  /** From the Job of a Standby: the database is in service in this cluster. */
  readonly leads?: boolean;
}

/** Returns the kind and name of what a schedule backs up, as in `perdure backup KIND/NAME`. */
export function subjectOf({ metadata, spec }: BackupSchedule): { readonly kind: string; readonly name: string } {
  const { statefulSet, deployment, helmRelease, selector } = spec.target ?? {};
  const own = metadata.name ?? '';
  if (deployment !== undefined) return { kind: 'deploy', name: deployment };
  if (helmRelease !== undefined) return { kind: 'release', name: helmRelease };
  return selector === undefined ? { kind: 'sts', name: statefulSet ?? own } : { kind: 'app', name: own };
}

/** Whether a schedule backs up this StatefulSet, by itself or as part of an application. */
export function covers(schedule: BackupSchedule, { metadata }: Pick<KubeObject, 'metadata'>): boolean {
  const { kind, name } = subjectOf(schedule);
  if (kind === 'sts') return name === metadata.name;
  if (kind === 'release') return metadata.annotations?.['meta.helm.sh/release-name'] === name;
  try {
    return kind === 'app' && parseLabelSelector(schedule.spec.target?.selector ?? '').matches(metadata.labels);
  } catch {
    return false;
  }
}

/** On a workload that was restored without the schedule that it had. The value is its UID, so a copy does not count. */
export const UNPROTECTED_ANNOTATION = 'perdure.dev/unprotected';

/**
 * Whether a backup's path can go into a suggested command. Any user who can write the object can set the path, so it must not
 * look like an option. Only a Job can reach a restic repository on a claim.
 */
export const isReachablePath = (path: string | undefined): path is string =>
  !!path && !path.startsWith('-') && !path.startsWith('restic:/backups');

/** The schedules that back up a StatefulSet, among the objects that were listed beside it. */
export const schedulesOf = (
  set: Pick<KubeObject, 'metadata'>,
  { beside = [] }: { readonly beside?: readonly KubeObject[] },
): readonly BackupSchedule[] =>
  (beside.filter(({ kind }) => kind === 'BackupSchedule') as BackupSchedule[]).filter(
    (each) => each.metadata.namespace === set.metadata.namespace && each.spec !== undefined && covers(each, set),
  );
