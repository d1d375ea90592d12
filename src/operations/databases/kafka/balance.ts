// Plans the reassignments that give new brokers their share of the replicas.
import { nameOf, type Partition, type Space } from './answers.ts';
import type { Move } from './moves.ts';

/** A new broker is left alone once it has this much of the average load. */
const ENOUGH = 0.95;
/** The weight that every replica has besides its size, as a share of the average size. It spreads empty ones too. */
const BASE_WEIGHT = 0.1;

interface Balance {
  /** The IDs of all brokers, and of the new ones among them. */
  readonly brokers: readonly number[];
  readonly newBrokers: readonly number[];
  readonly rackOf: (id: number) => string;
  readonly space: ReadonlyMap<number, Space>;
}

function weightsOf(partitions: readonly Partition[], { space }: Balance): ReadonlyMap<Partition, number> {
  const sizes = partitions.map((each) =>
    Math.max(0, ...each.replicas.map((id) => space.get(id)?.partitions.get(nameOf(each)) ?? 0)),
  );
  const base = 1 + (BASE_WEIGHT * sizes.reduce((sum, size) => sum + size, 0)) / sizes.length;
  return new Map(partitions.map((each, index) => [each, sizes[index]! + base]));
}

/** Whether a partition would be in at least as many racks after the move. */
function keepsRacks({ partition: { replicas }, from, to }: Move, { rackOf }: Balance): boolean {
  const racks = (ids: readonly number[]): number => new Set(ids.map(rackOf)).size;
  return racks(replicas.map((id) => (id === from ? to : id))) >= racks(replicas);
}

/**
 * Returns at most `limit` moves, each of another partition and each to a new broker. Every move narrows the gap between
 * two brokers, so repeated plans come to an end. Old brokers are not balanced among themselves.
 */
export function planBalance(partitions: readonly Partition[], balance: Balance, limit: number): readonly Move[] {
  const { brokers, newBrokers } = balance;
  const weights = weightsOf(partitions, balance);
  const loads = new Map(brokers.map((id) => [id, 0]));
  for (const [{ replicas }, weight] of weights)
    for (const id of replicas.filter((each) => loads.has(each))) loads.set(id, loads.get(id)! + weight);
  const load = (id: number): number => loads.get(id)!;
  const average = brokers.reduce((sum, id) => sum + load(id), 0) / brokers.length;
  const unmoved = new Set(partitions.filter(({ leader }) => leader !== null));

  /** The move that brings both brokers closest to the average. */
  function between(from: number, to: number): Move | undefined {
    const ideal = Math.max(0, Math.min(load(from) - average, average - load(to)));
    const misfit = (partition: Partition): number => Math.abs(weights.get(partition)! - ideal);
    const fitting = [...unmoved].filter(
      (partition) =>
        partition.replicas.includes(from) &&
        !partition.replicas.includes(to) &&
        weights.get(partition)! < (load(from) - load(to)) * ENOUGH &&
        keepsRacks({ partition, from, to }, balance),
    );
    if (fitting.length === 0) return undefined;
    return { partition: fitting.reduce((best, each) => (misfit(each) < misfit(best) ? each : best)), from, to };
  }

  function next(): Move | undefined {
    const light = newBrokers.filter((id) => load(id) < average * ENOUGH).toSorted((a, b) => load(a) - load(b));
    for (const to of light)
      for (const from of brokers.toSorted((a, b) => load(b) - load(a))) {
        const move = between(from, to);
        if (move !== undefined) return move;
      }
    return undefined;
  }

  const moves: Move[] = [];
  for (let move = next(); move !== undefined && moves.length < limit; move = next()) {
    const weight = weights.get(move.partition)!;
    loads.set(move.from, load(move.from) - weight).set(move.to, load(move.to) + weight);
    unmoved.delete(move.partition);
    moves.push(move);
  }
  return moves;
}
