import type { SeededRandom } from '../time/seeded-random.ts';
import type { World } from '../world/world.ts';

/** A user operation, with all its random choices already made, so that it can be replayed exactly. */
export interface OperationStep {
  readonly kind: 'operation';
  /** Virtual milliseconds since the beginning of the fault phase. */
  readonly atMs: number;
  readonly operation: string;
  /** Plain JSON: names, numbers and manifests. */
  readonly parameters: Readonly<Record<string, unknown>>;
}

/** One kind of simulated user operation. */
export interface OperationDefinition {
  /** The operation's name, such as `scale`, `roll` or `delete-pod`. */
  readonly name: string;
  readonly title: string;
  readonly weight: number;
  /** Returns random parameters, or null if the operation does not apply now. */
  draw(random: SeededRandom, world: World): Readonly<Record<string, unknown>> | null;
  /** Performs the operation through `world.client`. API errors (409, 404, 422 …) are expected and ignored. */
  perform(world: World, parameters: Readonly<Record<string, unknown>>): Promise<void>;
}
