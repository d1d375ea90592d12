// What `perdure drill -o json` prints. Times are milliseconds since the drill started.
import type { NodeTimings } from '../cluster/throwaway/throwaway-cluster.ts';
import type { Reason } from '../operations/base/reason.ts';
import type { Cause } from './cause.ts';
import type { DataCheck } from './check-data.ts';
import type { Span, TwoLeaders } from './check-timing.ts';
import type { Disruption } from './disrupt.ts';
import type { Outcome, Write } from './history.ts';
import type { Thresholds } from './options.ts';
import type { Route } from './route.ts';
import type { StateSpan } from './timeline.ts';
import type { Finding } from './verdict.ts';

export type Result = 'passed' | 'failed' | 'inconclusive';

export interface Measured extends Span {
  readonly healedMs: number;
  readonly disruptions: readonly Disruption[];
  readonly data: DataCheck;
  /** The longest period during which the database acknowledged no write from any client pod. */
  readonly pause: Span;
  readonly twoLeaders: readonly TwoLeaders[];
  /** The time from `healedMs` until the database had fully recovered. Null if it did not recover by itself. */
  readonly recoveryMs: number | null;
  /** What was still wrong if the database did not recover. */
  readonly weakness?: Reason;
  readonly cause?: Cause;
  /** The leaders at the end of the round. */
  readonly leaders: readonly string[];
  /** How often the operator restarted the leader on a standby's volume. */
  readonly promotions: number;
  /**
   * How long the drill process itself was starved of CPU. `inPause` covers `pause`, and `inRecovery` covers the
   * recovery. The verdict uses these times to tell a slow database from an overloaded host.
   */
  readonly stalledMs: { readonly inPause: number; readonly inRecovery: number };
}

export interface UnsafeSetting {
  readonly setting: string;
  readonly value: string;
  readonly risk: 'crash' | 'failover';
  readonly fix: string;
}

export interface RoundReport {
  readonly name: string;
  readonly result: Result;
  readonly findings: readonly Finding[];
  /** The settings that can explain this round's loss or damage. */
  readonly settingsToChange: readonly UnsafeSetting[];
  /** Absent if the round was not run. */
  readonly measured?: Measured;
}

export interface DrillReport {
  readonly result: Result;
  readonly database: {
    readonly namespace: string;
    readonly set: string;
    readonly profile: string;
    readonly customWorkload: boolean;
    readonly singleLeader: boolean;
  };
  readonly route: Route;
  readonly nodes: readonly { readonly name: string; readonly zone: string }[];
  readonly timings: NodeTimings;
  readonly thresholds: Thresholds;
  readonly durationMs: number;
  readonly writes: Readonly<Record<Outcome | 'lost', number>>;
  readonly unsafeSettings: readonly UnsafeSetting[];
  /** The entries of `unsafeSettings` that no round tested. */
  readonly unexercisedSettings: readonly UnsafeSetting[];
  /** The first round is a baseline without a fault: it checks that the members hold what the clients wrote. */
  readonly rounds: readonly RoundReport[];
  readonly members: readonly { readonly name: string; readonly states: readonly StateSpan[] }[];
  readonly history: readonly Write[];
}
