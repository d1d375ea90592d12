import { expect, it } from 'vitest';
import { KINDS, snapshotOf } from '../../policy/testing/scene.ts';
import { judgeOfCure } from './full-volume.ts';
import { judgeRestart, restartOrder } from './judge.ts';

const stream = (id, items) => ({ id, of: 'stream', items });
const FULL = { persistent: false, cannotSave: true, directory: '/data', identity: stream('a', 50) };
const restarted = (items) => ({ link: { receiving: false }, identity: stream('b', items) });
const CHOKED = { silent: 'no space left', cannotSave: true };
const RESCUE = { canRescue: () => true };

function outcome(scene, ordinal, cure) {
  const snapshot = snapshotOf(scene);
  const member = snapshot.facts.members[ordinal];
  const verdict = (judgeOfCure(member, snapshot, cure) ?? judgeRestart)(member, snapshot);
  return verdict.kind === 'refused' ? 'refused' : 'yes';
}

it.each([
  ['a leader that cannot save', { reports: { 0: FULL } }, 0, RESCUE, 'yes'],
  ['one whose memory cannot be saved elsewhere', { reports: { 0: FULL } }, 0, {}, 'refused'],
  [
    'one with crashed followers',
    { reports: { 0: FULL, 1: { silent: 'down', listening: false }, 2: restarted(40) }, unready: [1] },
    0,
    RESCUE,
    'yes',
  ],
  ['one with a hung follower', { reports: { 0: FULL, 1: { silent: 'timeout' } }, unready: [1] }, 0, RESCUE, 'refused'],
  ['one whose follower has uncounted data', { reports: { 0: FULL, 2: restarted(undefined) } }, 0, RESCUE, 'refused'],
  ['one whose follower has more data', { reports: { 0: FULL, 2: restarted(90) } }, 0, RESCUE, 'refused'],
  ['one beside a Ready member that may lead', { reports: { 0: FULL, 2: { silent: 'timeout' } } }, 0, RESCUE, 'refused'],
  ['one of two leaders', { reports: { 0: FULL, 2: { role: 'leader' } } }, 0, RESCUE, 'refused'],
  [
    'a follower that the rescued leader has left behind',
    { reports: { 2: restarted(40) } },
    2,
    { followsRescue: true },
    'yes',
  ],
  ['such a follower without a rescue', { reports: { 2: restarted(40) } }, 2, {}, 'refused'],
  ['a member that has no room to answer', { reports: { 0: CHOKED, 1: CHOKED } }, 0, {}, 'yes'],
  ['such a member if it gets no more room', { reports: { 0: CHOKED } }, 0, undefined, 'refused'],
  ['such a voter', { profile: KINDS.quorum, reports: { 0: CHOKED } }, 0, {}, 'refused'],
  ['a member that is silent for another reason', { reports: { 0: { silent: 'timeout' } } }, 0, {}, 'refused'],
])('judges the restart of %s', (_, scene, ordinal, cure, expected) => {
  expect(outcome(scene, ordinal, cure)).toBe(expected);
});

it('names the directory of a leader that cannot save', () => {
  const snapshot = snapshotOf({ reports: { 0: FULL } });
  expect(judgeRestart(snapshot.facts.members[0], snapshot).why.params.failsIn).toBe('/data');
});

it.each([
  [{}, [2, 1, 0]],
  [{ reports: { 0: FULL }, unready: [1] }, [0, 1, 2]],
  [{ reports: { 0: CHOKED }, unready: [1] }, [0, 1, 2]],
])('orders the restarts of %j', (scene, expected) => {
  const snapshot = snapshotOf(scene);
  expect(restartOrder(snapshot.facts.members, snapshot).map(({ ordinal }) => ordinal)).toEqual(expected);
});
