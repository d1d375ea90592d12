import type { Violation } from './explore.ts';
import { FAMILIES } from './families.ts';
import { exploreModel } from './index.ts';
import { MUTANTS } from './mutants/index.ts';
import type { Mutant } from './mutants/mutant.ts';

/**
 * Only every 101st world is checked, which is enough to expose the mutations. The number is prime because the
 * enumeration cycles through the same slot states. A stride that matched a cycle would always sample the same state.
 */
const SAMPLE = 101;

export interface Catch {
  readonly mutant: Mutant;
  /** The violation of the expected predicate, or null if the mutant survived. */
  readonly violation: Violation | null;
}

/** Searches for a world in which a mutation violates the predicate that should catch it. */
export function hunt(mutant: Mutant): Catch {
  const { decisions, caughtBy, optIn = false } = mutant;
  const families = FAMILIES.filter((family) => family.name.startsWith('opt-ins') === optIn);
  const until = ({ invariant }: Violation) => invariant === caughtBy;
  const { violations } = exploreModel({ decisions, until, stride: SAMPLE, families, starts: [] });
  return { mutant, violation: violations.find(until) ?? null };
}

export const huntAll = (): readonly Catch[] => MUTANTS.map(hunt);
