import { expect, it } from 'vitest';
import { NO_STANDBY } from '../databases/standby-driver.ts';
import { clearanceAfter } from './clearance.ts';
import type { Clearance } from './survey.ts';
import { both, leader, RECORD, survey } from './testing/surveys.ts';

const EMPTY = { identity: 'other', isNew: true, hasCommitted: false };

/** The leader's container after this many restarts. The record has checked the one before the first. */
const seen = (answer, restarts: number, more = {}) => ({
  ...survey(leader(answer, { restarts, isReady: false }), both({ leader: 'silent' })),
  ...more,
});
const checked = seen({}, 0);
const recovering = seen('failed', 1, { startsEmpty: false });
const pending = { ...seen('failed', 0), leader: leader('failed', { uid: 'new', hasStarted: false }) };
const GAP = 'gap';

it.each([
  ['is lost without a restart, before an operator starts', true, [seen('unreachable', 0)]],
  ['restarts and is lost, before an operator starts', false, [seen('unreachable', 1)]],
  ['restarts and is lost before it is inspected', false, [checked, seen('unreachable', 1)]],
  ['is lost while it recovers on its data', true, [recovering, seen('unreachable', 1)]],
  ['is lost after its recovery went unwatched', false, [recovering, GAP, seen('unreachable', 1)]],
  ['is lost after its standbys got an answer', false, [recovering, seen('failed', 1, { standbys: both() })]],
  ['keeps crashing while it is watched', true, [checked, seen('failed', 1), seen('failed', 2), seen('failed', 3)]],
  ['has crashed in a gap', false, [checked, GAP, seen('failed', 2), seen('failed', 3)]],
  ['comes back with its data after a gap', true, [checked, GAP, seen({}, 3), seen('failed', 4)]],
  ['starts empty before an operator does', true, [seen(EMPTY, 1)]],
  ['starts twice before an operator does, and is empty', false, [seen(EMPTY, 2)]],
  ['is empty, and lost before it is silenced', false, [checked, seen(EMPTY, 1), seen('unreachable', 1)]],
  ['is empty, and restarts before it is silenced', false, [checked, seen(EMPTY, 1), seen('failed', 2)]],
  ['is empty, and lost once silenced', true, [seen({ ...EMPTY, waitsFor: [NO_STANDBY] }, 1), seen('unreachable', 1)]],
  ['is seen empty before its restart is reported', true, [checked, seen(EMPTY, 0), seen(EMPTY, 1)]],
  ['is seen empty, and lost before that is reported', false, [checked, seen(EMPTY, 0), seen('unreachable', 0)]],
  ['has a new pod that has not started', true, [pending]],
  ['has a new pod, and ran unseen in an earlier one', false, [{ ...pending, ranInEarlierPod: true }]],
])('a leader that %s is known not to have served unseen: %s', (_, isCleared, surveys) => {
  let now = 0;
  let clearance: Clearance | undefined;
  for (const each of surveys) {
    now += each === GAP ? 10_000 : 1500;
    if (each !== GAP) clearance = clearanceAfter(clearance, each, RECORD, now);
  }
  expect(clearance !== undefined).toBe(isCleared);
});
