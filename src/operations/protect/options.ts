import type { KubeObject } from '../../schema/object.ts';
import type { SavedSchedule } from '../backup/saved-schedules.ts';
import type { ScheduleSpec } from '../base/backup-schedule.ts';
import type { Reason } from '../base/reason.ts';
import type { Acceptance } from '../custody/risks.ts';
import type { WorkloadKind } from '../workload/workload.ts';

export interface ProtectOptions extends Acceptance {
  readonly namespace: string;
  /** The workload's name. */
  readonly name: string;
  /** Default: StatefulSet. A Deployment must have one replica, and gets only backups. */
  readonly kind?: WorkloadKind | undefined;
  /** A bucket (`s3://`, `az://` or `gs://`), `restic:REPOSITORY`, or `pvc:NAME` for a claim, which is created if it is missing. Default: no backups. */
  readonly store?: string | undefined;
  /** The size of the store's claim, if one is created. Default: twice the size of a member's claims. */
  readonly storeSize?: string | undefined;
  /** A Secret whose keys become environment variables of the Jobs. */
  readonly credentialsSecret?: string | undefined;
  /**
   * The cloud identity of the Jobs, instead of keys: the ARN of an IAM role, the client ID of an Azure managed identity,
   * the address of a Google service account, or `pod` if the cloud knows the ServiceAccount by its name.
   */
  readonly identity?: string | undefined;
  /** The CA of the store's endpoint: `secret/NAME[/KEY]` or `configmap/NAME[/KEY]`. Default key: `ca.crt`. */
  readonly storeCa?: string | undefined;
  /** The image from which the Jobs and movers get restic. */
  readonly resticImage?: string | undefined;
  /** A Secret with an age key under `key`. */
  readonly encryptionSecret?: string | undefined;
  /**
   * The user's copy of the key. If the file is missing, it is created with the key of the schedule's Secret, or a new one.
   * If that Secret is missing, it is created from the file.
   */
  readonly keyFile?: string | undefined;
  /** In cron syntax. Default: backups every night, a restore test every Sunday, and the log every three minutes. */
  readonly schedule?: string | undefined;
  readonly testSchedule?: string | undefined;
  /** If this is set, a log that cannot be shipped is an error. Otherwise it is listed in `unprotected`. */
  readonly logSchedule?: string | undefined;
  /** If false, the log is not shipped. */
  readonly log?: boolean | undefined;
  /** Lets the Jobs create pods even if no backup needs one. Large backups then bypass the API server. */
  readonly allowMovers?: boolean | undefined;
  /** True makes commits wait for a standby, and lets the operator replace a lost leader. False ends that. Default: no change. */
  readonly failover?: boolean | undefined;
  /** With `failover`, how many standbys the operator runs beside a single server. Default: as many as it has, or 2. */
  readonly standbys?: number | undefined;
  /** Creates a DataPolicy and a PodDisruptionBudget even if another operator controls the StatefulSet. */
  readonly gateOwned?: boolean | undefined;
  /** If false, a database that only its processes identify is not annotated, and so has no profile. */
  readonly annotate?: boolean | undefined;
  /** Return the plan, and change nothing. */
  readonly dryRun?: boolean | undefined;
  /** Called before anything is created or started; false cancels. Default: continue. */
  readonly confirm?: ((plan: ProtectPlan) => Promise<boolean>) | undefined;
  /** How long to wait for the first backup and its test. Default: 1 hour. */
  readonly timeoutMs?: number | undefined;
}

export type AccessFields = Pick<
  ScheduleSpec,
  'credentialFiles' | 'storeSettings' | 'storeCA' | 'podLabels' | 'resticImage'
>;

/** The options, with what `recover` and the check of the log add to them. */
export interface Order extends ProtectOptions {
  /** The schedule to bring back. Its store, Secrets, ServiceAccount and test namespace are replaced. */
  readonly saved?: SavedSchedule | undefined;
  readonly access?: AccessFields | undefined;
  /** The new schedule gets no retention. */
  readonly keepsAll?: boolean | undefined;
  readonly testStorageClass?: string | undefined;
  /** The schedule stays as it is even if its first run fails. */
  readonly keepsFailed?: boolean | undefined;
  readonly whyNoLog?: string | undefined;
}

export interface FailoverPlan {
  readonly leader: string;
  /** A commit will wait for one of these. */
  readonly standbys: readonly string[];
  /** How long that takes now, as measured. Null if no standby has replied. */
  readonly waitMs: number | null;
  /** Why each other member cannot take over. */
  readonly leftOut: readonly Reason[];
  /** How long the leader's probes keep a new pod out of its Services, at least. Absent if that is short. */
  readonly probeDelay?: { readonly probe: string; readonly seconds: number };
  /** Present if the operator runs the standbys. */
  readonly runs?: {
    readonly set: string;
    /** Of each standby's claim. */
    readonly size: string;
    /** None runs yet, so `waitMs` is the time that the leader's own disk takes. */
    readonly isNew: boolean;
    readonly addsRule?: { readonly file: string; readonly rule: string };
  };
}

export interface FailoverOutcome {
  /** `unknown`: the operator has not confirmed what was asked. */
  readonly state: 'armed' | 'off' | 'unknown';
  readonly message: string;
}

export interface KeyPlan {
  readonly file: string;
  readonly secret: string;
  readonly entry: string;
  readonly writesFile: boolean;
  readonly createsSecret: boolean;
}

export interface ProtectPlan {
  readonly kind: WorkloadKind;
  readonly namespace: string;
  readonly name: string;
  readonly profile: string | null;
  /** The members that accepted the profile's login. */
  readonly loggedIn: readonly string[];
  /** The objects to create, in order. None holds a secret. */
  readonly create: readonly KubeObject[];
  readonly key?: KeyPlan;
  /** The roles that an earlier run created, with the rules that they lack. */
  readonly widen?: readonly KubeObject[];
  /** The objects that exist and stay as they are, as `Kind namespace/name`. */
  readonly keep: readonly string[];
  /** The manifests to commit to Git: the objects to create, and those that `protect` created earlier. */
  readonly manifests: readonly KubeObject[];
  /** The names of the DataPolicy and the BackupSchedule, new or existing. */
  readonly policy: string | null;
  readonly schedule: string | null;
  /** The log schedule that is added to an existing BackupSchedule. */
  readonly addsLog?: string;
  /** The settings that members get without a restart, because the log needs them. `undoWith` takes one back. */
  readonly settings?: readonly {
    readonly member: string;
    readonly name: string;
    readonly value: string;
    readonly undoWith: string;
  }[];
  /** The value of the annotation `perdure.dev/data-profile` that the workload gets. `manifests` depend on it. */
  readonly addsProfile?: string;
  /** The image has no shell, so pods get an ephemeral container that lends them one. */
  readonly lendsShell?: boolean;
  readonly armsFailover?: FailoverPlan;
  /** What to grant in the cloud, if the Jobs have no keys. */
  readonly grants?: readonly string[];
  /** What is unprotected even with these objects. */
  readonly unprotected: readonly Reason[];
}

export interface FirstBackup {
  /** `verified`: a restore test proved the contents of a backup that this call took. `unknown`: the wait timed out. */
  readonly state: 'verified' | 'unverified' | 'failed' | 'unknown';
  readonly path?: string | undefined;
  /** What `perdure restore` takes. It differs from `path`, which is what the Jobs see, if the store is a claim. */
  readonly address?: string | undefined;
  readonly rtoSeconds?: number | undefined;
  /** When the log is shipped. Set only if this call shipped it, and the restore test replayed it. */
  readonly logSchedule?: string | undefined;
}

export interface ProtectResult extends ProtectPlan {
  readonly done: boolean;
  /** The new schedule failed, so the objects of `create` were deleted again. `unprotected` names any that stay. */
  readonly undone?: boolean;
  /** Whether the DataPolicy was seen to control the StatefulSet's partition, which is how it holds back rollouts. */
  readonly gatesRollouts: boolean;
  /**
   * Whether unsafe evictions and pod deletions are blocked. True if the admission webhook answered a probe, or if the
   * cluster is a Perdure cluster, which needs no webhook.
   */
  readonly gatesDrains: boolean;
  readonly backup: FirstBackup | null;
  /** Present if the option `failover` was given. */
  readonly failover?: FailoverOutcome;
}
