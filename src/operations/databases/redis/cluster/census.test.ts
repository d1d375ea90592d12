import { expect, it } from 'vitest';
import { type Census, removalsIn, shortfall } from './census.ts';

const REMOVALS = { calls: 10, flushes: 0, expired: 10, evicted: 10 };
const BEFORE: Census = { batch: '', marked: [1], keys: { 1: 100, 2: 5, 3: 5 }, source: REMOVALS, target: REMOVALS };

it.for([
  ['nothing changes', BEFORE.keys, {}, {}, 0],
  ['keys vanish, and another slot grows', { 1: 90, 2: 50, 3: 5 }, {}, {}, 10],
  ['keys expire at both ends', { 1: 90, 2: 5, 3: 5 }, { expired: 14 }, { expired: 16 }, 0],
  ['one command empties a slot', { 1: 0, 2: 5, 3: 5 }, {}, { calls: 11 }, 0],
  ['more slots lose keys than commands ran', { 1: 0, 2: 4, 3: 3 }, { calls: 11 }, {}, 3],
  ['the source evicts', { 1: 90, 2: 5, 3: 5 }, { evicted: 20 }, {}, 0],
  ['the target evicts', { 1: 90, 2: 5, 3: 5 }, {}, { evicted: 20 }, 10],
  ['the target evicts while clients delete', { 1: 90, 2: 5, 3: 5 }, { calls: 999 }, { evicted: 20 }, 10],
  ['a client flushes', { 1: 0, 2: 0, 3: 0 }, { flushes: 1 }, {}, 0],
  ['the statistics are reset', { 1: 90, 2: 5, 3: 5 }, { expired: 4 }, {}, 6],
] as const)('counts the missing keys if %s', ([, keys, source, target, missing]) => {
  const after = { ...BEFORE, keys, source: { ...REMOVALS, ...source }, target: { ...REMOVALS, ...target } };
  expect(shortfall(BEFORE, after)).toBe(missing);
});

it('lets no deletion explain a slot that has lost its marker', () => {
  const after = { ...BEFORE, marked: [], keys: { 1: 0, 2: 5, 3: 5 }, source: { ...REMOVALS, calls: 999 } };
  expect(shortfall(BEFORE, after)).toBe(99);
});

it('counts the commands that can delete keys, but not those of the move', () => {
  const commands = ['del', 'lpop', 'set', 'migrate', 'restore-asking', 'cluster|forget', 'flushdb'];
  const lines = commands.map((name) => `cmdstat_${name}:calls=2,usec=9`);
  const text = ['expired_keys:3', 'expired_subkeys:1', 'expired_time_cap_reached_count:7', 'evicted_keys:5', ...lines];
  expect(removalsIn(text.join('\r\n'))).toEqual({ calls: 4, flushes: 2, expired: 4, evicted: 5 });
  expect(() => removalsIn('NOPERM')).toThrow();
});
