/** Sorted, disjoint intervals. Both ends are inclusive. */
export type Intervals = readonly (readonly [first: number, last: number])[];

const NUMBER = /^\d+$/;

/** Parses the `0,2-5,7` format of Job statuses and success policies. Drops indexes at or above `completions`. */
export function parseIntervals(text: string | undefined, completions: number): Intervals {
  const found: [number, number][] = [];
  for (const part of (text ?? '').split(',')) {
    const [low = '', high = low] = part.split('-');
    if (!NUMBER.test(low) || !NUMBER.test(high)) continue;
    const [first, last] = [Number(low), Math.min(Number(high), completions - 1)];
    if (first >= completions) break;
    const before = found.at(-1);
    if (before !== undefined && before[1] === first - 1) before[1] = last;
    else found.push([first, last]);
  }
  return found;
}

/** Formats intervals for a Job's status. Two consecutive indexes become `1,2`, and three or more become `1-3`. */
export const formatIntervals = (intervals: Intervals): string =>
  intervals
    .map(([first, last]) => (first === last ? `${first}` : `${first}${last === first + 1 ? ',' : '-'}${last}`))
    .join(',');

export function union(a: Intervals, b: Intervals): Intervals {
  if (b.length === 0) return a;
  const joined: [number, number][] = [];
  let [i, j] = [0, 0];
  while (i < a.length || j < b.length) {
    const [first, last] = j >= b.length || (i < a.length && a[i]![0] < b[j]![0]) ? a[i++]! : b[j++]!;
    const before = joined.at(-1);
    if (before === undefined || first > before[1] + 1) joined.push([first, last]);
    else if (last > before[1]) before[1] = last;
  }
  return joined;
}

export const intervalsOf = (indexes: Iterable<number>): Intervals =>
  union(
    [],
    [...new Set(indexes)].sort((a, b) => a - b).map((index) => [index, index] as const),
  );

export const sizeOf = (intervals: Intervals): number =>
  intervals.reduce((sum, [first, last]) => sum + last - first + 1, 0);

export function includes(intervals: Intervals, index: number): boolean {
  let [low, high] = [0, intervals.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (intervals[middle]![1] >= index) high = middle;
    else low = middle + 1;
  }
  return low < intervals.length && intervals[low]![0] <= index;
}

/** Returns the number of indexes that are in both `a` and `b`. */
export function overlap(a: Intervals, b: Intervals): number {
  let [i, j, count] = [0, 0, 0];
  while (i < a.length && j < b.length) {
    const [[firstA, lastA], [firstB, lastB]] = [a[i]!, b[j]!];
    count += Math.max(0, Math.min(lastA, lastB) - Math.max(firstA, firstB) + 1);
    if (lastA <= lastB) i++;
    if (lastB <= lastA) j++;
  }
  return count;
}

/** The first `count` indexes below `completions` that are in none of the intervals. */
export function firstOutside(intervals: Intervals, count: number, completions: number): number[] {
  const found: number[] = [];
  let next = 0;
  for (const [first, last] of [...intervals, [completions, completions] as const]) {
    for (; next < first && next < completions && found.length < count; next++) found.push(next);
    next = Math.max(next, last + 1);
  }
  return found;
}
