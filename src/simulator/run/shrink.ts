import type { Outcome, Step } from './outcome.ts';
import { runSeed } from './run-seed.ts';

interface Shrunk {
  readonly outcome: Outcome;
  /** Number of runs that shrinking took. */
  readonly runs: number;
}

interface ShrinkOptions {
  readonly seed: number;
  readonly steps: readonly Step[];
  /** The invariant whose violation must be preserved. */
  readonly invariant: string;
  /** Return the best result so far after this many runs. Default: 300. */
  readonly maxRuns?: number;
  readonly run?: typeof runSeed;
}

/**
 * Finds a shorter list of steps (faults and user operations) that still violates the same invariant. Returns null if a
 * replay of the full list does not violate the invariant.
 *
 * The search drops the steps after the failure, and then tries to drop ever smaller chunks (delta debugging, Zeller and
 * Hildebrandt 2002).
 */
export async function shrink(options: ShrinkOptions): Promise<Shrunk | null> {
  const { seed, invariant, maxRuns = 300, run = runSeed } = options;
  let runs = 0;
  const attempt = async (steps: readonly Step[]): Promise<Outcome | null> => {
    runs++;
    const outcome = await run({ seed, steps });
    return outcome.finding?.invariant === invariant ? outcome : null;
  };
  let best = await attempt(options.steps);
  if (best === null) return null;
  let steps = best.steps;
  let parts = 2;
  while (steps.length > 0 && runs < maxRuns) {
    const size = Math.ceil(steps.length / parts);
    let shorter: Outcome | null = null;
    for (let from = 0; from < steps.length && shorter === null && runs < maxRuns; from += size) {
      shorter = await attempt([...steps.slice(0, from), ...steps.slice(from + size)]);
    }
    if (shorter !== null) {
      best = shorter;
      // Continue with the steps that the shorter run executed. That list omits any steps after the failure.
      steps = shorter.steps;
      parts = Math.max(parts - 1, 2);
    } else if (size === 1) break;
    else parts = Math.min(parts * 2, steps.length);
  }
  return { outcome: best, runs };
}
