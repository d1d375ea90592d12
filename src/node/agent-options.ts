import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { Client } from '../client/client.ts';
import type { EventRecorder } from '../client/events.ts';
import type { FileSystem } from './files.ts';
import type { Heartbeats } from './heartbeats.ts';
import type { Lookup } from './lookup.ts';
import type { MeasureVolume } from './metrics/volume-stats.ts';
import type { NodeProfile } from './node-object.ts';
import type { PodSource } from './pod-router.ts';
import type { Observation, Threshold } from './pressure/thresholds.ts';
import type { Dialers } from './probes/prober.ts';
import type { Runtime } from './runtimes/runtime.ts';
import type { NodeDns } from './sandbox-spec.ts';
import type { GrowFileSystem } from './volumes/file-system-growth.ts';
import type { VolumeManager } from './volumes/volume-manager.ts';

export interface NodeAgentOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly random: Random;
  readonly runtime: Runtime;
  readonly pods: PodSource;
  readonly heartbeats: Heartbeats;
  readonly lookup: Lookup;
  /** Records this node's events. If null, none are recorded. */
  readonly recorder: EventRecorder | null;
  readonly profile: NodeProfile;
  /**
   * True if an API client, rather than this agent, created the Node object. The agent then simulates the node, but
   * leaves the Node's labels and capacity unchanged.
   */
  readonly adopted?: boolean;
  /**
   * Access to the host's files. A node with real pods needs this option and `dialers`. A simulated node needs neither.
   */
  readonly files?: FileSystem;
  readonly dialers?: Dialers;
  readonly volumes: VolumeManager;
  /** The directory for this node's pods and logs. '' for simulated nodes. */
  readonly directory?: string;
  readonly dns?: NodeDns;
  /** The maximum CrashLoopBackOff delay. Defaults to 300 s. */
  readonly maxRestartBackoffMs?: number;
  /** Grows the file systems of mounted volumes. Omit it if there is nothing to grow. */
  readonly growFileSystem?: GrowFileSystem;
  /** Measures a volume's usage. If omitted, usage is unknown. */
  readonly measure?: MeasureVolume;
  /** Hard eviction thresholds. Defaults to `DEFAULT_EVICTION`. */
  readonly evictionHard?: readonly Threshold[];
  /** Measures the node's available resources. If omitted, they are simulated from the Node's annotations. */
  readonly observe?: () => Promise<Observation>;
}
