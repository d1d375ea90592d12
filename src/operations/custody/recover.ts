// The one decision about an operation that was interrupted or has failed: a restore, an overwrite, the swap of a member's
// volumes, the cut-over of a major upgrade, or a rotation. Each reads these facts from the cluster, and acts on the result.
import type { OperationRecord } from './record.ts';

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

/**
 * - `finish`: put the replacement into service.
 * - `undo`: put back what it has displaced.
 * - `discard`: delete what the operation has prepared. Nothing else has changed.
 * - `leave`: end the operation, and treat the replacement as the user's data.
 */
export type Recovery = 'finish' | 'undo' | 'discard' | 'leave';

export function recover(
  { phase }: Pick<OperationRecord, 'phase'>,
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
