import { optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import { type StatefulSet, startOf } from '../types.ts';

/**
 * A set's ordinals begin at `ordinals.start` and skip those in `perdure.dev/reserved-ordinals`. A pod's index is its
 * position in that sequence. For example, if ordinal 1 is reserved, ordinals 0, 2 and 3 have indexes 0, 1 and 2.
 * `partition` and `replicas` count indexes, so a partition of N keeps N pods at the current revision despite any gaps.
 */

/** The index of an ordinal, or -1 if it is reserved or below the start. May be `replicas` or higher. */
export function indexOfOrdinal(set: StatefulSet, ordinal: number): number {
  const start = startOf(set);
  if (ordinal < start) return -1;
  let index = ordinal - start;
  for (const { first, last } of optInsOf(set).reservedOrdinals) {
    if (first > ordinal) break;
    if (last >= ordinal) return -1;
    index -= Math.max(0, last - Math.max(first, start) + 1);
  }
  return index;
}

/** The ordinal at an index. Inverse of `indexOfOrdinal`. */
export function ordinalAtIndex(set: StatefulSet, index: number): number {
  const start = startOf(set);
  let ordinal = start + index;
  for (const { first, last } of optInsOf(set).reservedOrdinals) {
    if (first > ordinal) break;
    if (last >= start) ordinal += last - Math.max(first, start) + 1;
  }
  return ordinal;
}
