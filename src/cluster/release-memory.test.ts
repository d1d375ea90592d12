import { expect, it } from 'vitest';
import { shouldCollect } from './release-memory.ts';

it.each([
  ['an idle process whose heap has grown', 0.01, 120, true],
  ['a busy process', 0.5, 120, false],
  ['a heap that has hardly grown', 0.01, 30, false],
  ['a heap that would take seconds to collect', 0.01, 2000, false],
])('decides on a collection for %s', (_, utilization, mib, expected) => {
  expect(shouldCollect({ utilization, heapBytes: mib * 2 ** 20, leastHeapBytes: 20 * 2 ** 20 })).toBe(expected);
});
