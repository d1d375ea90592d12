import { expect, it } from 'vitest';
import { chooseSuccessor, whyCannotPromote, whyUnarmable } from './fitness.ts';
import { both, leader, nameOf, RECORD, standby, survey } from './testing/surveys.ts';

const beside = (second) => [standby(1), second];

it.each([
  ['both answer', undefined, both()],
  ['one is full', undefined, beside(standby(2, { freeBytes: 0 }))],
  ['one that is not recorded is silent', undefined, [...both(), standby(3, 'unreachable')]],
  ['one is silent', 'StandbyUnconfirmed', beside(standby(2, 'unreachable'))],
  ['one is scaled away', 'StandbyUnconfirmed', [standby(1)]],
  ['one has a new claim', 'StandbyUnconfirmed', beside({ ...standby(2), claimUid: 'new' })],
  ["one is a copy of the other's volume", 'StandbyUnconfirmed', beside(standby(2, { name: nameOf(1) }))],
  ['one has another database', 'StandbyUnconfirmed', beside(standby(2, { identity: 'other' }))],
  ['one has run a step after the record', 'StandbyUnconfirmed', beside(standby(2, { term: 6 }))],
  ['both are full', 'NoStandby', both({ freeBytes: 0 })],
  ["neither has the leader's settings", 'NoStandby', both({ settings: null })],
  ['only one that is not recorded is fit', 'NoStandby', [...both({ freeBytes: 0 }), standby(3)]],
])('a promotion if of the standbys %s: %s', (_, reason, standbys) => {
  expect(whyCannotPromote(survey(leader('unreachable'), standbys), RECORD)?.reason).toBe(reason);
});

it('promotes nothing before the database is armed', () => {
  expect(whyCannotPromote(survey(), { ...RECORD, armed: false })?.reason).toBe('NotArmed');
});

it.each([
  [{ waitsFor: [], unloadedFile: 'pg_hba.conf' }, 'UnloadedEdits'],
  [{ waitsFor: [], ownWait: ['archiver'] }, 'WaitsForOutsider'],
  [{ waitsFor: [], ownWait: ['own'] }, undefined],
  [{ unloadedFile: 'pg_hba.conf' }, undefined],
])('arming a leader with %j: %s', (report, reason) => {
  const seen = survey(leader(report));
  expect(whyUnarmable(seen.leader.report, seen)?.reason).toBe(reason);
});

it.each([
  [{ a: 5, b: 7 }, ['a', 'b'], 'b'],
  [{ a: 7, b: 7 }, ['b', 'a'], 'b'],
  [{ a: 5, b: 7 }, ['a'], undefined],
  [{}, ['a'], undefined],
])('of the positions %j and the candidates %j, %s takes over', (positions, candidates, expected) => {
  const detached = Object.entries(positions).map(([member, position]) => ({ member, position }));
  expect(chooseSuccessor(detached, candidates)?.member).toBe(expected);
});
