import { SeededRandom } from '../../../src/simulator/time/seeded-random.ts';

/** Seeded choices. */
export class Dice {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  int(bound: number): number {
    return Math.floor(this.#random.float() * bound);
  }

  chance(probability: number): boolean {
    return this.#random.float() < probability;
  }

  pick<T>(list: readonly T[]): T {
    return list[this.int(list.length)]!;
  }

  /** One of the values, in proportion to the weight before it. */
  weighted<T>(choices: readonly (readonly [number, T])[]): T {
    let rest = this.#random.float() * choices.reduce((sum, [weight]) => sum + weight, 0);
    for (const [weight, value] of choices) {
      rest -= weight;
      if (rest < 0) return value;
    }
    return choices.at(-1)![1];
  }
}
