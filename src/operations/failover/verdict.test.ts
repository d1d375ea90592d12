import { expect, it } from 'vitest';
import { unfit } from './reasons.ts';
import { both, leader, NOW, RECORD, standby, survey } from './testing/surveys.ts';
import { verdictOn } from './verdict.ts';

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
