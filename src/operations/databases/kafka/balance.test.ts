import fc from 'fast-check';
import { expect, it } from 'vitest';
import { planBalance } from './balance.ts';

const BROKERS = [0, 1, 2, 3, 4];

/** Applies plans until none is left. Each partition starts on the first three brokers. */
function balanced(sizes: readonly number[], rackOf = (_: number) => '') {
  const partitions = sizes.map((_, index) => ({ topic: 't', index, leader: 0, replicas: [0, 1, 2] }));
  const all = { partitions: new Map(sizes.map((size, index) => [`t-${index}`, size])) };
  const balance = { brokers: BROKERS, newBrokers: [3, 4], rackOf, space: new Map(BROKERS.map((id) => [id, all])) };
  for (let moves = planBalance(partitions, balance, 4); moves.length > 0; moves = planBalance(partitions, balance, 4)) {
    expect(new Set(moves.map(({ partition }) => partition)).size).toBe(moves.length);
    for (const { partition, from, to } of moves)
      partition.replicas = partition.replicas.map((id) => (id === from ? to : id));
  }
  return partitions;
}

it('gives every broker its share of the bytes, within 20 %', () => {
  const property = fc.property(
    fc.array(fc.integer({ min: 0, max: 1e6 }), { minLength: 40, maxLength: 60 }),
    (sizes) => {
      const partitions = balanced(sizes);
      const share = (3 * sizes.reduce((sum, size) => sum + size)) / BROKERS.length;
      for (const id of BROKERS) {
        const load = partitions.reduce(
          (sum, { replicas, index }) => sum + (replicas.includes(id) ? sizes[index] : 0),
          0,
        );
        expect(Math.abs(load - share)).toBeLessThanOrEqual(share * 0.2);
      }
      expect(partitions.every(({ replicas }) => new Set(replicas).size === 3)).toBe(true);
    },
  );
  fc.assert(property, { seed: 1, numRuns: 30 });
});

it('spreads empty partitions by their number', () => {
  const partitions = balanced(Array(10).fill(0));
  expect(BROKERS.map((id) => partitions.filter(({ replicas }) => replicas.includes(id)).length)).toEqual([
    6, 6, 6, 6, 6,
  ]);
});

it('keeps each partition in all its racks', () => {
  const partitions = balanced(Array(12).fill(5), (id) => 'abcaa'[id]);
  expect(partitions.every(({ replicas }) => replicas.includes(1) && replicas.includes(2))).toBe(true);
  expect(partitions.filter(({ replicas }) => replicas.includes(0))).toHaveLength(4);
});
