import type { KubeObject } from '../../schema/object.ts';
import type { ContainerState } from '../runtimes/runtime.ts';
import type { ContainerRecord } from './container-record.ts';
import type { PodVerdict } from './verdict.ts';

export type Stage = 'held' | 'running' | 'halted' | 'ending' | 'ended';

/** The progress of a pod resize, reported as a condition (pkg/kubelet/status/generate.go). */
export interface ResizeState {
  readonly type: 'PodResizePending' | 'PodResizeInProgress';
  /** `Deferred`, `Infeasible` or `Error`. */
  readonly reason?: string;
  readonly message?: string;
}

/** The state of a pod on this node, shared by the lifecycle modules in this directory. `PodWorker` implements it. */
export interface PodState {
  readonly uid: string;
  readonly key: string;
  pod: KubeObject;
  init: ContainerRecord[];
  apps: ContainerRecord[];
  ephemeral: ContainerRecord[];
  readonly records: readonly ContainerRecord[];
  readonly stage: Stage;
  readonly startTime: number;
  readonly podIPs: readonly string[];
  /** Why the node rejected or evicted the pod, or null. */
  readonly verdict: PodVerdict | null;
  /** Whether the pod has been removed from the API. */
  readonly gone: boolean;
  /** Whether the containers are stopped and the sandbox and volumes are released. */
  readonly cleaned: boolean;
  resize: ResizeState | null;
  /** Whether a resize is in progress. */
  resizing: boolean;
  /** How many times the pod's processes have been paused. */
  readonly holds: number;
  /** Whether the pod's processes are paused now. */
  readonly held: boolean;
  /**
   * Whether the node stopped the pod's containers without terminating the pod (see `PodWorker.halt`). The containers
   * may be restarted later.
   */
  readonly halted: boolean;
  /** Whether all containers are being stopped for a restart. Nothing is started meanwhile. */
  restartingAll: boolean;
  /** Whether status updates are suppressed for now. */
  quiet: boolean;
  /** The runtime's pending container start, if any. */
  launching: Promise<ContainerState> | null;
  record(name: string): ContainerRecord | undefined;
  /** Reconciles the pod: starts whatever is due. */
  kick(): void;
  /** The spec's termination grace period, in milliseconds. */
  graceMs(): number;
  /** Computes the status to write to the API. */
  status(): Record<string, unknown>;
  /** Handles a container exit. Resolves once it has been processed. */
  exited(state: ContainerState): Promise<void> | null;
  /** Handles a change to the Pod object. */
  update(pod: KubeObject): void;
  /** Retries at once, because an object that the pod was waiting for may now exist. */
  retryNow(): void;
}
