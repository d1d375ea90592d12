import { describe, expect, it } from 'vitest';
import { longestPause, servedWrites, twoLeadersIn } from './check-timing.ts';
import type { Outcome, Write, Writer } from './history.ts';

const writesOf = (writer: Writer, times: readonly number[], outcome: Outcome = 'acknowledged', tookMs = 5): Write[] =>
  times.map((startMs) => ({ value: 0, writer, startMs, endMs: startMs + tookMs, outcome }));
const beside = (name: string): Writer => ({ via: 'member', name });
const on = (name: string): Writer => ({ via: 'service', name });
const every100 = (fromMs: number, toMs: number) =>
  Array.from({ length: (toMs - fromMs) / 100 + 1 }, (_, n) => fromMs + n * 100);
const merged = (...lists: Write[][]) => lists.flat().sort((a, b) => a.startMs - b.startMs);

describe('twoLeadersIn', () => {
  it('finds the time in which two members acknowledged', () => {
    const writes = merged(writesOf(beside('a'), every100(0, 3000)), writesOf(beside('b'), every100(2000, 5000)));
    expect(twoLeadersIn(writes)).toEqual([{ members: ['a', 'b'], fromMs: 2005, toMs: 3000 }]);
  });

  it('tells a deposed pod from the next pod of the same member', () => {
    const next = writesOf({ ...beside('a'), earlierPods: 1 }, every100(2000, 5000));
    const oldUntil = (toMs: number) => merged(writesOf(beside('a'), every100(0, toMs)), next);
    expect(twoLeadersIn(oldUntil(3000))).toEqual([{ members: ['a', 'the next pod of a'], fromMs: 2005, toMs: 3000 }]);
    expect(twoLeadersIn(oldUntil(1900))).toEqual([]);
  });

  it('accepts a switchover whose last acknowledgement arrives late', () => {
    const old = [...writesOf(beside('a'), every100(0, 900)), ...writesOf(beside('a'), [1000], 'acknowledged', 900)];
    expect(twoLeadersIn(merged(old, writesOf(beside('b'), every100(1100, 3000))))).toEqual([]);
  });

  it('accepts a failover and a failback', () => {
    const first = writesOf(beside('a'), [...every100(0, 1000), ...every100(6000, 7000)]);
    expect(twoLeadersIn(merged(first, writesOf(beside('b'), every100(2000, 5000))))).toEqual([]);
  });

  it('ignores a former leader that acknowledges nothing', () => {
    const old = [
      ...writesOf(beside('a'), every100(0, 1000)),
      ...writesOf(beside('a'), every100(1100, 4000), 'unknown'),
    ];
    expect(twoLeadersIn(merged(old, writesOf(beside('b'), every100(2000, 5000))))).toEqual([]);
  });
});

describe('longestPause', () => {
  const during = { fromMs: 1000, toMs: 9000 };
  const outside = writesOf(on('node-2'), [0, 1995, 6995, 7995]);
  const inside = writesOf(on('node-1'), every100(0, 9000));

  it('is not hidden by the clients that are partitioned together with the leader', () => {
    const writes = merged(outside, inside, writesOf(beside('a'), every100(0, 9000)));
    expect(longestPause(servedWrites(writes, ['node-1']), during)).toEqual({ fromMs: 2000, toMs: 7000 });
  });

  it('counts all clients if all nodes were hit', () => {
    expect(longestPause(servedWrites(outside, ['node-1', 'node-2']), during)).toEqual({ fromMs: 2000, toMs: 7000 });
  });

  it('lasts to the end if writes never resume', () => {
    expect(longestPause(servedWrites(writesOf(on('node-2'), [1495]), []), during)).toEqual({
      fromMs: 1500,
      toMs: 9000,
    });
  });
});
