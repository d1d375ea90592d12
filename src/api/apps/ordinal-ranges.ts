/** The ordinals from `first` to `last`, inclusive. */
export interface OrdinalRange {
  readonly first: number;
  readonly last: number;
}

/**
 * The highest ordinal that a StatefulSet may reserve. The controller skips reserved ordinals and gives the pods higher
 * ones instead. This limit is low enough that the higher ordinals still fit in an int32, as pod ordinals must.
 */
const MAX_ORDINAL = 1_000_000_000;
const ADVICE = `use comma-separated ordinals from 0 to ${MAX_ORDINAL} or ranges, for example "1,4-6"`;

/**
 * Parses `1,4-6` into sorted, merged ranges. An empty string gives no ranges.
 * @throws Error that names the invalid part and the expected format
 */
export function parseOrdinalRanges(text: string): readonly OrdinalRange[] {
  if (text === '') return [];
  const ranges = text.split(',').map(parseRange);
  ranges.sort((a, b) => a.first - b.first);
  const merged: OrdinalRange[] = [];
  for (const range of ranges) {
    const before = merged.at(-1);
    if (before === undefined || range.first > before.last + 1) merged.push(range);
    else merged[merged.length - 1] = { first: before.first, last: Math.max(before.last, range.last) };
  }
  return merged;
}

function parseRange(part: string): OrdinalRange {
  const match = /^\s*([0-9]{1,10})\s*(?:-\s*([0-9]{1,10})\s*)?$/.exec(part);
  if (match === null) throw new Error(`${JSON.stringify(part.trim())} is not an ordinal; ${ADVICE}`);
  const first = Number(match[1]);
  const last = match[2] === undefined ? first : Number(match[2]);
  if (last < first || last > MAX_ORDINAL) throw new Error(`${JSON.stringify(part.trim())} is not a range; ${ADVICE}`);
  return { first, last };
}
