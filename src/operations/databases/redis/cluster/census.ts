// Compares the number of keys in a batch's slots before and after they move. Clients keep deleting keys meanwhile, so
// only a decrease that the servers' own statistics cannot explain is a shortfall.

import type { Session } from '../../driver.ts';
import { figuresIn, sumOf } from './batch.ts';
import { statistics, weigh } from './client.ts';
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
  /** The number of keys, by slot. */
  readonly keys: Readonly<Record<number, number>>;
  readonly source: Removals;
  readonly target: Removals;
}

const DELETING = /del|unlink|pop|rem|trim|move|rename|expire|getex|store|sort|georadius|bitop|forget/;
/** Subcommands administer the server, and RESTORE-ASKING is how a moved key arrives. */
const ADMINISTRATIVE = /\||^restore-asking$/;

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

/** The least number of keys that have gone without a client's doing. Keys that the target has evicted count as lost. */
export function shortfall(before: Census, after: Census): number {
  const increase = (end: 'source' | 'target', counter: keyof Removals): number => {
    const wasReset = after[end][counter] < before[end][counter];
    return after[end][counter] - (wasReset ? 0 : before[end][counter]);
  };
  const onBoth = (counter: keyof Removals): number => increase('source', counter) + increase('target', counter);
  if (onBoth('flushes') > 0) return 0;
  const decreases = Object.entries(before.keys)
    .map(([slot, count]) => Math.max(0, count - (after.keys[Number(slot)] ?? 0)))
    .toSorted((a, b) => b - a);
  const unexplained = sumOf(decreases.slice(onBoth('calls')));
  return Math.max(0, unexplained - onBoth('expired') - increase('source', 'evicted'));
}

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

const removalsOf = async (session: Session, from: Node, to: Node): Promise<Omit<Census, 'keys'>> => ({
  source: removalsIn(await statistics(session, from)),
  target: removalsIn(await statistics(session, to)),
});

/** The statistics are read first here, and last in `missingSince`, so that they cover every removal in between. */
export async function takeCensus(session: Session, from: Node, to: Node, slots: readonly number[]): Promise<Census> {
  const removals = await removalsOf(session, from, to);
  return { ...removals, keys: await keysOf(session, [from], slots) };
}

export async function missingSince(session: Session, before: Census, from: Node, to: Node): Promise<number> {
  const keys = await keysOf(session, [from, to], Object.keys(before.keys).map(Number));
  return shortfall(before, { ...(await removalsOf(session, from, to)), keys });
}
