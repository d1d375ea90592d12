// Plans the partition reassignments that empty a broker, and the reassignments that move the replicas back.
import type { Reason } from '../../base/reason.ts';
import { type Node, nameOf, type Partition, type Space } from './answers.ts';
import { KAFKA_REASONS as WHY } from './reasons.ts';

/** The move of one replica to another broker. The replica keeps its place in the leader preference order. */
export interface Move {
  readonly partition: Partition;
  readonly from: number;
  readonly to: number;
}

export const isMoving = ({ adding, removing }: Partition): boolean => adding.length + removing.length > 0;

/**
 * Kafka deletes the old replica as soon as the new one has the records in its page cache, and may elect the new one after
 * a power cut has emptied it. So a replica moves in two reassignments: the first adds the new replica, and the second
 * drops the old one once the new one is on disk.
 *
 * This is true if the first has begun or ended, and the second is still to come.
 */
export const isDoubled = ({ partition: { replicas }, from, to }: Move): boolean =>
  from !== to && replicas.includes(from) && replicas.includes(to);

/** Whether the move has a reassignment left, and none is running. */
export function canStart(move: Move): boolean {
  const { partition, from, to } = move;
  const isAtSource = partition.replicas.includes(from) && !partition.replicas.includes(to);
  return !isMoving(partition) && (isAtSource || isDoubled(move));
}

/** The two replicas of a move are neighbours, so that either one is left in the old one's place. */
function replicasAfter(move: Move): readonly number[] {
  const { partition, from, to } = move;
  if (isDoubled(move)) return partition.replicas.filter((id) => id !== from);
  return partition.replicas.flatMap((id) => (id === from ? [from, to] : [id]));
}

/** The input of `kafka-reassign-partitions.sh`. */
export const reassignment = (moves: readonly Move[]): string =>
  JSON.stringify({
    version: 1,
    partitions: moves.map((move) => ({
      topic: move.partition.topic,
      partition: move.partition.index,
      replicas: replicasAfter(move),
    })),
  });

/** Records where a drain moves each replica, for undoing the drain. Maps `keyOf(partition)` to the new broker. */
export type Ledger = ReadonlyMap<string, number>;

const ID_LENGTH = 6;
const keyOf = ({ topicId, index }: Partition): string => `${topicId.slice(0, ID_LENGTH)}:${index}`;

const MAX_STATE = 4000;
const PARTITIONS_PER_ENTRY = 1000;
const DIGITS = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

/**
 * Encodes the ledger compactly for the task state. For example, `4,5 Xq3fZb:0.1` describes the topic whose ID starts
 * with Xq3fZb: partition 0 moves to broker 4, partition 1 does not move, and partition 2 moves to broker 5.
 *
 * The list of broker IDs comes first. Each topic then has one character per partition, which is an index into that
 * list, or a dot for no move. A large topic has several entries, which end in the index of their first partition.
 * Entries that do not fit in `MAX_STATE` are left out.
 */
export function encodeLedger(ledger: Ledger): string {
  const brokers = [...new Set(ledger.values())].toSorted((a, b) => a - b);
  const entries = new Map<string, string[]>();
  for (const [key, broker] of ledger) {
    const [topic = '', index] = key.split(':');
    const place = Number(index) % PARTITIONS_PER_ENTRY;
    const name = `${topic}:${Number(index) - place}`;
    if (!entries.has(name)) entries.set(name, []);
    entries.get(name)![place] = DIGITS[brokers.indexOf(broker)] ?? '.';
  }
  let text = brokers.join(',');
  for (const [name, digits] of entries) {
    const [topic, first] = name.split(':');
    const entry = ` ${topic}:${Array.from(digits, (digit) => digit ?? '.').join('')}${first === '0' ? '' : `:${first}`}`;
    if (text.length + entry.length <= MAX_STATE) text += entry;
  }
  return text;
}

export function decodeLedger(text = ''): Ledger {
  const [list = '', ...entries] = text.split(' ');
  const brokers = list.split(',').map(Number);
  return new Map(
    entries.flatMap((entry) => {
      const [topic, digits = '', first = 0] = entry.split(':');
      return [...digits].flatMap((digit, index): [string, number][] =>
        digit === '.' ? [] : [[`${topic}:${Number(first) + index}`, brokers[DIGITS.indexOf(digit)]!]],
      );
    }),
  );
}

const withMoves = (ledger: Ledger, moves: readonly Move[]): Ledger =>
  new Map([...ledger, ...moves.map(({ partition, to }) => [keyOf(partition), to] as const)]);

export const isRecorded = ({ partition, to }: Move, ledger: Ledger): boolean => ledger.get(keyOf(partition)) === to;

/** Encodes the ledger with these moves. If it has room for none of them, the finished moves give way. */
export function recording(moves: readonly Move[], ledger: Ledger): string {
  const extended = encodeLedger(withMoves(ledger, moves));
  const kept = decodeLedger(extended);
  return moves.some((move) => isRecorded(move, kept)) ? extended : encodeLedger(withMoves(new Map(), moves));
}

function recordedMove(from: number, partition: Partition, ledger: Ledger): Move | undefined {
  const to = ledger.get(keyOf(partition));
  return to === undefined ? undefined : { partition, from, to };
}

export interface Brokers {
  /** The brokers that remain and can take replicas. */
  readonly targets: readonly Node[];
  readonly rackOf: (id: number) => string;
}

/**
 * Plans a move for every replica on the broker `from` that is not already being reassigned. If a replica cannot move,
 * the result is the reason instead.
 */
export function planDrain(
  from: number,
  partitions: readonly Partition[],
  { targets, rackOf }: Brokers,
  ledger: Ledger,
): { readonly moves: readonly Move[] } | { readonly blocked: Reason } {
  const load = new Map(targets.map(({ id }) => [id, partitions.filter((each) => each.replicas.includes(id)).length]));
  const moves: Move[] = [];
  for (const partition of partitions.filter((each) => each.replicas.includes(from) && !isMoving(each))) {
    const name = nameOf(partition);
    const { replicas } = partition;
    const begun = recordedMove(from, partition, ledger);
    if (begun !== undefined && isDoubled(begun)) {
      moves.push(begun);
      continue;
    }
    const free = targets.filter(({ id }) => !replicas.includes(id));
    if (free.length === 0)
      return {
        blocked: WHY.KafkaTooFewBrokers({ partition: name, replicas: replicas.length, brokers: targets.length }),
      };
    if (partition.leader === null) return { blocked: WHY.KafkaPartitionOffline({ partition: name }) };
    const kept = new Set(replicas.filter((id) => id !== from).map(rackOf));
    const spreading = free.filter(({ rack }) => !kept.has(rack));
    if (spreading.length === 0 && rackOf(from) !== '' && !kept.has(rackOf(from)))
      return { blocked: WHY.KafkaTooFewRacks({ partition: name, rack: rackOf(from) }) };
    const candidates = (spreading.length > 0 ? spreading : free).map(({ id }) => id);
    const to =
      candidates.find((id) => id === ledger.get(keyOf(partition))) ??
      candidates.reduce((best, id) => (load.get(id)! < load.get(best)! ? id : best));
    load.set(to, load.get(to)! + 1);
    moves.push({ partition, from, to });
  }
  return { moves };
}

/**
 * The share of its free space that a broker may fill with moved partitions. The rest is kept free, because a broker
 * stops when its log directory is full.
 */
const USABLE = 0.9;

export function whyNoSpace(moves: readonly Move[], space: ReadonlyMap<number, Space>): Reason | null {
  const sizeOf = (partition: Partition): number =>
    Math.max(0, ...partition.replicas.map((id) => space.get(id)?.partitions.get(nameOf(partition)) ?? 0));
  for (const id of new Set(moves.map(({ to }) => to))) {
    const { free = 0, partitions } = space.get(id) ?? {};
    const missing = moves
      .filter(({ to }) => to === id)
      .reduce((sum, { partition }) => sum + sizeOf(partition) - (partitions?.get(nameOf(partition)) ?? 0), 0);
    const needed = Math.ceil(missing / USABLE);
    if (needed > free) return WHY.KafkaNoSpace({ id, needed, free });
  }
  return null;
}

/** The reassignments in progress that take a replica off this broker, or double it for that. */
export const movesAway = (
  from: number,
  partitions: readonly Partition[],
  ledger: Ledger = new Map(),
): readonly Move[] =>
  partitions.flatMap((partition) => {
    const [to] = partition.adding;
    if (to === undefined) return [];
    const move = { partition, from, to };
    const isDoubling = isDoubled(move) && isRecorded(move, ledger);
    return partition.removing.includes(from) || isDoubling ? [move] : [];
  });

/**
 * Builds the opposite of a move in progress. Submitting the result cancels the move. Kafka's `--cancel` is not used,
 * because it would leave the original replica last in the leader preference order.
 */
export function reversed(move: Move): Move {
  const { partition, from, to } = move;
  // A reassignment that also removes the original replica has already put that one last.
  const replicas = partition.replicas.filter((id) => id !== from).flatMap((id) => (id === to ? [from, to] : [id]));
  return { partition: { ...partition, replicas }, from: to, to: from };
}

/**
 * Plans the moves that return the recorded replicas to their original broker. A replica that has moved again since the
 * drain is left alone.
 */
export const planReturn = (to: number, partitions: readonly Partition[], ledger: Ledger): readonly Move[] =>
  partitions.flatMap((partition) => {
    const from = ledger.get(keyOf(partition));
    return from === undefined ? [] : [{ partition, from, to }].filter(canStart);
  });
