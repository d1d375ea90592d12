import { numberIn } from './numbers.ts';

/** A part of a file with holes that is in the archive. */
export interface Part {
  readonly offset: number;
  readonly length: number;
}

const MOST_PARTS = 1_000_000;

/** Offsets and lengths in turn. Throws Error for parts that overlap or go back, or of a file larger than it says. */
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

/** Numbers of the map in a header of GNU tar, up to the first empty entry. */
export function mapIn(block: Buffer, at: number, entries: number): number[] {
  const found: number[] = [];
  for (let i = 0; i < entries && block[at + 24 * i] !== 0; i++)
    found.push(numberIn(block, at + 24 * i, 12), numberIn(block, at + 24 * i + 12, 12));
  return found;
}

/** A map that stands before the data: how many entries, then their numbers, each on a line. Null: there is more to come. */
export function mapBefore(data: Buffer): number[] | null {
  const lines = data.toString('latin1').split('\n');
  const count = Number(lines[0]);
  if (lines.length === 1 && data.length < 32) return null;
  if (!Number.isInteger(count) || count < 0 || count > MOST_PARTS) throw new Error(DAMAGED);
  // The last line has no end yet.
  return lines.length - 2 < 2 * count ? null : lines.slice(1, 1 + 2 * count).map(Number);
}
