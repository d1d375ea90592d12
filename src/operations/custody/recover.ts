// The one decision about an operation that was interrupted or has failed: a restore, an overwrite, or the cut-over of a
// major upgrade or a migration. Each reads these facts from the cluster, and acts on the result.

import type { OperationPhase } from '../base/stored/phases.ts';
import type { WholePhase } from './volume-sets/set.ts';

export interface Remains {
  /** The command that runs now asks for this replacement. */
  readonly isWanted: boolean;
  /**
   * - `serving`: a workload has it, so clients may be writing to it.
   * - `valid`: it is as the operation left it, and its source has not changed since.
   * - `invalid`: part of it is gone or outdated, and no client has had it.
   * - `used`: it is not in service, but clients may have written to it.
   */
  readonly replacement: 'serving' | 'valid' | 'invalid' | 'used';
  /** What it replaces has been taken out of service, at least in part, and can return. */
  readonly isDisplaced: boolean;
}

/** What is seen of a swap of a whole workload's volumes, after its operation was interrupted. */
export interface SeenSwap {
  /** The record of the incoming volumes. Undefined once the swap has ended, and before it is recorded. */
  readonly incoming: { readonly phase: WholePhase['phase'] } | undefined;
  /** A workload was started on the incoming volumes. */
  readonly isStarted: boolean;
  /** The incoming volumes all exist, and what they were made from has not changed since. */
  readonly isCurrent: boolean;
}

export function remainsOf(
  { phase }: { readonly phase: OperationPhase },
  { incoming, isStarted, isCurrent }: SeenSwap,
): Remains['replacement'] {
  if (isStarted) return 'serving';
  // Once the operation has committed, only a record that is still staged shows that no workload has had the volumes.
  const mayHaveServed = incoming === undefined ? phase === 'committed' : incoming.phase !== 'staged';
  if (mayHaveServed) return 'used';
  return isCurrent ? 'valid' : 'invalid';
}

/**
 * - `finish`: put the replacement into service.
 * - `undo`: put back what it has displaced.
 * - `discard`: delete what the operation has prepared. Nothing else has changed.
 * - `leave`: end the operation, and treat the replacement as the user's data.
 */
export type Recovery = 'finish' | 'undo' | 'discard' | 'leave';

export function recoveryOf(
  { phase }: { readonly phase: OperationPhase },
  { isWanted, replacement, isDisplaced }: Remains,
): Recovery {
  if (phase === 'undoing') return isDisplaced ? 'undo' : 'leave';
  if (replacement === 'serving') return isWanted ? 'finish' : 'leave';
  const isReady = phase !== 'preparing' && replacement === 'valid';
  if (isReady && isWanted) return 'finish';
  if (isDisplaced) return 'undo';
  const mayHaveWrites = phase === 'committed' || replacement === 'used';
  return mayHaveWrites ? 'leave' : 'discard';
}
