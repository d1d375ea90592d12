import type { VolumeLayout } from '../api/shared/volume-layout.ts';
import { DEFAULT_EVICTION } from '../node/pressure/thresholds.ts';
import type { FeatureGates } from '../schema/kind.ts';

export type RuntimeName = 'process' | 'simulated';
export type NetworkMode = 'auto' | 'namespace' | 'loopback';

/** The configuration of a cluster. `perdure up` builds it from its flags. */
export interface ClusterOptions {
  /** The absolute path for keys, store, volumes, pods and logs. It is needed even if `ephemeral` is set. */
  readonly dataDir: string;
  /** Keep API objects in memory only. */
  readonly ephemeral: boolean;
  /** The API port. 0 selects the last used port, else 6443, else any free port. */
  readonly port: number;
  /** The address to listen on. Defaults to loopback. */
  readonly host: string;
  readonly runtime: RuntimeName;
  readonly network: NetworkMode;
  /**
   * If true, pods with their own network namespace can reach external hosts, and cluster DNS forwards queries for
   * external names.
   */
  readonly egress: boolean;
  /** The nodes' resolver configuration. */
  readonly resolvConf: string;
  /** The number of built-in nodes, named `node-1` and so on. */
  readonly nodes: number;
  /** Zone labels, assigned to the nodes round-robin. */
  readonly zones: readonly string[];
  /** A label selector. Client-created Nodes that match it get a simulated agent. */
  readonly simulateNodes: string | null;
  readonly gates: FeatureGates;
  /** A file with additional image catalog entries. */
  readonly images: string | null;
  /** Whether images may be pulled from registries. Null keeps the previous setting, which is initially false. */
  readonly pull: boolean | null;
  readonly allowHostPath: boolean;
  /** Third-party provisioner names that the built-in provisioner also serves. */
  readonly provisionerAliases: readonly string[];
  /** Give LoadBalancer Services an address that is reachable from this host. */
  readonly loadBalancers: boolean;
  /** The Prometheus servers that a DataPolicy's analysis may query: base URLs by name. */
  readonly prometheus: Readonly<Record<string, string>>;
  /** Install the snapshot.storage.k8s.io CRDs. */
  readonly volumeSnapshots: boolean;
  /** Give every claim its own loop file system, unless its StorageClass has the parameter `enforce: quota`. */
  readonly loopVolumes: boolean;
  /** The layout of new volumes, unless their StorageClass or claim specifies one. */
  readonly volumeLayout: VolumeLayout;
  /**
   * True for a temporary cluster that belongs to the parent process. Such a cluster avoids the default API port, so
   * that the user's own cluster can use that port.
   */
  readonly throwaway: boolean;
  /** Built-in nodes stop their stateful pods (`isFencedPod`) when they cannot renew their Lease. */
  readonly selfFencing: boolean;
  /** Hard eviction thresholds for real nodes (see `parseThresholds`). */
  readonly evictionHard: string;
  /** How long a node may miss heartbeats before it is unhealthy (kube-controller-manager's --node-monitor-grace-period). */
  readonly nodeMonitorGraceMs: number;
  /** The Lease duration of built-in nodes (kubelet's nodeLeaseDurationSeconds). */
  readonly nodeLeaseMs: number;
  /** The longest grace period that a pod gets when the cluster stops (kubelet's shutdownGracePeriod). */
  readonly shutdownGraceMs: number;
}

export const DEFAULT_OPTIONS: Omit<ClusterOptions, 'dataDir'> = {
  ephemeral: false,
  port: 0,
  host: '127.0.0.1',
  runtime: 'process',
  network: 'auto',
  egress: false,
  resolvConf: '/etc/resolv.conf',
  nodes: 1,
  zones: [],
  simulateNodes: null,
  gates: {},
  images: null,
  pull: null,
  allowHostPath: false,
  provisionerAliases: [],
  loadBalancers: false,
  prometheus: {},
  volumeSnapshots: false,
  loopVolumes: false,
  volumeLayout: 'open',
  throwaway: false,
  selfFencing: false,
  evictionHard: DEFAULT_EVICTION,
  nodeMonitorGraceMs: 50_000,
  nodeLeaseMs: 40_000,
  shutdownGraceMs: 30_000,
};
