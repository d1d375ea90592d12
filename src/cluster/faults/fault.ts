/**
 * The target of a fault. A pod is `NAME` or `NAMESPACE/NAME`. Network faults extend to pods that start later: a
 * replacement with the name of a targeted pod, or any new pod on a targeted node.
 */
export type FaultTarget = { readonly pods: readonly string[] } | NodeTarget;

type NodeTarget = { readonly nodes: readonly string[] } | { readonly zones: readonly string[] };

/** Which packets a partition drops, as seen from its target. */
export type Direction = 'both' | 'inbound' | 'outbound';

/** A fault injected into real pods. Disk faults affect the PersistentVolumes of the target's pods. */
export type Fault =
  /**
   * Stops all the targeted nodes at once and drops their unsynced writes. Network peers get no FIN or RST. Healing the
   * fault boots the nodes.
   */
  | { readonly kind: 'power-off'; readonly target: NodeTarget }
  /** Disconnects the node agents from the API server. The pods' traffic is not affected. */
  | { readonly kind: 'cut-off'; readonly target: NodeTarget }
  /**
   * Drops the traffic between two sides, given by `target` and `from`. If `from` is omitted, the target is cut off from
   * all other pods, DNS and the API server. The agent of a targeted node then loses the API server too. The pods'
   * health probes keep working, and so do exec streams that are already open.
   */
  | {
      readonly kind: 'partition';
      readonly target: FaultTarget;
      readonly from?: FaultTarget;
      readonly direction?: Direction;
    }
  /** SIGKILL for every process of the containers; their `restartPolicy` applies. There is nothing to heal. */
  | { readonly kind: 'kill'; readonly target: FaultTarget; readonly container?: string }
  /** SIGSTOP for every process of the containers, including those started by exec. A restarted container is not paused. */
  | { readonly kind: 'pause'; readonly target: FaultTarget; readonly container?: string }
  | { readonly kind: 'disk-full'; readonly target: FaultTarget }
  /** Limits the containers to `iops` writes a second on each volume. Continues through restarts and power cuts. */
  | { readonly kind: 'disk-slow'; readonly target: FaultTarget; readonly iops: number }
  /** Blocks every write to the volumes until the fault is healed. */
  | { readonly kind: 'disk-stall'; readonly target: FaultTarget }
  /** Drops this share of the packets in each direction between the target and everything else. */
  | { readonly kind: 'packet-loss'; readonly target: FaultTarget; readonly percent: number }
  /** Adds this delay in each direction between the target and everything else. */
  | { readonly kind: 'delay'; readonly target: FaultTarget; readonly delayMs: number };

export type FaultKind = Fault['kind'];

/** Why a fault was not injected. Nothing has been changed. */
export interface NotRun {
  readonly code:
    | 'NeedsRoot'
    /** Pods are simulated. */
    | 'NeedsRealPods'
    /** Pods share the host's network. */
    | 'NeedsNetworkNamespaces'
    /** The host lacks a program or a kernel feature. */
    | 'HostUnsupported'
    /** A volume of the target is a plain directory. */
    | 'NeedsLoopVolume'
    /** The target has no running container, or no volume. */
    | 'NothingToHit'
    /** Another active fault holds the same node, process, link or volume. */
    | 'Conflict';
  readonly message: string;
}

/** One observation of a fault's effect, made independently of the step that caused it. */
export interface Evidence {
  readonly code:
    | 'ProcessesGone'
    | 'ProcessesStopped'
    | 'AgentDisconnected'
    | 'FileSystemShutDown'
    | 'UnsyncedWriteLost'
    | 'ProbeDropped'
    | 'ProbeDelayed'
    | 'PacketsDropped'
    | 'ConnectionsStalled'
    | 'WriteRefused'
    | 'WriteBlocked'
    | 'WriteSlowed';
  /** The pod, node or volume that was observed. */
  readonly subject: string;
  readonly message: string;
  /** The count or duration (in milliseconds) mentioned in the message. */
  readonly value?: number;
}

export interface InjectedFault {
  readonly id: string;
  readonly fault: Fault;
  /** When the injection began, in milliseconds since the epoch. The fault had no effect before this time. */
  readonly startedAt: number;
  /** When the fault was fully in place. */
  readonly injectedAt: number;
  /** The pods affected at injection time, as `NAMESPACE/NAME`. */
  readonly pods: readonly string[];
  readonly nodes: readonly string[];
  readonly evidence: readonly Evidence[];
}

export type Injection =
  | ({ readonly status: 'injected' } & InjectedFault)
  | { readonly status: 'not-run'; readonly fault: Fault; readonly reason: NotRun }
  /** The fault was applied, but its effect could not be observed, so it was undone. It may have had some effect. */
  | { readonly status: 'unproven'; readonly fault: Fault; readonly message: string };

/** A fault that has been healed. Its `evidence` now includes the counters collected while it was active. */
export interface HealedFault extends InjectedFault {
  readonly healedAt: number;
}

export interface Availability {
  readonly kind: FaultKind;
  /** The reason why this kind of fault cannot be injected on this host by this user. Null if the fault is available. */
  readonly notRun: NotRun | null;
}

/** Fault injection for one running Perdure. Calls run one at a time, in order. */
export interface Faults {
  /** Reports, for each kind of fault, whether it can be injected. */
  available(): Promise<readonly Availability[]>;
  /** Resolves once the effect has been observed. Rejects if the fault is invalid or names an unknown pod, node or zone. */
  inject(fault: Fault): Promise<Injection>;
  /** Resolves once the fault is removed; the workload may still be recovering. Rejects if the ID is not active. */
  heal(id: string): Promise<HealedFault>;
  /** Heals all active faults, starting with the newest. */
  healAll(): Promise<readonly HealedFault[]>;
  /** The faults that have not been healed, oldest first. A `kill` is listed until it is healed, like any other. */
  active(): Promise<readonly InjectedFault[]>;
}
