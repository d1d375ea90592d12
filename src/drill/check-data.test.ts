import { describe, expect, it } from 'vitest';
import { checkData, NOTHING_ESTABLISHED, type Reading } from './check-data.ts';
import type { Outcome, Write } from './history.ts';

const write = (value: number, outcome: Outcome = 'acknowledged', endMs = 10): Write => ({
  ...{ value, outcome, startMs: 0, endMs },
  writer: { via: 'service', name: 'node-1' },
});
const follower = (member: string, values: number[] | null, shard = ''): Reading => ({
  member,
  shard,
  leads: false,
  values,
});
const leader = (member: string, values: number[] | null, shard = ''): Reading => ({
  member,
  shard,
  leads: true,
  values,
});
const check = (writes: Write[], ...readings: Reading[]) => checkData(writes, readings, 100, NOTHING_ESTABLISHED).check;

describe('checkData', () => {
  const writes = [write(1), write(2), write(3, 'unknown')];

  it('accepts an unknown write whether or not it is present', () => {
    for (const values of [
      [1, 2],
      [1, 2, 3],
    ])
      expect(Object.values(check(writes, leader('a', values))).flat()).toEqual([]);
  });

  it('counts a write that only a former leader has as lost', () => {
    expect(check(writes, leader('a', [1]), follower('b', [1, 2]))).toMatchObject({
      lost: [2],
      differences: [{ member: 'a', missing: [2] }],
    });
  });

  it('reports a follower that lacks a write as different, not as a loss', () => {
    expect(check(writes, leader('a', [1, 2]), follower('b', [1]))).toMatchObject({
      lost: [],
      differences: [{ member: 'b' }],
    });
  });

  it('claims no loss while a member that could hold the write for clients is unreadable', () => {
    const unreadable = [{ member: 'a' }];
    expect(check(writes, leader('a', null), follower('b', [1]))).toMatchObject({ lost: [], unreadable });
    expect(check(writes, follower('a', null), follower('b', [1]))).toMatchObject({ lost: [], unreadable });
    expect(check(writes, follower('a', null), leader('b', [1]))).toMatchObject({ lost: [2], unreadable });
  });

  it('is not content with no reading at all', () => {
    expect(check(writes).unreadable).toHaveLength(1);
  });

  it('compares members only within their shard', () => {
    const readings = [leader('a', [1], 'x'), follower('b', [1], 'x'), leader('c', [2], 'y')];
    expect(check(writes, ...readings)).toMatchObject({ lost: [], differences: [] });
  });

  it('does not require a write that was acknowledged after the reading began', () => {
    expect(check([write(1), write(2, 'acknowledged', 101)], leader('a', [1])).lost).toEqual([]);
  });

  it('finds values that no client wrote', () => {
    expect(check(writes, leader('a', [1, 2, 9])).unexpected).toEqual([9]);
  });

  it('follows values from one reading to the next', () => {
    let established = NOTHING_ESTABLISHED;
    const next = (values: number[]) => {
      const result = checkData(writes, [leader('a', values)], 100, established);
      ({ established } = result);
      return [result.check.lost, result.check.resurrected];
    };
    expect(next([1, 3])).toEqual([[2], []]);
    // The unknown write was readable, so it must stay. The earlier loss is not counted again.
    expect(next([1])).toEqual([[3], []]);
    expect(next([1, 2])).toEqual([[], [2]]);
    expect(next([1, 2])).toEqual([[], []]);
  });
});
