import type { Clock } from '../../base/clock.ts';
import type { FeatureGates } from '../../schema/kind.ts';
import type { ObjectHistory } from '../observe/history.ts';
import type { Journal, JournalEntry } from '../observe/journal.ts';
import type { World } from '../world/world.ts';
import type { Decisions } from './decisions.ts';

/** An invariant violation. It ends the run of the current seed. */
export class Violation extends Error {
  readonly invariant: string;
  constructor(invariant: string, message: string) {
    super(message);
    this.name = 'Violation';
    this.invariant = invariant;
  }
}

/** The context available to a checker. */
export interface CheckerContext {
  /** Liveness checks may inspect components directly. Safety checks use only the journal and the history. */
  readonly world: World;
  readonly journal: Journal;
  readonly history: ObjectHistory;
  readonly clock: Clock;
  /** What the StatefulSet controller knew at each of its writes. */
  readonly decisions: Decisions;
  readonly gates: FeatureGates;
  /**
   * Records that the invariant was evaluated once. The count reveals checkers that pass only because they never apply.
   */
  evaluated(): void;
  /** Reports a violation. `message` should name the objects, their revisions and the expected state. */
  violated(message: string): void;
}

/** A running checker. It receives every journal entry, and is called once more at the end of the run. */
export interface Checker {
  /** Called synchronously for each journal entry, in order. The history already includes the entry. */
  on?(entry: JournalEntry): void;
  /** Called after faults have stopped and the cluster has had time to converge. Checks liveness. */
  settled?(): void;
}

/** One invariant and its checker. src/simulator/README.md lists the invariants. */
export interface CheckerDefinition {
  /**
   * The invariant's ID. Its first letter gives the area, for example:
   * - `S`, `L`: safety (`S1` … `S17`) and liveness (`L1` … `L6`) of StatefulSets
   * - `O`: StatefulSet opt-ins
   * - `V`: the components around a StatefulSet
   * - `J`: Jobs
   * - `W`: other workloads
   * - `R`: retries
   * - `Y`: the `perdure why` command
   */
  readonly id: string;
  /** The invariant in one sentence. */
  readonly title: string;
  create(context: CheckerContext): Checker;
}
