import type { FaultStep } from '../faults/fault.ts';
import type { Journal } from '../observe/journal.ts';
import type { OperationStep } from '../operations/operation.ts';

export type Step = FaultStep | OperationStep;

/** A failure that a run found. */
export interface Finding {
  /** An invariant ID (`S1` … `L6`), `crash` (an uncaught exception) or `time` (virtual time stopped advancing). */
  readonly invariant: string;
  readonly message: string;
  /** Virtual milliseconds since the simulation began. */
  readonly atMs: number;
}

/** A finished run of one seed. */
export interface Outcome {
  readonly seed: number;
  /** Hash of the journal. It is the same for the same seed, steps and code. */
  readonly digest: string;
  readonly finding: Finding | null;
  /** The faults and operations, in order. They are enough to replay the run, or to reduce it to a smaller test case. */
  readonly steps: readonly Step[];
  /** How often each fault and user operation occurred. Also counts the effects of faults, such as lost requests. */
  readonly counts: Readonly<Record<string, number>>;
  /** How often each invariant was evaluated. */
  readonly evaluations: Readonly<Record<string, number>>;
  readonly virtualMs: number;
  readonly journal: Journal;
}
