import type { Mutant } from './mutant.ts';
import { OPT_INS } from './opt-ins.ts';
import { OWNING } from './owning.ts';
import { SCALING } from './scaling.ts';
import { UPDATING } from './updating.ts';

/**
 * Realistic bugs that are deliberately added to the StatefulSet controller's decisions, to show that the model's
 * invariants catch them.
 */
export const MUTANTS: readonly Mutant[] = [...SCALING, ...UPDATING, ...OWNING, ...OPT_INS];
