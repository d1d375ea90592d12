import { expect, it } from 'vitest';
import { SETTINGS_CHECKS } from './settings.ts';

it.each([
  ['maxmemory:99000000', '--maxmemory 3mb', 1],
  ['maxmemory:0\n--maxmemory 6M', '', 1],
  ['maxmemory:0\n--maxmemory 6M', '--maxmemory 6mb', 0],
  ['maxmemory:6000000', '--maxmemory 6m', 0],
  ['maxmemory:99000000', '--maxmemory 0 --maxmemory-samples 5', 0],
])('finds in a Redis of 6.1 MB with %j, to start with %j, %i dangers', (printed, line, count) => {
  expect(
    SETTINGS_CHECKS.redis.judge(`used_memory:6100000\r\n${printed}`, 'r-0', { args: line.split(' ') }).dangers,
  ).toHaveLength(count);
});

it('notes users that exist only in memory', () => {
  expect(
    ['acl|setuser', 'config|get'].map(
      (name) => SETTINGS_CHECKS.redis.judge(`cmdstat_${name}:calls=1`, 'r-0', {}).notes.length,
    ),
  ).toEqual([1, 0]);
});
