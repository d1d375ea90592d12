import { expect, it } from 'vitest';
import { audit } from './audit.ts';

const hex = (text) => Buffer.from(text).toString('hex');
const read = (text) => audit('mysql').definitionsIn(`definition\troutine\t${hex('shop.p')}\t${hex(text)}\n`);

it('reads a routine the same with and without its comments', () => {
  expect(read("BEGIN -- it's one\n SELECT 1; # two\n /* three */ END")).toEqual(read('BEGIN \n SELECT 1; \n END'));
});

it.each([
  ["SELECT '# a'", "SELECT '# b'"],
  ["SELECT 'a b'", "SELECT 'ab'"],
  ['SELECT 1--1', 'SELECT 1--2'],
])('tells %s from %s', (one, other) => {
  expect(read(one)).not.toEqual(read(other));
});
