import type { DataEvent, DataReport } from './data/report.ts';
import type { MemberLine } from './members.ts';
import type { QuorumLoss } from './quorum.ts';
import type { Stuck } from './sets.ts';

/** The result of one step. All times are virtual milliseconds since the start. */
export interface StepReport {
  /** The step's description, such as `roll to web:2, ordinal 2 never becomes ready`. */
  readonly step: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** Time of the last change to any object, excluding heartbeats. */
  readonly changedMs: number;
  /** `at rest`: the cluster settled. `limit`: it was still changing at the step's time limit. `waited`: a fixed wait elapsed. */
  readonly ended: 'at rest' | 'limit' | 'waited';
  /** The step did not complete: a drain, delete or change was refused. */
  readonly failed: boolean;
  readonly notes: readonly string[];
  /** Sets that had not reached their desired state when the step ended, with explanations. */
  readonly stuck: readonly Stuck[];
  /**
   * These two fields are set only if databases are simulated. `events` lists the policy and database events.
   * `unwritable` lists the sets that accepted no writes at the end of the step.
   */
  readonly events?: readonly DataEvent[];
  readonly unwritable?: readonly string[];
  /** The sets for which the step predicts nothing, because their real databases are in a state that is not modelled. */
  readonly unknown?: readonly string[];
}

export const isWrong = ({ failed, stuck, events = [], unwritable = [] }: StepReport): boolean =>
  failed || stuck.length + unwritable.length > 0 || events.some(({ kind }) => kind === 'lost');

export const outcomeOf = (step: StepReport): Report['outcome'] =>
  step.unknown ? 'unknown' : isWrong(step) ? 'stuck' : 'as wanted';

export interface Report {
  readonly scenario: string;
  readonly seed: number;
  readonly nodes: readonly { readonly name: string; readonly zone: string }[];
  /** Notes on objects that were skipped or replaced by placeholders. */
  readonly notes: readonly string[];
  readonly steps: readonly StepReport[];
  readonly members: readonly MemberLine[];
  readonly quorumLosses: readonly QuorumLoss[];
  /** Sets (`default/web`) that never had a ready majority. */
  readonly neverQuorate: readonly string[];
  /** Present only if databases are simulated. */
  readonly data?: readonly DataReport[];
  /**
   * `stuck` means that a step was refused, that a set did not reach its desired state, or that a set accepts no writes
   * at the end. For `loss unknown`, see `DataReport.lossUnknown`, and for `unknown`, `StepReport.unknown`.
   */
  readonly outcome: 'as wanted' | 'stuck' | 'writes lost' | 'loss unknown' | 'unknown';
}
