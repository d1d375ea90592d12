import { expect, it } from 'vitest';
import { decideArming } from './arm.ts';
import { standbyName } from './names.ts';
import { unfit } from './reasons.ts';
import { both, leader, nameOf, RECORD, standby, survey } from './testing/surveys.ts';

const [FIRST, SECOND] = RECORD.standbys;
const STEADY = { earlierPosition: 100, isStalled: false, isDeserted: false };
const UNARMED = { ...RECORD, armed: false, standbys: [] };
const onlyFirst = [{ name: nameOf(1), position: 100 }];
const attach = (member, name) => ({ kind: 'attach', member, name });

const decide = (record, seen, pace = {}) => decideArming(record, seen, seen.leader.report, { ...STEADY, ...pace });

it('leaves an armed database alone', () => {
  expect(decide(RECORD, survey())).toEqual({ record: RECORD, steps: [] });
});

it('names the standbys, then waits for them, and is armed only by a proof', () => {
  const fresh = survey(leader({ term: 0, waitsFor: [], followers: [] }), both({ term: 0, name: null }));
  const named = decide(undefined, fresh);
  expect(named.steps).toEqual([attach('db-1', nameOf(1)), attach('db-2', nameOf(2))]);

  const waiting = decide(named.record, survey(leader({ term: 0, waitsFor: [] }), both({ term: 1 })));
  expect(waiting.record).toMatchObject({ term: 2, armed: false, standbys: RECORD.standbys });
  expect(waiting.steps).toEqual([{ kind: 'wait', names: [nameOf(1), nameOf(2)] }]);

  const proving = decide(waiting.record, survey(leader({ term: 2 }), both({ term: 1 })));
  expect(proving).toEqual({ record: waiting.record, steps: [{ kind: 'prove', standbys: RECORD.standbys }] });
});

it('keeps a lost standby in the record until the other is proved to have its commits', () => {
  const standbys = [standby(1), standby(2, 'unreachable')];
  const narrowed = decide(RECORD, survey(leader({ followers: onlyFirst }), standbys));
  expect(narrowed).toEqual({ record: { ...RECORD, term: 6 }, steps: [{ kind: 'wait', names: [nameOf(1)] }] });

  const told = leader({ followers: onlyFirst, waitsFor: [nameOf(1)], term: 6 });
  expect(decide(narrowed.record, survey(told, standbys)).steps).toEqual([{ kind: 'prove', standbys: [FIRST] }]);
});

it('records a standby before it may acknowledge, and only once it keeps up', () => {
  const record = { ...RECORD, standbys: [FIRST] };
  const seen = survey(leader({ waitsFor: [nameOf(1)] }));
  expect(decide(record, seen).record).toMatchObject({ armed: true, term: 6, standbys: [FIRST, SECOND] });
  expect(decide(record, seen, { earlierPosition: 101 })).toEqual({ record, steps: [] });
});

it('repeats its step with a new term if the leader has not run the last one', () => {
  const { record, steps } = decide(RECORD, survey(leader({ term: 4 })));
  expect([record.term, steps[0].kind]).toEqual([6, 'wait']);
});

it.each([
  ['commits are stalled', survey(), { isStalled: true }],
  ['commits wait, and no standby is connected', survey(leader({ followers: [], hasWaitingCommits: true })), {}],
  ['the standbys have been away for long', survey(leader({ followers: [] })), { isDeserted: true }],
  ['the leader cannot be armed', survey(leader({ obstacle: unfit.NotOneClaim({}) })), {}],
])('gives up the record as it ends the wait if %s', (_, seen, pace) => {
  const { record, steps } = decide(RECORD, seen, pace);
  expect([record, steps[0]]).toEqual([
    { ...UNARMED, term: 6 },
    { kind: 'wait', names: [] },
  ]);
});

it.each([
  ['the standbys restart while no commit waits', survey(leader({ followers: [] }), both('failed'))],
  ['only the operator has lost the standbys', survey(leader(), both('unreachable'))],
])('keeps the wait if %s', (_, seen) => {
  expect(decide(RECORD, seen)).toEqual({ record: RECORD, steps: [] });
});

it.each([
  ['has stopped waiting', { waitsFor: [] }],
  ['waits for a standby that is not recorded', { waitsFor: [nameOf(1), nameOf(3)] }],
])('is no longer armed if the leader %s', (_, report) => {
  expect(decide(RECORD, survey(leader(report))).record.armed).toBe(false);
});

it.each([
  ['another timeline', { timeline: 3 }, 6],
  ['another identity', { identity: 'other' }, 6],
  ['a later term than the record', { term: 9 }, 10],
  ['two standbys of one name', { followers: [...onlyFirst, ...onlyFirst] }, 6],
])('starts over with new names for a leader with %s', (_, report, firstTerm) => {
  const { record, steps } = decide(RECORD, survey(leader(report), both({ identity: report.identity ?? 'ours' })));
  expect(record).toMatchObject({ armed: false, standbys: [], firstTerm });
  expect(steps).toContainEqual(attach('db-1', standbyName('db-1', record.term)));
});

it("leaves out the leader's zone if two standbys are outside it", () => {
  const followers = [1, 2, 3].map((at) => ({ name: nameOf(at), position: 100 }));
  const standbys = ['a', 'b', 'c'].map((zone, at) => standby(at + 1, {}, { zone }));
  const { steps } = decide(UNARMED, survey(leader({ followers, waitsFor: [] }, { zone: 'a' }), standbys));
  expect(steps).toEqual([{ kind: 'wait', names: [nameOf(2), nameOf(3)] }, attach('db-1', null)]);
});

it('attaches a detached standby, and renews an outdated copy of the settings', () => {
  const { steps } = decide(
    RECORD,
    survey(leader(), [standby(1, { isAttached: false }), standby(2, { settings: 'old' })]),
  );
  expect(steps).toEqual([attach('db-1', nameOf(1)), { kind: 'copy-settings', member: 'db-2' }]);
});
