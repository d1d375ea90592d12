import type {
  MutatingWebhookConfiguration,
  ValidatingWebhookConfiguration,
} from '../../api/generated/types/admissionregistration.ts';
import type {
  ControllerRevision,
  DaemonSet,
  Deployment,
  ReplicaSet,
  StatefulSet,
} from '../../api/generated/types/apps.ts';
import type {
  Event,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodTemplateSpec,
  Service,
} from '../../api/generated/types/core.ts';
import type { EndpointSlice } from '../../api/generated/types/discovery.ts';
import type { PodDisruptionBudget } from '../../api/generated/types/policy.ts';
import type { PriorityClass } from '../../api/generated/types/scheduling.ts';
import type { StorageClass, VolumeAttachment } from '../../api/generated/types/storage.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { ContainerLog, VolumeUsage } from './evidence.ts';
import type { SetDataFacts } from './member-facts.ts';
import type { Triage } from './triage.ts';

export type {
  MutatingWebhookConfiguration,
  ValidatingWebhookConfiguration,
} from '../../api/generated/types/admissionregistration.ts';
export type { ControllerRevision, Deployment, StatefulSet } from '../../api/generated/types/apps.ts';
export type {
  ConfigMap,
  Container,
  ContainerStatus,
  Event,
  Node,
  NodeSelector,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Probe,
  ResourceQuota,
  Secret,
  Service,
} from '../../api/generated/types/core.ts';
export type { EndpointSlice } from '../../api/generated/types/discovery.ts';
export type { PodDisruptionBudget } from '../../api/generated/types/policy.ts';
export type { PriorityClass } from '../../api/generated/types/scheduling.ts';
export type { StorageClass, VolumeAttachment } from '../../api/generated/types/storage.ts';

export interface Lease extends KubeObject {
  readonly spec?: { readonly renewTime?: string; readonly leaseDurationSeconds?: number };
}

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
}

export interface Job extends KubeObject {
  readonly spec: {
    readonly template: PodTemplateSpec;
    readonly suspend?: boolean;
    readonly parallelism?: number;
    readonly completions?: number;
    readonly backoffLimit?: number;
  };
  readonly status: {
    readonly conditions?: readonly Condition[];
    readonly active?: number;
    readonly succeeded?: number;
    readonly failed?: number;
  };
}

export interface CronJob extends KubeObject {
  readonly spec: { readonly schedule: string; readonly suspend?: boolean; readonly concurrencyPolicy?: string };
  readonly status: { readonly lastScheduleTime?: string };
}

export interface Namespace extends KubeObject {
  readonly status?: { readonly conditions?: readonly Condition[] };
}

/** The kinds that can be explained. */
export interface Kinds {
  readonly StatefulSet: StatefulSet;
  readonly Deployment: Deployment;
  readonly ReplicaSet: ReplicaSet;
  readonly DaemonSet: DaemonSet;
  readonly Job: Job;
  readonly CronJob: CronJob;
  readonly Pod: Pod;
  readonly PersistentVolumeClaim: PersistentVolumeClaim;
  readonly Node: Node;
  readonly PodDisruptionBudget: PodDisruptionBudget;
  readonly Service: Service;
  readonly Namespace: Namespace;
}

/** The API objects that an explanation can use. Lists may hold more than is needed. */
export interface Objects {
  readonly statefulSets: readonly StatefulSet[];
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  readonly classes: readonly StorageClass[];
  readonly nodes: readonly Node[];
  readonly budgets: readonly PodDisruptionBudget[];
  readonly revisions: readonly ControllerRevision[];
  readonly events: readonly Event[];
  readonly services: readonly Service[];
  readonly endpointSlices: readonly EndpointSlice[];
  readonly priorityClasses: readonly PriorityClass[];
  readonly attachments: readonly VolumeAttachment[];
  readonly validating: readonly ValidatingWebhookConfiguration[];
  readonly mutating: readonly MutatingWebhookConfiguration[];
  readonly deployments: readonly Deployment[];
  readonly replicaSets: readonly ReplicaSet[];
  readonly daemonSets: readonly DaemonSet[];
  readonly jobs: readonly Job[];
  readonly cronJobs: readonly CronJob[];
  readonly namespaces: readonly Namespace[];
  readonly networkPolicies: readonly KubeObject[];
}

export type ObjectList = keyof Objects;

/** A Secret, ConfigMap or ServiceAccount that pods refer to, without its values. */
export interface Referenced {
  readonly kind: 'Secret' | 'ConfigMap' | 'ServiceAccount';
  readonly namespace: string;
  readonly name: string;
  /** Null if the object does not exist. */
  readonly keys: readonly string[] | null;
  /** When the object's data was last written, in milliseconds since the epoch. */
  readonly writtenAt?: number | undefined;
}

/**
 * Everything that was read for an explanation. `unseen` names the object lists that could not be read, so that an
 * unreadable list is not mistaken for an empty list.
 */
export interface Observed extends Objects {
  /**
   * The paths of manifest fields that the Kubernetes API does not have, keyed by the UID of their StatefulSet. Present
   * only when manifests are checked.
   */
  readonly unknownFields?: Readonly<Record<string, readonly string[]>>;
  /**
   * True if the objects were read from manifests instead of from a cluster. `pods` then holds the pods that a
   * successful rollout would create.
   */
  readonly written?: boolean;
  /** What the members report, for each StatefulSet that was queried. */
  readonly reports?: readonly SetDataFacts[];
  /** What `why` has probed and read at first hand, for each StatefulSet with a profile. */
  readonly triage?: readonly Triage[];
  /** What a restart would lose or undo, by `NAMESPACE/POD`. Only the members that a fix would stop are asked. */
  readonly restartEffects?: Readonly<Record<string, readonly string[]>>;
  /** What runs in the StatefulSets that have no profile, by `NAMESPACE/NAME`. */
  readonly recognized?: Readonly<Record<string, Recognition>>;
  /** DataPolicies, if they were listed. */
  readonly policies?: readonly KubeObject[];
  /** The Leases of `perdure operator` in all namespaces, if the StatefulSet has a policy and the user may list them. */
  readonly operatorLeases?: readonly Lease[];
  /** The operator's pods in the namespaces of those Leases. */
  readonly operatorPods?: readonly Pod[];
  /** CronJobs, BackupSchedules, ConfigMaps, NetworkPolicies, autoscalers and DataProfiles, if they were listed. */
  readonly beside?: readonly KubeObject[];
  /** The logs of the containers that are in trouble, if they were requested. */
  readonly logs?: readonly ContainerLog[];
  /** What the kubelets report about mounted claims. */
  readonly volumeUsage?: readonly VolumeUsage[];
  /**
   * The values of the Secrets that the containers in `logs` use. The values are read only so that they can be masked in
   * the output.
   */
  readonly secretValues?: readonly string[];
  readonly referenced?: readonly Referenced[];
  readonly unseen: Readonly<
    Partial<
      Record<ObjectList | 'volumeUsage' | 'secretValues' | 'referenced' | 'backups' | 'journals' | 'members', string>
    >
  >;
}

/** An empty observation, to be spread and extended. */
export const NOTHING_OBSERVED: Observed = Object.freeze({
  statefulSets: [],
  pods: [],
  claims: [],
  volumes: [],
  classes: [],
  nodes: [],
  budgets: [],
  revisions: [],
  events: [],
  services: [],
  endpointSlices: [],
  priorityClasses: [],
  attachments: [],
  validating: [],
  mutating: [],
  deployments: [],
  replicaSets: [],
  daemonSets: [],
  jobs: [],
  cronJobs: [],
  namespaces: [],
  networkPolicies: [],
  unseen: {},
});

/** A database that was identified by the processes in its container. */
export interface Recognition {
  readonly database: string;
  readonly profile: string;
  /** Unrelated programs in the container. They may have data of their own, so the profile is then only suggested. */
  readonly others: readonly string[];
  /** A failover manager that the profile cannot operate. */
  readonly manager: string | undefined;
}
