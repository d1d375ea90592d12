import { expect, it } from 'vitest';
import { contentsOf, countedIn } from '../proof/contents.ts';
import { compareReplayed, differencesInDefinitions, differencesInLogins } from './compare.ts';

const contents = contentsOf(countedIn([['shop.t', '2', '2', 'exact', '77']]));

it.each([
  ['the same rows', 'shop.t\t2\t2\texact\t77\n', 'passed'],
  ['a row less', 'shop.t\t1\t1\texact\t70\n', 'failed'],
  ['a row more', 'shop.t\t3\t3\texact\t80\n', 'failed'],
  ['another value', 'shop.t\t2\t2\texact\t78\n', 'failed'],
  ['a dropped table', 'shop.t\t2\t2\texact\t77\nshop.u\t0\t0\texact\t0\n', 'failed'],
  ['no measurement', undefined, undefined],
])('compares a standby with %s', (_, markerCounts, result) => {
  expect(compareReplayed({ contents }, { markerCounts })?.result).toBe(result);
});

const [account, privilege] = ['account\t61\t0025\t1\thash\n', 'privilege\t61\tselect\n'];

it.each([
  ['the same', account + privilege, account + privilege, 0],
  ['a dropped account', '', account, 1],
  ['a new account', account, '', 1],
  ['another password', account, account.replace('hash', 'other'), 1],
  ['a revoked privilege', account, account + privilege, 1],
  ['a new privilege', account + privilege, account, 1],
])('compares the logins of a standby after %s', (_, source, standby, count) => {
  expect(differencesInLogins(source, standby)).toHaveLength(count);
});

it.each([
  ['the same', { a: '1' }, { a: '1' }, { a: '1' }, 0],
  ['another text', { a: '1' }, { a: '1' }, { a: '2' }, 1],
  ['a missing object', { a: '1' }, { a: '1' }, {}, 1],
  ['a dropped object', {}, {}, { a: '1' }, 1],
  ['an object that was created while the log was shipped', {}, { a: '1' }, { a: '1' }, 0],
])('compares the definitions of a standby with %s', (_, before, after, standby, count) => {
  const maps = [before, after, standby].map((each) => new Map(Object.entries(each)));
  expect(differencesInDefinitions(...maps)).toHaveLength(count);
});
