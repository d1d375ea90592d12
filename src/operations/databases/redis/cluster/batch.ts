// Checks a planned batch of slots against the master that receives it, which must be able to hold and serve them.

import { isUnknown } from '../../../base/fact.ts';
import type { Session } from '../../driver.ts';
import { cluster as why } from '../reasons.ts';
import { aclUsers, libraryNames, weigh } from './client.ts';
import type { Node } from './nodes.ts';
import { BATCH, type Move, shardOf } from './plan.ts';

type Reshard = Extract<Move, { readonly kind: 'reshard' }>;

/** Allows for the target's hash tables and buffers, and for the writes that arrive during the move. */
const HEADROOM = 1.25;

/** `--cluster reshard` takes the lowest slots of its source. */
export const firstSlots = ({ ranges }: Pick<Node, 'ranges'>, count: number): readonly number[] =>
  ranges
    .map((range) => range.split('-').map(Number))
    .flatMap(([from = 0, to = from]) => Array.from({ length: to - from + 1 }, (_, index) => from + index))
    .toSorted((a, b) => a - b)
    .slice(0, count);

/** How many of the first sizes fit into `limit` together. */
export function fitting(sizes: readonly number[], limit: number): number {
  let sum = 0;
  for (const [index, size] of sizes.entries()) {
    sum += size;
    if (sum > limit) return index;
  }
  return sizes.length;
}

/** The numbers that weigh.sh has printed for each of these slots. @throws Error if a slot was not measured */
export function figuresIn(text: string, slots: readonly number[]): readonly (readonly number[])[] {
  const figures = new Map<number, number[]>();
  let current: number[] | undefined;
  // A key that has expired meanwhile gives an empty line.
  for (const line of text.split('\n').filter((each) => each.trim() !== '')) {
    const [, slot] = /^slot (\d+)$/.exec(line) ?? [];
    if (slot !== undefined) {
      current = figures.get(Number(slot)) ?? [];
      figures.set(Number(slot), current);
    } else if (current !== undefined && /^\d+$/.test(line)) current.push(Number(line));
    else throw new Error(`the size of the slots cannot be read: ${line}`);
  }
  return slots.map((slot) => {
    const found = figures.get(slot);
    if (found === undefined) throw new Error(`the size of slot ${slot} cannot be read`);
    return found;
  });
}

export const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, each) => sum + each, 0);

/** The memory of the first slots of a batch, as far as they have a batch's worth of keys. */
async function bytesOfSlots(session: Session, { from, slots: count }: Reshard): Promise<readonly number[]> {
  const planned = firstSlots(from, count);
  const keys = figuresIn(await weigh(session, from, 'count', ...planned), planned).map(sumOf);
  const slots = planned.slice(0, Math.max(1, fitting(keys, BATCH.keys)));
  const measured = figuresIn(await weigh(session, from, 'weigh', BATCH.keys, ...slots), slots);
  // Only a slot with more keys than a whole batch is judged by a sample.
  return measured.map((sizes, index) => sumOf(sizes) * Math.max(1, keys[index]! / Math.max(1, sizes.length)));
}

/**
 * Shortens the batch to the slots that fit, or blocks it if the first does not. The plan knows only averages, but a hash
 * tag can put most of a master's data into one slot, and a master that reaches maxmemory evicts keys.
 */
export async function withinMemory(session: Session, move: Reshard): Promise<Move> {
  const { from, to } = move;
  if (from.keys === 0 || HEADROOM * from.memory.used <= to.freeBytes) return move;
  const bytes = await bytesOfSlots(session, move);
  const slots = fitting(bytes, to.freeBytes / HEADROOM);
  if (slots > 0) return { ...move, slots };
  const [slot = 0] = firstSlots(from, 1);
  return { kind: 'blocked', why: why.SlotTooLarge({ slot, bytes: Math.ceil(bytes[0]!), master: to.name }) };
}

/** Blocks a shard's first slots while its members lack ACL users of the source. Redis does not replicate those. */
export async function withSameUsers(session: Session, move: Reshard, nodes: readonly Node[]): Promise<Move> {
  if (move.to.slots > 0) return move;
  let needed: readonly string[] | undefined;
  for (const node of [move.from, ...shardOf(move.to, nodes)]) {
    const present = await aclUsers(session, node);
    if (isUnknown(present))
      return { kind: 'blocked', why: why.UsersUnknown({ member: node.name, error: present.why }) };
    needed ??= present;
    const users = needed.filter((user) => !present.includes(user));
    if (users.length > 0) return { kind: 'blocked', why: why.UsersMissing({ member: node.name, users }) };
  }
  return move;
}

/** Function libraries do not move with slots. They are copied to a master without any, and never overwritten. */
export async function withSameFunctions(session: Session, move: Reshard): Promise<Move> {
  const { from, to } = move;
  if (from.libraries === 0) return move;
  if (to.libraries === 0) return { kind: 'functions', from, to, why: why.CopyingFunctions({ master: to.name }) };
  const [needed, present] = await Promise.all([libraryNames(session, from), libraryNames(session, to)]);
  const libraries = needed.filter((name) => !present.includes(name));
  if (libraries.length === 0) return move;
  return { kind: 'blocked', why: why.FunctionsMissing({ master: to.name, from: from.name, libraries }) };
}

/** Returns the batch that may move now, or what must happen first. */
export async function checkedBatch(session: Session, planned: Reshard, nodes: readonly Node[]): Promise<Move> {
  let move: Move = planned;
  for (const check of [withSameUsers, withSameFunctions, withinMemory])
    if (move.kind === 'reshard') move = await check(session, move, nodes);
  return move;
}
