import { expect, it } from 'vitest';
import { unknown } from '../../base/fact.ts';
import { unless } from '../../base/member-facts.ts';
import { mysql } from '../../databases/mysql/reasons.ts';
import { KINDS, snapshotOf } from '../../policy/testing/scene.ts';
import { judgeRebuild } from './judge-rebuild.ts';

const CUT = { link: { receiving: false } };
const ERRANT = mysql.MysqlErrantTransactions({ count: 1, gtids: 'a:1', source: 'web-0' });
const CRASHED = { silent: 'the pod is not running' };

function outcome(scene, evidence, ordinal = 2) {
  const snapshot = snapshotOf(scene);
  return judgeRebuild(evidence)(snapshot.facts.members[ordinal], snapshot).why?.reason ?? 'yes';
}

it.each([
  ['a healthy follower', {}, 'yes', 'yes'],
  ['a crashed follower', { reports: { 2: CRASHED }, unready: [2] }, 'RebuildDiscards', 'yes'],
  ['a follower without a link', { reports: { 2: CUT } }, 'yes', 'yes'],
  ['one of two followers without a link', { reports: { 1: CUT, 2: CUT } }, 'RebuildUnproven', 'yes'],
  ['a follower that is ahead', { reports: { 2: { ...CUT, received: 90, ahead: 40 } } }, 'RebuildDiscards', 'yes'],
  ['a paused follower', { reports: { 2: { link: { applying: false } } } }, 'RebuildDiscards', 'yes'],
  ['a delayed follower', { reports: { 2: { link: { delayed: true } } } }, 'RebuildDiscards', 'yes'],
  ['a follower of a newer term', { reports: { 2: { ...CUT, term: 9 } } }, 'RebuildDiscards', 'yes'],
  [
    'one of two followers of a newer term',
    { reports: { 1: { ...CUT, term: 9 }, 2: { ...CUT, term: 9 } } },
    'MemberTermOutdated',
    'MemberTermOutdated',
  ],
  ['a follower of an older term', { reports: { 2: { ...CUT, term: 1 } } }, 'RebuildDiscards', 'yes'],
  [
    'a follower with writes of its own',
    { reports: { 2: { soleCopies: { count: 1, volatile: true } } } },
    'RebuildDiscards',
    'yes',
  ],
  ['a follower with errant transactions', { reports: { 2: { healthy: unless(ERRANT) } } }, 'RebuildDiscards', 'yes'],
  ['a Ready member that does not answer', { reports: { 2: { silent: 'timeout' } } }, 'RebuildDiscards', 'yes'],
  [
    'a follower of an empty leader',
    { reports: { 0: { identity: { id: 'b', empty: true } } } },
    'RebuildFromEmpty',
    'RebuildFromEmpty',
  ],
  [
    'a follower of a leader with unknown data',
    { reports: { 0: { identity: unknown('failed') } } },
    'FactUnknown',
    'FactUnknown',
  ],
  ['a second leader', { reports: { 2: { role: 'leader' } } }, 'RebuildOfSecondLeader', 'RebuildOfSecondLeader'],
  ['a follower without a leader', { reports: { 0: CRASHED } }, 'NoLeader', 'NoLeader'],
  [
    'the last synchronous replica',
    { reports: { 0: { commit: { needed: 2 } } } },
    'NeededForCommits',
    'NeededForCommits',
  ],
  [
    'a member that would not be recreated',
    { reports: { 1: CRASHED }, unready: [1] },
    'RebuildOutOfOrder',
    'RebuildOutOfOrder',
  ],
  ['a MariaDB replica', { profile: { ...KINDS.replicated, name: 'mariadb' } }, 'yes', 'yes'],
  ['a voter', { profile: KINDS.quorum }, 'RebuildUnsupported', 'RebuildUnsupported'],
])('%s', (_, scene, plain, discarding) => {
  expect([outcome(scene, {}), outcome(scene, { discard: true })]).toEqual([plain, discarding]);
});

it('takes the history of a DataPolicy as evidence, both ways', () => {
  const status = { history: snapshotOf({}).status.history };
  expect(outcome({ status, reports: { 1: CUT, 2: CUT } }, { isRemembered: true })).toBe('yes');
  expect(outcome({ status, reports: { 0: { identity: { position: 5 } } } }, { discard: true })).toBe('LeaderRewound');
});

it('never empties the leader', () => {
  expect(outcome({}, { discard: true }, 0)).toBe('RebuildOfLeader');
});

it('does not empty the member that a set with fixed roles initialises', () => {
  const follower = { role: 'follower', link: { upstream: 'web-1' } };
  const reports = [follower, { role: 'leader' }, follower];
  expect([outcome({ reports }, {}, 0), outcome({ reports, profile: KINDS.switching }, {}, 0)]).toEqual([
    'RebuildOfFirst',
    'yes',
  ]);
});
