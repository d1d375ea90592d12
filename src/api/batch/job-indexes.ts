import type { FieldErrors } from '../../schema/field-errors.ts';
import { quote } from '../../schema/field-errors.ts';

type Interval = readonly [first: number, last: number];

const outOfOrder = (previous: number, current: number): string =>
  `non-increasing order, previous: ${previous}, current: ${current}`;

function parseInterval(text: string, completions: number): Interval | string {
  const ends = text.split('-');
  if (ends.length > 2)
    return `the fragment ${quote(text)} violates the requirement that an index interval can have at most two parts separated by '-'`;
  for (const end of ends) {
    if (!/^\+?\d+$/.test(end)) return `cannot convert string to integer for index: ${quote(end)}`;
    if (Number(end) >= completions) return `too large index: ${quote(end)}`;
  }
  const [first, last] = [Number(ends[0]), Number(ends.at(-1))];
  return ends.length === 2 && first >= last ? outOfOrder(first, last) : [first, last];
}

/** Parses an index list such as `1,3-5` into intervals. A malformed list adds an error and yields no intervals. */
export function validateIndexes(
  text: string,
  completions: number,
  field: string,
  errors: FieldErrors,
): readonly Interval[] {
  const intervals: Interval[] = [];
  for (const part of text === '' ? [] : text.split(',')) {
    const previous = intervals.at(-1)?.[1] ?? -1;
    let parsed = parseInterval(part, completions);
    if (typeof parsed !== 'string' && parsed[0] <= previous) parsed = outOfOrder(previous, parsed[0]);
    if (typeof parsed === 'string') {
      errors.invalid(field, text, `error parsing ${field.slice(field.lastIndexOf('.') + 1)}: ${parsed}`);
      return [];
    }
    intervals.push(parsed);
  }
  return intervals;
}
