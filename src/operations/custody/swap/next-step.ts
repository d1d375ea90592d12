// The state machine of every swap of volumes: a restore in place, a move, a rebuild, a major upgrade and `volumes use`.
// Its state is read from the cluster before each step, so a first run and a recovery take the same path.

/** A claim that takes part in a swap. Volumes are given by name. */
export interface Slot {
  readonly from: string | undefined;
  /** Undefined if the claim is to start empty. */
  readonly to: string | undefined;
  /** The volume that the claim names now, which a pod may mount. */
  readonly holds: string | undefined;
  /** The volume names the claim too, and the claim is not being deleted. */
  readonly isBound: boolean;
}

export interface SwapState {
  readonly slots: readonly Slot[];
  /** Every volume that leaves service is in the record of a volume set. */
  readonly isRecorded: boolean;
  /** Every volume would outlive its claim. */
  readonly isRetained: boolean;
  /**
   * - `stopped`: the swap has stopped the claims' pods.
   * - `wanted`: pods may be running, and may go on if they have the incoming volumes.
   * - `unwanted`: pods may be running, and have to stop in any case.
   */
  readonly pods: 'stopped' | 'wanted' | 'unwanted';
  /** The incoming volumes are only valid for as long as nothing writes to the outgoing ones. */
  readonly isCopy: boolean;
  /** No incoming volume has been deleted. The slot of one that has is to start empty. */
  readonly isWhole: boolean;
}

/**
 * `rebind` is the commit point, and the last step. Before it, a swap whose incoming volumes are gone or may be outdated
 * ends with `abandon` if no claim has changed, and otherwise with `reverse`, which is a new swap in the other direction.
 */
type SwapStep = 'record' | 'retain' | 'stop' | 'rebind' | 'abandon' | 'reverse';

const has = ({ holds, isBound }: Slot, wanted: string | undefined, other: string | undefined): boolean =>
  wanted === undefined ? holds === undefined || holds !== other : holds === wanted && isBound;

export const hasIncoming = (slots: readonly Slot[]): boolean => slots.every((slot) => has(slot, slot.to, slot.from));

export function nextStep({ slots, isRecorded, isRetained, pods, isCopy, isWhole }: SwapState): SwapStep {
  const hasOutgoing = slots.some(({ holds, from }) => holds !== undefined && holds === from);
  const isUsable = isWhole && (!isCopy || pods === 'stopped');
  const isUntouched = slots.every((slot) => has(slot, slot.from, slot.to));
  if (hasOutgoing && !isUsable) return isUntouched ? 'abandon' : 'reverse';
  if (!isRecorded) return 'record';
  // The volume of a claim that a user has deleted would go as soon as its pod stops.
  if (!isRetained) return 'retain';
  return pods === 'stopped' || (pods === 'wanted' && hasIncoming(slots)) ? 'rebind' : 'stop';
}
