import type { Clock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import type { AgentManager } from '../../node/agent-manager.ts';
import type { SharedNetwork } from '../../node/runtimes/process/shared-network.ts';
import type { Relays } from '../../proxy/adapters/relays.ts';
import type { DataDirectory } from '../data-directory.ts';
import type { VolumeDirectories } from '../volume-directories.ts';

/**
 * A marker file in the data directory. It means that a fault may still need undoing, such as a frozen volume. If the
 * file exists at startup, recover.ts cleans up.
 */
export const FAULT_MARKER = 'faults';

/** The components that only a cluster with real pods has. */
interface RealParts {
  readonly network: SharedNetwork;
  readonly volumes: VolumeDirectories;
  readonly relays: Relays;
  /** Where pods reach the API server. */
  readonly api: { readonly address: string; readonly port: number };
}

/** The parts of a cluster that faults act on. */
export interface FaultHost {
  readonly directory: DataDirectory;
  readonly clock: Clock;
  readonly client: Client;
  readonly informers: InformerFactory;
  readonly manager: AgentManager;
  /** Null if pods are simulated. */
  readonly real: RealParts | null;
  readonly onError: (error: unknown) => void;
}

export type RealHost = FaultHost & RealParts;
