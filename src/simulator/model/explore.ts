import { eachWorld, FAMILIES, type Family } from './families.ts';
import { INVARIANTS } from './invariants/index.ts';
import { DECISIONS, type Decisions, passOf } from './pass.ts';
import { viewOf } from './view.ts';
import { describeSetting, describeWorld, type World } from './world.ts';

export interface Violation {
  readonly invariant: string;
  /** Description of the violation. */
  readonly text: string;
  /** Describes in one line the state of the StatefulSet, its pods and its PVCs when the violation occurred. */
  readonly world: string;
}

/** How often an invariant applied, and how often it was violated. */
export interface Tally {
  readonly id: string;
  readonly name: string;
  evaluated: number;
  violated: number;
}

export const newTallies = (): Tally[] => INVARIANTS.map(({ id, name }) => ({ id, name, evaluated: 0, violated: 0 }));

/** Checks the controller's decision in one world against every invariant. */
export function checkWorld(
  world: World,
  decisions: Decisions,
  tallies: Tally[],
  report: (violation: Violation) => void,
) {
  const pass = passOf(world, decisions);
  const view = viewOf(world, pass);
  for (let at = 0; at < INVARIANTS.length; at++) {
    const verdict = INVARIANTS[at]!.check(view);
    if (verdict === null) continue;
    const tally = tallies[at]!;
    tally.evaluated++;
    if (verdict === true) continue;
    tally.violated++;
    report({ invariant: tally.name, text: verdict, world: describeWorld(world) });
  }
  return pass;
}

interface WorldsOptions {
  /** Check only every n-th world. Default: 1 (all). */
  readonly stride?: number;
  readonly decisions?: Decisions;
  readonly families?: readonly Family[];
  /** Stop at the first violation for which this returns true. */
  readonly until?: (violation: Violation) => boolean;
  /** How many violations of each invariant to store, along with their worlds. Further violations are only counted. */
  readonly keep?: number;
}

/** Keeps the first few violations of each invariant, and tracks whether the exploration should stop. */
export class Findings {
  readonly violations: Violation[] = [];
  readonly #counts = new Map<string, number>();
  readonly #keep: number;
  readonly #until: (violation: Violation) => boolean;
  ended = false;

  constructor({ keep = 3, until = () => false }: Pick<WorldsOptions, 'keep' | 'until'>) {
    this.#keep = keep;
    this.#until = until;
  }

  readonly report = (violation: Violation): void => {
    const count = (this.#counts.get(violation.invariant) ?? 0) + 1;
    this.#counts.set(violation.invariant, count);
    if (count <= this.#keep) this.violations.push(violation);
    if (this.#until(violation)) this.ended = true;
  };
}

/**
 * How many states one part of the exploration checked, in total and for each StatefulSet configuration. For example,
 * each `Family` in families.ts is one part.
 */
export interface PartReport {
  readonly name: string;
  readonly states: number;
  readonly configurations: readonly Configuration[];
}

export interface Configuration {
  /** The spec fields that differ from the defaults. */
  readonly setting: string;
  readonly states: number;
}

/** Runs `checkWorld` on each cluster state that the families in families.ts generate. Updates `tallies`. */
export function exploreWorlds(options: WorldsOptions, tallies: Tally[], findings: Findings): readonly PartReport[] {
  const { stride = 1, decisions = DECISIONS, families = FAMILIES } = options;
  return families.map((family) => {
    const configurations = family.settings.map((setting): Configuration => {
      let states = 0;
      if (!findings.ended) {
        eachWorld(family, setting, stride, (world) => {
          states++;
          checkWorld(world, decisions, tallies, findings.report);
          return !findings.ended;
        });
      }
      return { setting: describeSetting(setting), states };
    });
    return partReport(family.name, configurations);
  });
}

export function partReport(name: string, configurations: readonly Configuration[]): PartReport {
  return { name, states: configurations.reduce((sum, { states }) => sum + states, 0), configurations };
}
