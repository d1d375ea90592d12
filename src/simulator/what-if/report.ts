import type { DataEvent, DataReport } from './data/report.ts';
import type { MemberLine } from './members.ts';
import type { QuorumLoss } from './quorum.ts';
import type { Stuck } from './sets.ts';

/** What came of one step. All times are virtual milliseconds since the beginning. */
export interface StepReport {
  /** `roll to web:2, ordinal 2 never gets ready with it`. */
  readonly step: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The last change of any object that is more than a sign of life. */
  readonly changedMs: number;
  /** `at rest`: nothing changed any more; `limit`: it still did when the time for a step was over; `waited`: as long as asked. */
  readonly ended: 'at rest' | 'limit' | 'waited';
  /** It did not do all it was to do: a drain, delete or change that was refused. */
  readonly failed: boolean;
  readonly notes: readonly string[];
  /** Sets that were not as wanted when it ended, and why. */
  readonly stuck: readonly Stuck[];
  /** Where data are played: what policies and databases did, and the sets that took no writes when it ended. */
  readonly events?: readonly DataEvent[];
  readonly unwritable?: readonly string[];
}

export const isWrong = ({ failed, stuck, events = [], unwritable = [] }: StepReport): boolean =>
  failed || stuck.length + unwritable.length > 0 || events.some(({ kind }) => kind === 'lost');

export interface Report {
  readonly scenario: string;
  readonly seed: number;
  readonly nodes: readonly { readonly name: string; readonly zone: string }[];
  /** What was left out or stood in for. */
  readonly notes: readonly string[];
  readonly steps: readonly StepReport[];
  readonly members: readonly MemberLine[];
  readonly quorumLosses: readonly QuorumLoss[];
  /** `default/web`: sets of which a majority was never ready. */
  readonly neverQuorate: readonly string[];
  /** Where data are played. */
  readonly data?: readonly DataReport[];
  /** `stuck`: a set is not as wanted or takes no writes at the end, or a step was refused. `loss unknown`: see `DataReport`. */
  readonly outcome: 'as wanted' | 'stuck' | 'writes lost' | 'loss unknown';
}
