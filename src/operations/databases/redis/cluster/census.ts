// Compares the number of keys in a batch's slots before and after they move. Clients keep deleting keys meanwhile, so
// only a decrease that the servers' own statistics cannot explain is a shortfall.

import type { Session } from '../../driver.ts';
import { figuresIn, sumOf } from './batch.ts';
import { statistics, weigh } from './client.ts';
import { onMarkers } from './markers.ts';
import { type Node, owns } from './nodes.ts';

/** What can have removed keys from a server, counted since it started. */
export interface Removals {
  /** Calls of commands that can delete keys. In a cluster, each call reaches only one slot. */
  readonly calls: number;
  readonly flushes: number;
  readonly expired: number;
  readonly evicted: number;
}

export interface Census {
  /** Is part of the markers' names. */
  readonly batch: string;
  /** The number of keys, by slot. */
  readonly keys: Readonly<Record<number, number>>;
  /** The slots that have their marker. */
  readonly marked: readonly number[];
  readonly source: Removals;
  readonly target: Removals;
}

const DELETING = /del|unlink|pop|rem|trim|move|rename|expire|getex|store|sort|georadius|bitop|forget/;
/** Subcommands administer the server, and RESTORE is how a moved key arrives or is put back. */
const ADMINISTRATIVE = /\||^restore/;

/** Reads INFO stats and INFO commandstats. @throws Error if either is missing */
export function removalsIn(text: string): Removals {
  const commands = [...text.matchAll(/^cmdstat_(\S+):calls=(\d+)/gm)].filter(
    ([, name = '']) => !ADMINISTRATIVE.test(name),
  );
  const counters = [...text.matchAll(/^(\w+):(\d+)/gm)];
  const total = (rows: readonly RegExpMatchArray[], pattern: RegExp): number =>
    sumOf(rows.filter(([, name = '']) => pattern.test(name)).map(([, , count]) => Number(count)));
  if (commands.length === 0 || !text.includes('expired_keys:')) throw new Error('INFO reports no statistics');
  return {
    calls: total(commands, DELETING),
    flushes: total(commands, /^flush/),
    expired: total(counters, /^expired_(keys|subkeys|fields)$/),
    evicted: total(counters, /^evicted_keys$/),
  };
}

const increase = (before: number, after: number): number => (after < before ? after : after - before);

/** The least number of keys that have gone without a client's doing. */
export function shortfall(before: Census, after: Census): number {
  const on = (end: 'source' | 'target', counter: keyof Removals): number =>
    increase(before[end][counter], after[end][counter]);
  const onBoth = (counter: keyof Removals): number => on('source', counter) + on('target', counter);
  if (onBoth('flushes') > 0) return 0;
  const decreaseOf = (slot: number): number => Math.max(0, before.keys[slot]! - (after.keys[slot] ?? 0));
  const decreases = slotsOf(before)
    .map(decreaseOf)
    .toSorted((a, b) => b - a);
  const unexplained = sumOf(decreases.slice(onBoth('calls'))) - onBoth('expired') - on('source', 'evicted');
  // No number of deletions explains an eviction on the target, or a slot that has lost its marker.
  const evicted = Math.min(on('target', 'evicted'), sumOf(decreases));
  const unmarked = before.marked.filter((slot) => !after.marked.includes(slot));
  const dropped = sumOf(unmarked.map((slot) => Math.max(0, decreaseOf(slot) - 1))) - on('source', 'evicted');
  return Math.max(0, unexplained, evicted, dropped);
}

export const slotsOf = ({ keys }: Census): readonly number[] => Object.keys(keys).map(Number);

/** Counts each slot on the master that serves it. */
async function keysOf(session: Session, masters: readonly Node[], slots: readonly number[]): Promise<Census['keys']> {
  const keys: Record<number, number> = {};
  for (const master of masters) {
    const own = slots.filter((slot) => owns(master, slot));
    if (own.length === 0) continue;
    const figures = figuresIn(await weigh(session, master, 'count', ...own), own);
    for (const [index, slot] of own.entries()) keys[slot] = sumOf(figures[index]!);
  }
  return keys;
}

const removalsOf = async (session: Session, from: Node, to: Node): Promise<Pick<Census, 'source' | 'target'>> => ({
  source: removalsIn(await statistics(session, from)),
  target: removalsIn(await statistics(session, to)),
});

/**
 * Marks the slots, and counts their keys. The statistics are read first here, and last in `missingSince`, so that they
 * cover every removal in between.
 */
export async function takeCensus(session: Session, from: Node, to: Node, slots: readonly number[]): Promise<Census> {
  const removals = await removalsOf(session, from, to);
  const batch = `${from.id.slice(0, 6)}-${from.offset}`;
  const marked = await onMarkers(session, from, 'mark', batch, slots);
  return { ...removals, batch, marked, keys: await keysOf(session, [from], slots) };
}

export async function missingSince(session: Session, before: Census, from: Node, to: Node): Promise<number> {
  const keys = await keysOf(session, [from, to], slotsOf(before));
  const marked = await onMarkers(session, to, 'markers', before.batch, slotsOf(before));
  return shortfall(before, { ...before, ...(await removalsOf(session, from, to)), marked, keys });
}

/** What one end has removed since the census. A server that has restarted knows only what it has removed since then. */
export async function removalsSince(session: Session, before: Removals, node: Node, runId: string): Promise<Removals> {
  const now = removalsIn(await statistics(session, node));
  if (node.runId !== runId) return now;
  return {
    calls: increase(before.calls, now.calls),
    flushes: increase(before.flushes, now.flushes),
    expired: increase(before.expired, now.expired),
    evicted: increase(before.evicted, now.evicted),
  };
}
