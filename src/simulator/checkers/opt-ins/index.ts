import type { CheckerDefinition } from '../checker.ts';
import { BACKOFF } from './backoff.ts';
import { CONDITIONS } from './conditions.ts';
import { GROWTH } from './growth.ts';
import { NEVER_READY } from './never-ready.ts';
import { RESERVED } from './reserved.ts';

/**
 * Invariants of the StatefulSet opt-ins (docs/opt-ins.md). The max-unavailable-counting opt-in has no checker here,
 * because ../s09-unavailability.ts covers it.
 */
export const OPT_IN_CHECKERS: readonly CheckerDefinition[] = [NEVER_READY, CONDITIONS, BACKOFF, RESERVED, GROWTH];
