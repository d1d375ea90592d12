// The phase of an operation's record, and how a journal stores it. The stored fields are those of the first release that
// had journals, so each release can finish what another has left.

/** The label of every journal. */
export const JOURNAL_LABEL = 'perdure.dev/journal';

/**
 * How far an operation has come with replacing volumes or a password.
 * - `preparing`: the replacement is incomplete.
 * - `prepared`: the replacement is complete and checked, and is being put into service.
 * - `committed`: clients may have used the replacement.
 * - `undoing`: what was replaced is being put back.
 */
export type OperationPhase = 'preparing' | 'prepared' | 'committed' | 'undoing';

interface StoredPhase {
  readonly reached?: 'loaded' | 'started' | undefined;
  readonly isRotated?: boolean | undefined;
  readonly swap?: { readonly isUndoing?: boolean; readonly isReversed?: boolean } | undefined;
  readonly cutOver?: { readonly isCommitted?: boolean; readonly copied?: unknown } | undefined;
}

export function phaseIn(operation: string, { reached, isRotated, swap, cutOver }: StoredPhase): OperationPhase {
  if (swap?.isUndoing || swap?.isReversed) return 'undoing';
  if (reached === 'started' || isRotated || cutOver?.isCommitted) return 'committed';
  const swapsMember = operation === 'change' && swap !== undefined;
  return reached || cutOver?.copied || swapsMember ? 'prepared' : 'preparing';
}

const REACHED = { preparing: undefined, prepared: 'loaded', committed: 'started', undoing: 'loaded' } as const;

/** The inverse of `phaseIn`. */
export function withPhaseStored(operation: string, record: { readonly phase?: OperationPhase }): object {
  const { phase = 'preparing', ...rest } = record;
  const { swap, cutOver } = rest as StoredPhase;
  const [isUndoing, isCommitted] = [phase === 'undoing' || undefined, phase === 'committed' || undefined];
  if (operation === 'restore') return { ...rest, reached: REACHED[phase], swap: swap && { ...swap, isUndoing } };
  return {
    ...rest,
    swap: swap && { ...swap, isReversed: isUndoing },
    cutOver: cutOver && { ...cutOver, isCommitted, copied: phase === 'prepared' ? cutOver.copied : undefined },
    isRotated: cutOver ? undefined : isCommitted,
  };
}
