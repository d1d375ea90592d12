import type { Manifest } from '../client/manifests/index.ts';
import type { Round } from './scenario.ts';
import type { WorkloadFile } from './workloads/custom.ts';

/** The limits that a database must stay within in each round to pass. */
export interface Thresholds {
  readonly maxLost: number;
  /** The longest allowed pause in writes, or null for no limit. */
  readonly maxPauseMs: number | null;
  readonly maxTwoLeadersMs: number;
  /** The time allowed for all pods and their data to become healthy again after the faults are healed. */
  readonly maxRecoveryMs: number;
}

export interface DrillOptions {
  readonly manifests: readonly Manifest[];
  readonly rounds: readonly Round[];
  readonly thresholds: Thresholds;
  /** The StatefulSet to drill, as `NAME` or `NAMESPACE/NAME`. It is required if there are several databases. */
  readonly set?: string | undefined;
  /** The Service that the client pods write to, as `NAME` or `NAME:PORT`. */
  readonly service?: string | undefined;
  readonly workload?: WorkloadFile | undefined;
  readonly clientLabels: Readonly<Record<string, string>>;
  readonly writesPerSecond?: number | undefined;
  /** How long the clients write before each round. */
  readonly warmUpMs: number;
  readonly startTimeoutMs: number;
}
