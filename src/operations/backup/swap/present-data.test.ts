import { expect, it } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { snapshotOf } from '../../policy/testing/scene.ts';
import { doubtAbout, recordLaterData } from './present-data.ts';

const set = { metadata: { name: 'db', uid: 'uid' }, spec: {} };
const leader = (items: number, shard: number) => ({
  ...{ name: `db-${shard}`, shard: `${shard}`, role: 'leader', term: null, at: 0 },
  identity: { known: true, value: { id: 'a', of: 'stream', items, empty: items === 0 } },
});

it.each([
  ['an empty leader', [0], [], 'has an empty leader'],
  ['a leader that was already empty', [0], [{ items: 0 }], undefined],
  ['one empty shard', [0, 5], [], undefined],
])('judges %s', (_, keys, earlier, doubt) => {
  expect(doubtAbout(set, { members: keys.map(leader), verdicts: true }, earlier)).toBe(doubt);
});

it('has no evidence if only followers respond', () => {
  const { facts, data } = snapshotOf({});
  const members = data.members.filter(({ role }) => role === 'follower');
  expect(doubtAbout(facts.set, { ...data, members }, [])).toContain('could not be checked');
});

it.each([
  ['an unknown role', { members: [{ ...leader(5, 0), role: null }] }],
  ['a missing pod', { members: [leader(5, 0)], absent: ['db-1'] }],
  ['no members', { members: [] }],
])('has no evidence with %s', (_, data) => {
  expect(doubtAbout(set, data, [])).toContain('could not be checked');
});

it('doubts a leader whose identity is unreadable', () => {
  const members = [{ ...leader(5, 0), identity: { known: false, why: 'access denied' } }];
  expect(doubtAbout(set, { members }, [])).toContain('access denied');
});

it('only warns if the identity cannot be recorded', async () => {
  const fail = () => Promise.reject(new Error('timeout'));
  const context = contextOf({ client: { get: fail, list: fail } });
  const { facts, profile } = snapshotOf({});
  await recordLaterData(context, { set: facts.set, profile });
  expect(context.warnings.join()).toContain('could not be recorded (timeout)');
});
