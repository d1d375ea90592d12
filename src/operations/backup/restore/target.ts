import type { VolumeLayout } from '../../../api/shared/volume-layout.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Quiet } from '../../databases/background-work.ts';
import type { BackupMethod } from '../../databases/backup-method.ts';
import type { DataProfile } from '../../members/index.ts';
import type { FieldManagers } from '../field-managers.ts';
import type { ChosenVolumes } from './choose-volumes.ts';
import type { Mode } from './mode.ts';
import type { Sizes } from './reshape.ts';
import type { Storage } from './storage.ts';

/** The label that allows a restore test to overwrite and delete objects in a namespace. */
export const TEST_LABEL = 'perdure.dev/restore-test';

export interface TargetOptions {
  readonly sourceIsGone?: boolean | undefined;
  readonly storageClass?: string | undefined;
  /**
   * How the root directory of a new volume is set up on a Perdure cluster. A restore test defaults to `disk`, which is
   * owned by root and contains lost+found. The test then hits the same problems as a restore onto a real disk.
   */
  readonly volumeLayout?: VolumeLayout | undefined;
  /** Another name for the workload. Its Services, ConfigMaps, Secrets, claims and labels change with it. */
  readonly name?: string | undefined;
  /** Restores only this member, by its name at the source. */
  readonly member?: string | undefined;
  /** New sizes for the claims, keyed by volume name. The key `*` applies to all volumes. */
  readonly sizes?: Sizes | undefined;
  /** Goes back to the backup's Secrets, and so to the passwords and tokens of its time. */
  readonly oldSecrets?: boolean | undefined;
  /** If false, a restore test of a volume backup starts no member. */
  readonly start?: boolean | undefined;
}

/** The period that a replayed log covers, in RFC 3339. */
interface Period {
  readonly from: string;
  readonly until: string;
}

export interface Choices extends TargetOptions {
  readonly namespace: string;
  readonly mode: Mode;
  /** Present if a log is replayed. */
  readonly replayed?: Period | undefined;
  /** True if the restore covers several workloads and this workload is not the first. */
  readonly isLaterPart?: boolean;
  /** When restoring one part of an application, this holds the objects of all parts. */
  readonly peers?: readonly KubeObject[] | undefined;
  /** The Secrets that the parts before this one provide. */
  readonly earlierSecrets?: readonly KubeObject[] | undefined;
  /** The manifests that the store has from after this backup, the newest first. */
  readonly later?: readonly (readonly KubeObject[])[];
}

/** What a restore creates, and where. */
export interface Target extends ChosenVolumes {
  readonly namespace: string;
  readonly mode: Mode;
  /** True for a copy under another namespace or name, unless it is a test or is restored in place. */
  readonly replacesNothing: boolean;
  /**
   * True if the workload stores another database's metadata, as ZooKeeper does for Kafka. Such a workload has to start
   * without data, so the restore must not reuse any existing claim.
   */
  readonly startsEmpty: boolean;
  readonly profile: DataProfile | undefined;
  /** The profile's commands for restoring the database. Undefined if the backup has only volumes. */
  readonly commands: BackupMethod | undefined;
  /** All objects except the StatefulSet and the claims, without a namespace. */
  readonly objects: readonly KubeObject[];
  readonly peers: readonly KubeObject[];
  /** The Secrets that the target has, and that stay as they are. */
  readonly keptSecrets: readonly string[];
  /** True if the user chose to go back to the passwords of the backup. */
  readonly oldSecrets: boolean;
  /** The Secrets that overwrite any of the same name. */
  readonly replacedSecrets: readonly string[];
  /** How the database's background work is turned off, in a test or a copy. */
  readonly quiet?: Quiet | undefined;
  /** True if the restore replaces the very database that the backup was taken from. */
  readonly replacesSource?: boolean;
  /** Where the objects differ from those in the backup. */
  readonly changed: readonly string[];
  readonly storage: Storage;
  /** The period whose log is replayed on top of the backup, if any. */
  readonly replayed: Period | undefined;
  readonly fieldManagers: FieldManagers;
  /**
   * True if a restore test must call `isolate` (isolate.ts) before it runs any container. `isolate` may modify the next
   * two fields, to restrict the test if it cannot confirm that NetworkPolicies are enforced.
   */
  readonly needsIsolation: boolean;
  set: StatefulSet;
  /** Why a test starts no member. */
  staysStopped: string | undefined;
}

export interface DatabaseTarget extends Target {
  readonly profile: DataProfile;
  readonly commands: BackupMethod;
}
