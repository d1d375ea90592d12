import type { CheckerDefinition } from '../checker.ts';
import { A1, A2, A3, A4 } from './actions.ts';
import { D11 } from './joins.ts';
import { D4, D5 } from './leaders.ts';
import { D10 } from './lost-nodes.ts';
import { D6, D7, D8, D9 } from './policies.ts';
import { D1, D2, D3 } from './stopping.ts';

/** Invariants for StatefulSets that have a DataPolicy. */
export const DATA_CHECKERS: readonly CheckerDefinition[] = [
  D1,
  D2,
  D3,
  D4,
  D5,
  D6,
  D7,
  D8,
  D9,
  D10,
  D11,
  A1,
  A2,
  A3,
  A4,
];
