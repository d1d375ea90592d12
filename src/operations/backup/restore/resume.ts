import type { RestoreState } from './state.ts';

/** What an abandoned restore has left in the namespace. */
export interface Leftovers {
  readonly state: RestoreState;
  readonly silentMs: number;
  /** `own`: created by that restore. */
  readonly set: 'none' | 'own' | 'other';
  /** All volumes that it loaded still exist. */
  readonly hasVolumes: boolean;
}

/**
 * `resume`: go on from where it stopped. `roll-back`: delete what it created, and start over. `ignore`: start over, and treat what it
 * created like any other data, which is never overwritten. `unfinished`: it has to be finished or deleted first.
 */
type Decision = 'resume' | 'roll-back' | 'ignore' | 'unfinished';

/** After this long someone may have used the claims of an abandoned restore for real data. */
export const TRUSTED_MS = 3_600_000;

/** `id`: which data the new restore is for. */
export function decideOnLeftovers(
  { state, silentMs, set, hasVolumes }: Leftovers,
  id: string,
  test: boolean,
): Decision {
  if (set === 'other') return 'ignore';
  if (state.test) return 'roll-back';
  const isSame = state.id === id && !test;
  if (set === 'own') return isSame ? 'resume' : 'unfinished';
  if (state.reached === 'started' || silentMs > TRUSTED_MS) return 'ignore';
  return isSame && state.reached === 'loaded' && hasVolumes ? 'resume' : 'roll-back';
}
