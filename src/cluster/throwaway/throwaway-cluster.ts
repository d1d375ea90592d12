import type { Client } from '../../client/client.ts';
import type { PodExec, PodLogs } from '../../client/exec.ts';
import type { Faults } from '../faults/fault.ts';

export interface ThrowawayOptions {
  /** Default: 3, named `node-1` and so on. */
  readonly nodes?: number;
  /** Assigned to the nodes round-robin. Default: `a`, `b`, `c`. */
  readonly zones?: readonly string[];
  /** Another cluster's data directory, whose images and `pull` setting are reused. The directory is not modified. */
  readonly imagesFrom?: string;
  /** An images.yaml, as for `perdure up --images`. */
  readonly images?: string;
  /** Whether images may be pulled from registries. Default: as in `imagesFrom`, otherwise no. */
  readonly pull?: boolean;
  /** Overrides the node timings. Their defaults are shorter than in a normal cluster. */
  readonly timings?: Partial<NodeTimings>;
  /** Further flags for `perdure up`, such as `--self-fencing`. */
  readonly flags?: readonly string[];
}

/** How quickly the control plane reacts to a node that stops sending heartbeats. */
export interface NodeTimings {
  /** The duration of a node's Lease. The Kubernetes default is 40 s. */
  readonly nodeLeaseMs: number;
  /** How long a node may miss heartbeats before it counts as unhealthy. The Kubernetes default is 50 s. */
  readonly nodeMonitorGraceMs: number;
}

/** A Perdure with real pods, in a child process and a temporary directory. */
export interface ThrowawayCluster {
  /** An administrator client, over HTTPS. */
  readonly client: Client & PodExec & PodLogs;
  /** Like `client`, but its `exec` and `logs` also reach nodes that are partitioned or cut off. */
  readonly observer: Client & PodExec & PodLogs;
  /** The path of the administrator's kubeconfig. */
  readonly kubeconfig: string;
  readonly dataDir: string;
  readonly nodes: readonly { readonly name: string; readonly zone: string }[];
  readonly timings: NodeTimings;
  /** Whether every claim gets its own loop file system, which needs root. */
  readonly loopVolumes: boolean;
  /** The directories of dead throwaway clusters that were cleaned up before this one started. */
  readonly swept: readonly string[];
  readonly faults: Faults;
  /**
   * Syncs all loop volumes, so that a later power cut cannot lose the data written so far. Blocks while a `disk-stall`
   * fault is active.
   */
  flush(): Promise<void>;
  /** Kills the pods and removes everything, whichever faults are active. Can be called more than once. */
  stop(): Promise<void>;
}
