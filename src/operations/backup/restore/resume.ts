import type { StatefulSet } from '../../base/observed.ts';
import type { Swap, VolumeSet } from '../swap/volume-set.ts';
import type { RestoreState } from './state.ts';

/** What an abandoned restore has left in the namespace. */
export interface Leftovers {
  readonly state: RestoreState;
  readonly silentMs: number;
  /** `own` means that the abandoned restore created the StatefulSet. */
  readonly set: 'none' | 'own' | 'other';
  /** All volumes that the abandoned restore loaded still exist. */
  readonly hasVolumes: boolean;
}

/**
 * What a new restore does about an abandoned one:
 * - `resume`: continue where the old restore stopped.
 * - `roll-back`: delete the old restore's objects, and start over.
 * - `ignore`: start over, and treat the old restore's objects like any other data, which is never overwritten.
 * - `unfinished`: refuse until the user has finished or deleted the old restore.
 */
type Decision = 'resume' | 'roll-back' | 'ignore' | 'unfinished';

/**
 * How long the leftovers of an abandoned restore are assumed to be untouched. After that time, someone may have used
 * its claims for real data.
 */
export const TRUSTED_MS = 3_600_000;

/** Decides what a new restore does about an abandoned one. `id` identifies the data that the new restore is to load. */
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

/** What an in-place restore has left behind if it was abandoned while swapping the old volumes for restored ones. */
interface SwapLeftovers {
  readonly state: Pick<RestoreState, 'id' | 'swap' | 'reached' | 'logPieces'> | undefined;
  readonly silentMs: number;
  readonly sets: readonly VolumeSet[];
  readonly unfinished: Swap | undefined;
  readonly current: StatefulSet | null;
}

/**
 * Whether a new restore resumes an abandoned swap. If it starts over instead, `back` is the volume set that must first
 * return to service.
 */
type SwapDecision = { readonly resumes: true } | { readonly resumes: false; readonly back: VolumeSet | undefined };

export function decideOnSwap(
  { state, silentMs, sets, unfinished, current }: SwapLeftovers,
  wanted: Pick<RestoreState, 'id' | 'logPieces'>,
): SwapDecision {
  const kept = sets.find(({ id }) => id === state?.swap?.kept);
  const isSame = kept !== undefined && state?.id === wanted.id && !state.swap?.isUndoing;
  const isCurrent = isSame && state.logPieces === wanted.logPieces;
  if (unfinished !== undefined) {
    const { incoming, outgoing } = unfinished;
    // Do not resume if the old workload has kept running. What the swap recorded about it may then be out of date.
    const isServing = current !== null && current.spec.replicas !== 0;
    if (isCurrent && incoming.isUnused && !isServing) return { resumes: true };
    // If a restore began the swap, undo it, even if pods may have used the restored volumes. Finish any other swap.
    return { resumes: false, back: incoming.isUnused || outgoing.id === kept?.id ? outgoing : incoming };
  }
  // No swap is in progress. If the workload exists, resume only within TRUSTED_MS. After that, the restored data has
  // been in service for a while, so a repeated command is taken as a request for a new restore.
  if (current === null ? isCurrent && state.reached !== 'started' : isSame && silentMs <= TRUSTED_MS)
    return { resumes: true };
  return { resumes: false, back: current === null || state?.swap?.isUndoing ? kept : undefined };
}
