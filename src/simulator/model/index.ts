import {
  type Configuration,
  exploreWorlds,
  Findings,
  newTallies,
  type PartReport,
  partReport,
  type Tally,
  type Violation,
} from './explore.ts';
import type { Family } from './families.ts';
import { DECISIONS, type Decisions } from './pass.ts';
import { walk } from './walk.ts';
import { STARTS, type Start } from './walks.ts';
import { describeSetting } from './world.ts';

interface ModelOptions {
  /**
   * A world is one state of a StatefulSet and its pods. The model checks a single reconcile in each world. With a
   * stride of n, it checks only every n-th world. Default: 1.
   */
  readonly stride?: number;
  /**
   * A walk follows a StatefulSet through successive reconciles. The model runs walks for many configurations of the
   * StatefulSet. With a stride of n, it uses only every n-th configuration. Default: 1.
   */
  readonly walkStride?: number;
  /** The decision functions under test. Mutation tests replace the real ones. */
  readonly decisions?: Decisions;
  readonly families?: readonly Family[];
  readonly starts?: readonly Start[];
  /** Stop at the first violation for which this returns true. */
  readonly until?: (violation: Violation) => boolean;
  /** Number of violations to keep per invariant, with their worlds. Default: 3. */
  readonly keep?: number;
}

interface WalkReport extends PartReport {
  /** Number of stuck states that need manual intervention, as they do upstream. */
  readonly trapped: number;
}

export interface ModelReport {
  /** The total number of states checked, in `families` and `walks` together. */
  readonly states: number;
  /** The worlds in which a single reconcile was checked, grouped as in families.ts. */
  readonly families: readonly PartReport[];
  /** States reached by walks, each followed to a steady state. */
  readonly walks: readonly WalkReport[];
  readonly invariants: readonly Tally[];
  readonly violations: readonly Violation[];
}

/**
 * Exhaustively checks the StatefulSet controller's decisions over small worlds against the predicates in invariants/
 * (src/simulator/README.md). Deterministic. A full run takes about half a minute.
 */
export function exploreModel(options: ModelOptions = {}): ModelReport {
  const { decisions = DECISIONS, starts = STARTS, walkStride = 1 } = options;
  const findings = new Findings(options);
  const tallies = newTallies();
  const families = exploreWorlds(options, tallies, findings);
  const walks = starts.map((start): WalkReport => {
    const { name, initial, always, neverReady = [], mayBeStuck = false } = start;
    let trapped = 0;
    const configurations = everyNth(start.settings, walkStride).map((setting): Configuration => {
      if (findings.ended) return { setting: describeSetting(setting), states: 0 };
      const found = walk({
        setting,
        initial: initial(setting),
        decisions,
        tallies,
        findings,
        always,
        neverReady,
        mayBeStuck,
      });
      trapped += found.trapped;
      return { setting: describeSetting(setting), states: found.states };
    });
    return { ...partReport(name, configurations), trapped };
  });
  const states = [...families, ...walks].reduce((sum, part) => sum + part.states, 0);
  return { states, families, walks, invariants: tallies, violations: findings.violations };
}

function everyNth<T>(all: readonly T[], n: number): readonly T[] {
  return all.filter((_, at) => at % n === 0);
}
