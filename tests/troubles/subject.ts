// What the matrix needs to know about a database.
import type { WriterClient } from '../rig/writer.ts';
import type { Stage } from './stage.ts';
import type { Trouble } from './troubles.ts';

/** Three members that hold the same data. `last` is the follower that a rollout or scale-down reaches first. */
export interface Cast {
  readonly leader: string;
  readonly replica: string;
  readonly last: string;
}

/** A trouble that has taken effect. */
export interface Situation {
  /** The member in trouble. Default: `replica`. */
  readonly member?: string;
  /**
   * What the trouble does to writes. The witness verifies `accepted` (the default) and `refused`. `quiet` is `accepted` without a
   * write until a member stops, so that no lag gives the trouble away. With `unreliable`, the trouble itself may stop them at any time.
   */
  readonly writes?: 'accepted' | 'quiet' | 'refused' | 'unreliable';
  /** `why` may also name this, because the database shows nothing else. `down`: the server refuses to start. */
  readonly looksLike?: Trouble | 'down';
  /** The user has set it up this way, so it is enough that `why` names it as a risk. */
  readonly isConfigured?: boolean;
  /** Nothing can be read before the repair, so the data is checked after it. */
  readonly unreadable?: boolean;
  /** Whether the data that only one member had still exists. */
  readonly keepsSoleCopy?: () => Promise<boolean>;
  /** Numbers that a backup must have, besides the writer's. */
  readonly alsoInBackup?: readonly number[];
  /** A backup must fail, and with this reason. */
  readonly backupRefusal?: RegExp;
  /** The database is installed again instead of repaired. */
  readonly isPermanent?: boolean;
  /** Runs after the injected faults are healed. Members may have restarted since the trouble began. */
  readonly repair?: () => Promise<unknown>;
}

export type Cause = (stage: Stage, cast: Cast) => Promise<Situation>;

export interface Subject {
  readonly name: string;
  /** The manifests are examples/EXAMPLE/EXAMPLE.yaml, or what this function returns. */
  readonly example: string | (() => object[]);
  /** The actions that are attempted. Default: all. */
  readonly actions?: readonly string[];
  /** The StatefulSets under the policy, with their replicas. The first gives the policy its name, and the last is scaled. */
  readonly sets: Readonly<Record<string, number>>;
  /** The replicas that a scale-down in trouble asks for. Default 1. */
  readonly fewest?: number;
  readonly image: string;
  /** Installs the release, and returns entries of an images.yaml. One is null if the host cannot provide it. */
  readonly install: () => readonly (object | null)[];
  /** Changes an object of the manifests in place. */
  readonly adapt?: (object) => void;
  /** Its tools take seconds to start. */
  readonly slow?: boolean;
  /** It has no switchover, so writes stop while the leader restarts. */
  readonly fixedLeader?: boolean;
  /** A rotation replaces the witness's password at once, because an account has only one. */
  readonly onePassword?: boolean;
  readonly client: WriterClient;
  /** Runs once the pods are Ready. */
  readonly prepare?: (stage: Stage) => Promise<unknown>;
  /** The members from which the cast is chosen. Default: all. */
  readonly group?: readonly string[];
  readonly leader: (stage: Stage) => Promise<string | undefined>;
  /** The numbers that one member stores. Absent if members cannot be read one by one. */
  readonly read?: (stage: Stage, pod: string) => Promise<readonly (number | string)[]>;
  /** The numbers that a client gets. Default: the adapter's `readAll`. */
  readonly readAll?: (stage: Stage) => Promise<readonly (number | string)[]>;
  /** Whether all members replicate. Default: each of them returns every write. */
  readonly replicates?: (stage: Stage) => Promise<boolean>;
  /** A further condition for counting as writable. */
  readonly serves?: (stage: Stage) => Promise<boolean>;
  /** The bytes by which a write is found in an uncompressed backup. Absent if the profile has no backup. */
  readonly inBackup?: (n: number) => string | Buffer;
  readonly hasPhysicalBackup?: boolean;
  /** The StatefulSet to back up, if it is not the one that is scaled. */
  readonly backedUp?: string;
  /** How to cause each trouble, or why it does not apply. */
  readonly troubles: Readonly<Record<Trouble, Cause | string>>;
}
