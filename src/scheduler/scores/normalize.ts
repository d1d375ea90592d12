import type { NodeInfo } from '../node-info.ts';
import type { Rate } from '../types.ts';

interface Raw {
  readonly values: Float64Array;
  readonly lowest: number;
  readonly highest: number;
}

function rawOf(nodes: readonly NodeInfo[], raw: (node: NodeInfo) => number): Raw {
  const values = new Float64Array(nodes.length);
  let lowest = Number.POSITIVE_INFINITY;
  let highest = Number.NEGATIVE_INFINITY;
  for (let i = 0; i < nodes.length; i++) {
    const value = raw(nodes[i]!);
    values[i] = value;
    if (value < lowest) lowest = value;
    if (value > highest) highest = value;
  }
  return { values, lowest, highest };
}

/**
 * Scales the nodes' raw counts to scores from 0 to 100, where the highest count gets 100. With `reverse`, the highest
 * count gets 0. Returns null if all counts are zero.
 */
export function scaled(nodes: readonly NodeInfo[], raw: (node: NodeInfo) => number, reverse = false): Rate | null {
  const { values, highest } = rawOf(nodes, raw);
  if (highest <= 0) return null;
  return (_, at) => {
    const score = Math.floor((values[at]! * 100) / highest);
    return reverse ? 100 - score : score;
  };
}

/** Scales raw weights, which may be negative, so that the lowest is 0 and the highest 100. */
export function spanned(nodes: readonly NodeInfo[], raw: (node: NodeInfo) => number): Rate | null {
  const { values, lowest, highest } = rawOf(nodes, raw);
  if (highest === lowest) return null;
  return (_, at) => Math.floor(((values[at]! - lowest) * 100) / (highest - lowest));
}
