import type { PersistentVolumeClaim, Pod } from '../framework/objects.ts';
import type { PodTemplate, StatefulSet, StatefulSetStatus } from './types.ts';

export type DeleteReason = 'finished' | 'condemned' | 'update' | 'stuck';

/** One write, or a few related writes, in a pass. */
export type Action =
  | { readonly kind: 'create'; readonly pod: Pod }
  | { readonly kind: 'ensure-claims'; readonly pod: Pod }
  | { readonly kind: 'repair'; readonly pod: Pod }
  | { readonly kind: 'fix-claim-owners'; readonly pod: Pod }
  | { readonly kind: 'delete'; readonly pod: Pod; readonly why: DeleteReason };

/** Sequential actions on one pod. The first failure ends the unit. */
export type Unit = readonly Action[];

/** Batches run in order, and the units in a batch run concurrently. A failed unit ends the pass after its batch. */
export interface Plan {
  readonly batches: readonly (readonly Unit[])[];
  /**
   * The StatefulSet's status before any action runs. Afterwards, `withoutUpdated` lowers currentReplicas by one for
   * each pod that the rolling update deleted.
   */
  readonly status: StatefulSetStatus;
}

export interface NamedRevision {
  readonly name: string;
  readonly template: PodTemplate;
}

export interface Observed {
  readonly set: StatefulSet;
  /** The pods that the StatefulSet controls. */
  readonly pods: readonly Pod[];
  readonly current: NamedRevision;
  readonly update: NamedRevision;
  readonly collisionCount: number;
  readonly claim: (name: string) => PersistentVolumeClaim | undefined;
  /** The MaxUnavailableStatefulSet feature gate. */
  readonly maxUnavailable: boolean;
  /** Whether the pod was seen to go from Ready to not Ready. Used for the `perdure.dev/stuck-rollout` annotation. */
  readonly lostReadiness?: (pod: Pod) => boolean;
  /** How many pods with this name have failed in a row. Used for the `perdure.dev/ordinal-backoff` annotation. */
  readonly failures?: (podName: string) => number;
}

/** One desired replica: an existing pod, or the pod to create. */
export interface Slot {
  readonly pod: Pod;
  readonly exists: boolean;
}
