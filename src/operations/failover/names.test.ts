import { expect, it } from 'vitest';
import { isCurrentName, standbyName } from './names.ts';

it('keeps the ordinal of a long member within a name that a server accepts', () => {
  expect(standbyName(`${'shop.db-'.repeat(7)}12`, 2 ** 31)).toMatch(/^(?=.{1,63}$)[a-z0-9_]+_12$/);
});

it.each([
  ['its own', true, standbyName('db-1', 4)],
  ['one from before the first term', false, standbyName('db-1', 3)],
  ["another member's", false, standbyName('db-2', 4)],
  ["the user's", false, 'db_4'],
  ['none', false, null],
])('a standby with %s has a current name: %s', (_, expected, name) => {
  expect(isCurrentName(name, 'db-1', 4)).toBe(expected);
});
