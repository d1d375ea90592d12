import { GREAT_FAULTS, SINGLE_FAULTS } from '../faults/index.ts';
import type { OperationDefinition } from '../operations/operation.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { World } from '../world/world.ts';
import type { Step } from './outcome.ts';

type Sorts = readonly (readonly ['single fault' | 'great fault' | 'operation', number])[];

/**
 * The percentage of steps of each kind:
 * - A "single fault" hits one request, watch or container. These dominate, because they cover more cases at a lower
 *   cost.
 * - A "great fault" lasts for some time or has a wide impact.
 * - An "operation" is something that a user does.
 */
const SORTS: Sorts = [
  ['single fault', 84],
  ['great fault', 8],
  ['operation', 8],
];
/** Used instead of SORTS in runs that simulate a database. These runs have more user operations. */
const SORTS_OF_ONE: Sorts = [
  ['single fault', 50],
  ['great fault', 10],
  ['operation', 40],
];
/** Fraction of the fault phase in which steps are started. The remainder has no new faults. */
const ACTIVE = 0.9;
const DRAWS = 8;
const weighted = <T extends { readonly weight: number }>(all: readonly T[]): readonly (readonly [T, number])[] =>
  all.map((one) => [one, one.weight]);
const GREAT = weighted(GREAT_FAULTS);
const SINGLE = weighted(SINGLE_FAULTS);

type Drawn = Step extends infer S ? (S extends Step ? Omit<S, 'atMs'> : never) : never;

/** Generates the sequence of faults and user operations, from a dedicated random source. */
export class Generator {
  readonly #random: SeededRandom;
  readonly #world: World;
  readonly #lengthMs: number;
  readonly #count: number;
  readonly #operations: readonly (readonly [OperationDefinition, number])[];

  constructor(
    random: SeededRandom,
    world: World,
    lengthMs: number,
    count: number,
    operations: readonly OperationDefinition[],
  ) {
    this.#random = random;
    this.#world = world;
    this.#lengthMs = lengthMs;
    this.#count = count;
    this.#operations = weighted(operations);
  }

  /**
   * Calls `perform` with steps at random times across the fault phase. The gaps between steps are exponentially
   * distributed, so some steps come in bursts.
   */
  run(perform: (step: Drawn) => void): void {
    const { clock } = this.#world;
    const endsMs = clock.monotonic() + this.#lengthMs * ACTIVE;
    let left = this.#count;
    const next = (): void => {
      if (left === 0) return;
      // Recompute the mean wait from the time and steps that remain. Otherwise a few long random waits could use up the
      // phase before all steps had run.
      const leftMs = Math.max(0, endsMs - clock.monotonic());
      const meanMs = leftMs / left--;
      const waitMs = Math.min(-Math.log(1 - this.#random.float()) * meanMs, meanMs * 4, leftMs);
      clock.setTimer(waitMs, () => {
        const step = this.#draw();
        if (step !== null) perform(step);
        next();
      });
    };
    next();
  }

  #draw(): Drawn | null {
    for (let i = 0; i < DRAWS; i++) {
      const sort = this.#random.weighted((this.#world.database ?? this.#world.sharded) === null ? SORTS : SORTS_OF_ONE);
      if (sort !== 'operation') {
        const fault = this.#random.weighted(sort === 'great fault' ? GREAT : SINGLE);
        const parameters = fault.draw(this.#random, this.#world);
        if (parameters !== null) return { kind: 'fault', fault: fault.name, parameters };
      } else {
        const operation = this.#random.weighted(this.#operations);
        const parameters = operation.draw(this.#random, this.#world);
        if (parameters !== null) return { kind: 'operation', operation: operation.name, parameters };
      }
    }
    return null;
  }
}
