import { expect, it } from 'vitest';
import { isCopy } from './copies.ts';

it.each([
  ['host=db user=shop password=shop dbname=shop', 'shop', true],
  ['jdbc:postgresql://db/shop?user=shop&password=a%26b&ssl=true', 'a&b', true],
  ['postgresql://shop:shop@db/shop', 'shop', true],
  ['# clients\ndb:5432:*:shop:shop\n', 'shop', true],
  ['mysql -ushop -pshop', 'shop', true],
  ['{"login": "long-and-random-1"}', 'long-and-random-1', true],
  ['host=db user=shop dbname=shop password=shopping', 'shop', false],
  ['postgresql://shop@db/shop', 'shop', false],
])('%j has the password %s: %s', (text, password, expected) => {
  expect(isCopy('DSN', text, password)).toBe(expected);
});
