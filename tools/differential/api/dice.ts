import { SeededRandom } from '../../../src/simulator/time/seeded-random.ts';

/** A boost raises no choice above this probability. */
const RARE = 0.15;

/** Seeded choices. */
export class Dice {
  readonly #random: SeededRandom;

  readonly #boost: number;

  /** `boost` makes rare choices that many times as likely, so that requests combine them. */
  constructor(seed: number, boost = 1) {
    this.#boost = boost;
    this.#random = new SeededRandom(seed);
  }

  #boosted(weight: number, total: number): number {
    return Math.max(weight, Math.min(weight * this.#boost, RARE * total));
  }

  int(bound: number): number {
    return Math.floor(this.#random.float() * bound);
  }

  chance(probability: number): boolean {
    return this.#random.float() < this.#boosted(probability, 1);
  }

  pick<T>(list: readonly T[]): T {
    return list[this.int(list.length)]!;
  }

  /** One of the values, in proportion to the weight before it. */
  weighted<T>(choices: readonly (readonly [number, T])[]): T {
    const total = choices.reduce((sum, [weight]) => sum + weight, 0);
    const boosted = choices.map(([weight, value]) => [this.#boosted(weight, total), value] as const);
    let rest = this.#random.float() * boosted.reduce((sum, [weight]) => sum + weight, 0);
    for (const [weight, value] of boosted) {
      rest -= weight;
      if (rest < 0) return value;
    }
    return choices.at(-1)![1];
  }
}
