import { expect, it } from 'vitest';
import { KeyedList, sameValue } from './values.ts';

it('compares a list with a set regardless of order, but not of duplicates', () => {
  const set = KeyedList.from2(['a', 'b'], null);
  expect([sameValue(['b', 'a'], set), sameValue(['a', 'a'], set)]).toEqual([true, false]);
});
