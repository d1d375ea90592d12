import { numberIn } from './numbers.ts';

/** A data region of a sparse file. */
export interface Part {
  readonly offset: number;
  readonly length: number;
}

const MOST_PARTS = 1_000_000;

/**
 * Converts a sparse map, a list of alternating offsets and lengths, into data regions. Throws if the regions overlap,
 * are out of order, exceed the file's `size`, or do not add up to the `packed` bytes stored in the archive.
 */
export function partsOf(numbers: readonly number[], size: number, packed: number): Part[] {
  const parts: Part[] = [];
  let end = 0;
  let total = 0;
  for (let i = 0; i + 1 < numbers.length; i += 2) {
    const [offset, length] = [numbers[i]!, numbers[i + 1]!];
    if (!(offset >= end && length >= 0 && offset + length <= size)) throw new Error(DAMAGED);
    end = offset + length;
    total += length;
    if (length > 0) parts.push({ offset, length });
  }
  if (total !== packed || parts.length > MOST_PARTS) throw new Error(DAMAGED);
  return parts;
}

const DAMAGED = 'the archive is damaged: a sparse file has an inconsistent map';

/** Reads the sparse map in a GNU tar header, up to the first empty entry. */
export function mapIn(block: Buffer, at: number, entries: number): number[] {
  const found: number[] = [];
  for (let i = 0; i < entries && block[at + 24 * i] !== 0; i++)
    found.push(numberIn(block, at + 24 * i, 12), numberIn(block, at + 24 * i + 12, 12));
  return found;
}

/** Parses a sparse map that precedes the data: the entry count, then one number per line. Returns null if it is incomplete. */
export function mapBefore(data: Buffer): number[] | null {
  const lines = data.toString('latin1').split('\n');
  const count = Number(lines[0]);
  if (lines.length === 1 && data.length < 32) return null;
  if (!Number.isInteger(count) || count < 0 || count > MOST_PARTS) throw new Error(DAMAGED);
  // Subtract two lines: the first holds the count, and the last has no newline yet and may be incomplete.
  return lines.length - 2 < 2 * count ? null : lines.slice(1, 1 + 2 * count).map(Number);
}
