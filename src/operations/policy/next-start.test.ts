import { expect, it } from 'vitest';
import { PROFILES } from '../databases/index.ts';
import { byReconnection } from './next-start.ts';

const follower = (name, upstream, receiving = true) => ({
  name,
  role: 'follower',
  link: { known: true, value: { receiving, upstream } },
});
const members = [
  { name: 'a', role: 'leader' },
  follower('b', 'a'),
  follower('c', 'b'),
  follower('d', 'a', false),
  follower('e', 'a'),
];
const view = { pods: [], snapshot: { profile: PROFILES.find(({ name }) => name === 'postgresql'), data: { members } } };

it.each([
  ['a', 'bce'],
  ['b', 'bc'],
  ['d', ''],
])('a restart of %s depends on the replication logins of "%s"', async (member, expected) => {
  const database = { exec: async (_, name) => `rejected <${name}>` };
  const dangers = (await byReconnection(database, view, member)).flatMap(({ dangers }) => dangers);
  expect(dangers.map((each) => /<(.)>/.exec(each)[1]).join('')).toBe(expected);
});

it('does not take a login that could not be tried for a working one', async () => {
  const database = { exec: () => Promise.reject(new Error('timed out')) };
  expect(await byReconnection(database, view, 'e')).toMatchObject([{ dangers: [expect.any(String)] }]);
});
