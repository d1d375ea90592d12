import { expect, it } from 'vitest';
import { chooseSource } from './choose-source.ts';

const members = (...each) => ({
  unit: 'bytes',
  members: each.map(([role, term, silent, facts], ordinal) => ({
    name: `db-${ordinal}`,
    role,
    term,
    silent,
    ...facts,
  })),
});

it('takes the leader of the newest term', () => {
  const all = members(['follower', 1], ['leader', 2], ['follower', 2]);
  expect(chooseSource(all)).toEqual({ leader: all.members[1] });
});

it('refuses a leader that a later term has replaced', () => {
  for (const term of [1, null])
    expect(chooseSource(members(['leader', term], [null, null, 'timeout'], ['follower', 2])).refusal).toContain(
      'db-2 has seen term 2',
    );
});

it('refuses two leaders', () => {
  expect(chooseSource(members(['leader', 1], ['leader', 1])).refusal).toContain('db-0 and db-1');
});

it('names the reason for which a member did not answer', () => {
  expect(chooseSource(members([null, null, 'NOAUTH Authentication required.\n'], ['follower', 1]))).toEqual({
    refusal: 'no leader was found (db-0: NOAUTH Authentication required.; db-1 is a follower)',
    mayPass: true,
  });
  expect(chooseSource(members(['leader', 1], [null, null, 'timeout'])).warning).toContain('db-1: timeout');
});

const holding = (role, term, value, ahead?) => [role, term, undefined, { identity: { known: true, value }, ahead }];

it('refuses a leader whose follower has other or more data', () => {
  const beside = (...follower) =>
    chooseSource(members(holding('leader', 2, { id: 'a' }), holding('follower', ...follower)));
  expect(beside(2, { id: 'b' }).refusal).toContain('db-0 may not hold the current data');
  expect(beside(2, { id: 'a' }, 100).refusal).toContain('db-0 may not hold the current data');
  expect(beside(1, { id: 'a' }, 100).warning).toContain('db-0 may not hold the current data');
  expect(Object.keys(beside(2, { id: 'b', empty: true }))).toEqual(['leader']);
});

it('warns of a leader that has lost what its policy saw', () => {
  const history = [{ lost: { message: 'it came back empty' } }];
  expect(chooseSource({ ...members(['leader', 1]), history }).warning).toContain('it came back empty');
});

it('warns of a replica with transactions that the primary lacks', () => {
  const healthy = { value: false, why: { reason: 'MysqlErrantTransactions', message: 'it has 5 more' } };
  expect(chooseSource(members(['leader'], ['follower', null, undefined, { healthy }])).warning).toContain(
    'db-1: it has 5 more',
  );
});

it('warns of writes that only a replica has', () => {
  const soleCopies = { known: true, value: { count: 1, examples: ['a key'], errant: true } };
  expect(chooseSource(members(['leader', 1], ['follower', 1, undefined, { soleCopies }])).warning).toContain(
    'only a replica',
  );
});
