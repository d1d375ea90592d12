import { expect, it } from 'vitest';
import { NO_STANDBY } from '../databases/standby-driver.ts';
import { unfit } from './reasons.ts';
import { both, leader, NOW, RECORD, standby, survey } from './testing/surveys.ts';
import { verdictOn, whyNoFailover } from './verdict.ts';

it.each([
  ['Armed', true, survey(), {}],
  ['LeaderUnknown', null, survey(leader('hung')), {}],
  ['MemberUnfit', false, survey(leader({ obstacle: unfit.NotOneClaim({}) })), {}],
  ['Arming', false, survey(), { armed: false }],
  ['NoStandby', false, survey(leader({ followers: [] }), both({ isStreaming: false })), {}],
  ['StandbyUnconfirmed', false, survey(leader(), [standby(1), standby(2, 'unreachable')]), {}],
  ['SettingsNotCopied', false, survey(leader(), [standby(1), standby(2, { settings: 'old' })]), {}],
  ['OperationInTheWay', false, { ...survey(), operation: 'perdure move' }, {}],
  ['EvidenceExpired', false, survey(), { observedAt: '2029-12-31T23:50:00Z' }],
])('%s gives %s', (reason, holds, seen, record) => {
  expect(verdictOn(seen, { ...RECORD, ...record }, NOW)).toMatchObject({ holds, why: { reason } });
});

const EMPTY = { identity: 'other', isNew: true, waitsFor: [NO_STANDBY], hasCommitted: false };
const STARTING = { isReady: false };
const closed = both({ leader: 'silent' });

it.each([
  ['runs its init scripts', true, survey(leader({ ...EMPTY, hasCommitted: true }, STARTING), closed)],
  ['was silenced before any commit', true, survey(leader(EMPTY))],
  ['has committed', false, survey(leader({ ...EMPTY, hasCommitted: true }))],
  ['has committed, and is not Ready', false, survey(leader({ ...EMPTY, hasCommitted: true }, STARTING))],
  ['could still commit', false, survey(leader({ ...EMPTY, waitsFor: [] }))],
  ['takes connections, but not ours', false, { ...survey(leader('failed', STARTING)), startsEmpty: true }],
])('an empty leader that %s is replaced: %s', (_, isReplaced, seen) => {
  expect(whyNoFailover(seen, RECORD, NOW)?.reason).toBe(isReplaced ? undefined : 'LeaderHasServed');
});

const RESTARTED = { restarts: 1, lastReadyStart: 1 };

it.each([
  ['was never Ready again', undefined, leader('unreachable', { ...RESTARTED, lastReadyStart: 0 })],
  ['was Ready, and is out of reach', 'LeaderHasServed', leader('unreachable', RESTARTED)],
  ['has a new pod that was Ready', 'LeaderHasServed', leader('unreachable', { uid: 'new' })],
  ['crashes, and has no probe', undefined, leader('failed', { ...RESTARTED, hasReadinessProbe: false })],
  ['has its data and its wait', undefined, leader({}, RESTARTED)],
  ['has its data, but no wait', 'NotArmed', leader({ waitsFor: [] }, RESTARTED)],
  ['is empty at its first start', undefined, leader(EMPTY, RESTARTED)],
  ['is empty at its second start', 'LeaderHasServed', leader(EMPTY, { restarts: 2, lastReadyStart: 1 })],
  ['has the empty database of an earlier pod', 'LeaderHasServed', leader({ ...EMPTY, createdAt: NOW - 1000 })],
])('a leader that has restarted since it was checked, and %s: %s', (_, reason, member) => {
  expect(whyNoFailover(survey(member), RECORD, NOW)?.reason).toBe(reason);
});

it.each([
  [96, undefined],
  [97, 'StandbysOverwritten'],
])('a rolled-back leader at %i, whose standbys fetch its log from 96: %s', (position, reason) => {
  const seen = survey(leader({ position, waitsFor: [NO_STANDBY], hasCommitted: false }));
  expect(whyNoFailover(seen, RECORD, NOW)?.reason).toBe(reason);
});

it.each([
  ['have been marked', 'StandbysOverwritten', {}, { isOverwritten: true }],
  ['cannot replay the log of an unchecked start', 'StandbysOverwritten', RESTARTED, { hasUnreplayedLog: true }],
  ['have an incomplete record of a checked start', undefined, {}, { hasUnreplayedLog: true }],
])('a lost leader whose standbys %s: %s', (_, reason, pod, report) => {
  const seen = survey(leader('unreachable', pod), both({ isStreaming: false, ...report }));
  expect(whyNoFailover(seen, RECORD, NOW)?.reason).toBe(reason);
});
