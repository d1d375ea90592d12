import type { Violation } from './explore.ts';
import { FAMILIES } from './families.ts';
import { exploreModel } from './index.ts';
import { MUTANTS } from './mutants/index.ts';
import type { Mutant } from './mutants/mutant.ts';

/**
 * `hunt` samples every 101st world (state of a StatefulSet and its pods), which is enough to catch the mutations. The
 * number is prime because pod states repeat in cycles as the worlds are enumerated. A stride that is a multiple of the
 * cycle length would always sample the first pod in the same state.
 */
const SAMPLE = 101;

export interface Catch {
  readonly mutant: Mutant;
  /** The violation of the invariant named by `mutant.caughtBy`, or null if the search found none. */
  readonly violation: Violation | null;
}

/**
 * Searches for a world in which a mutation (a deliberate controller bug) violates the invariant that should catch it.
 */
export function hunt(mutant: Mutant): Catch {
  const { decisions, caughtBy, optIn = false } = mutant;
  const families = FAMILIES.filter((family) => family.name.startsWith('opt-ins') === optIn);
  const until = ({ invariant }: Violation) => invariant === caughtBy;
  const { violations } = exploreModel({ decisions, until, stride: SAMPLE, families, starts: [] });
  return { mutant, violation: violations.find(until) ?? null };
}

export const huntAll = (): readonly Catch[] => MUTANTS.map(hunt);
