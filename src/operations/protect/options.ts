import type { KubeObject } from '../../schema/object.ts';
import type { Reason } from '../base/reason.ts';

export interface ProtectOptions {
  readonly namespace: string;
  /** The StatefulSet's name. */
  readonly name: string;
  /** `s3://BUCKET/PREFIX`, `restic:REPOSITORY`, or `pvc:NAME` for a claim, which is created if it is missing. Default: no backups. */
  readonly store?: string | undefined;
  /** The size of the store's claim, if one is created. Default: twice the size of a member's claims. */
  readonly storeSize?: string | undefined;
  /** A Secret whose keys become environment variables of the Jobs. */
  readonly credentialsSecret?: string | undefined;
  /** A Secret with an age key under `key`. */
  readonly encryptionSecret?: string | undefined;
  /** In cron syntax. Default: backups every night, a restore test every Sunday, and no log shipping. */
  readonly schedule?: string | undefined;
  readonly testSchedule?: string | undefined;
  readonly logSchedule?: string | undefined;
  /** Creates a DataPolicy and a PodDisruptionBudget even if another operator controls the StatefulSet. */
  readonly gateOwned?: boolean | undefined;
  /** Return the plan, and change nothing. */
  readonly dryRun?: boolean | undefined;
  /** Called before anything is created or started; false cancels. Default: continue. */
  readonly confirm?: ((plan: ProtectPlan) => Promise<boolean>) | undefined;
  /** How long to wait for the first backup and its test. Default: 1 hour. */
  readonly timeoutMs?: number | undefined;
}

export interface ProtectPlan {
  readonly namespace: string;
  readonly name: string;
  readonly profile: string | null;
  /** The members that accepted the profile's login. */
  readonly loggedIn: readonly string[];
  /** The objects to create, in order. None holds a secret. */
  readonly create: readonly KubeObject[];
  /** The objects that exist and stay as they are, as `Kind namespace/name`. */
  readonly keep: readonly string[];
  /** The manifests to commit to Git: the objects to create, and those that `protect` created earlier. */
  readonly manifests: readonly KubeObject[];
  /** The names of the DataPolicy and the BackupSchedule, new or existing. */
  readonly policy: string | null;
  readonly schedule: string | null;
  /** What is unprotected even with these objects. */
  readonly unprotected: readonly Reason[];
}

export interface FirstBackup {
  /** `verified`: a restore test proved the contents of a backup that this call took. `unknown`: the wait timed out. */
  readonly state: 'verified' | 'unverified' | 'failed' | 'unknown';
  readonly path?: string | undefined;
  readonly rtoSeconds?: number | undefined;
}

export interface ProtectResult extends ProtectPlan {
  readonly done: boolean;
  /** Whether the DataPolicy was seen to control the StatefulSet's partition, which is how it holds back rollouts. */
  readonly gatesRollouts: boolean;
  /**
   * Whether unsafe evictions and pod deletions are blocked. True if the admission webhook answered a probe, or if the
   * cluster is a Perdure cluster, which needs no webhook.
   */
  readonly gatesDrains: boolean;
  readonly backup: FirstBackup | null;
}
