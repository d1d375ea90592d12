import type { SeededRandom } from '../time/seeded-random.ts';
import type { World } from '../world/world.ts';

/**
 * An injected fault, with all its random choices already made. A failed run can therefore be replayed with some steps
 * left out, to find the few that cause the failure (shrinking).
 */
export interface FaultStep {
  readonly kind: 'fault';
  /** Virtual milliseconds since the beginning of the fault phase. */
  readonly atMs: number;
  readonly fault: string;
  /** Plain JSON that describes what is broken and for how long. */
  readonly parameters: Readonly<Record<string, unknown>>;
}

/** One kind of fault. `draw` randomly picks what to break, and `inject` breaks it. Only `draw` uses randomness. */
export interface FaultDefinition {
  /** The fault's name, such as `machine-crash`. */
  readonly name: string;
  readonly title: string;
  /** How often this fault is picked, relative to the other faults. */
  readonly weight: number;
  /**
   * Returns random parameters for `inject`, or null if there is nothing to break now. The parameters are plain JSON, so
   * they identify a node or component by its name instead of holding a reference to it.
   */
  draw(random: SeededRandom, world: World): Readonly<Record<string, unknown>> | null;
  /**
   * Injects the fault and, if it is temporary, schedules its recovery on `world.clock`. Does nothing if the targeted
   * node or component does not exist.
   */
  inject(world: World, parameters: Readonly<Record<string, unknown>>): void;
}
