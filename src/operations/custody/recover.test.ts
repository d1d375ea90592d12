import { expect, it } from 'vitest';
import { createdBy, neverServed, ownObject, savedElsewhere, superseded, underLock, volumeOutlives } from './permits.ts';
import { recoveryOf, remainsOf } from './recover.ts';

const PHASES = ['preparing', 'prepared', 'committed', 'undoing'];
const ALL = PHASES.flatMap((phase) =>
  ['serving', 'valid', 'invalid', 'used'].flatMap((replacement) =>
    [true, false].flatMap((isWanted) =>
      [true, false].map((isDisplaced) => {
        const remains = { replacement, isWanted, isDisplaced };
        return { phase, ...remains, recovery: recoveryOf({ phase }, remains) };
      }),
    ),
  ),
);

it.each([
  [
    'discards what clients may have written to',
    'discard',
    (each) => ['serving', 'used'].includes(each.replacement) || each.phase === 'committed',
  ],
  ['begins to undo what serves', 'undo', (each) => each.replacement === 'serving' && each.phase !== 'undoing'],
  [
    'finishes what is unwanted, invalid or half undone',
    'finish',
    (each) => !each.isWanted || each.replacement === 'invalid' || each.phase === 'undoing',
  ],
  [
    'puts an incomplete replacement into service',
    'finish',
    (each) => each.phase === 'preparing' && each.replacement !== 'serving',
  ],
  ['leaves nothing in service', 'leave', (each) => each.isDisplaced && each.replacement !== 'serving'],
  ['discards while the former data is out of service', 'discard', (each) => each.isDisplaced],
])('recovery never %s', (_, recovery, isWrong) => {
  const chosen = ALL.filter((each) => each.recovery === recovery);
  expect(chosen).not.toEqual([]);
  expect(chosen.filter(isWrong)).toEqual([]);
});

it.each([
  ['prepared', 'staged', { isStarted: true }, 'serving'],
  ['prepared', 'kept', { isCurrent: true }, 'used'],
  ['committed', undefined, { isCurrent: true }, 'used'],
  ['committed', 'staged', { isCurrent: true }, 'valid'],
  ['prepared', undefined, { isCurrent: true }, 'valid'],
  ['prepared', 'staged', {}, 'invalid'],
])('a swap that is %s, with incoming volumes that are %s and %j, has left them %s', (phase, record, seen, remains) => {
  expect(remainsOf({ phase }, { incoming: record && { phase: record }, ...seen })).toBe(remains);
});

const claim = { metadata: { name: 'data-db-0', uid: 'a' } };

it.each([
  ["a user's pod", () => ownObject({ resource: 'pods' }, 'db-0')],
  ['an object without the mark', () => createdBy('token', claim)],
  ['a stop without the lock', () => underLock({})],
  ['a claim whose volume goes with it', () => volumeOutlives(claim, { spec: { claimRef: { uid: 'a' } } })],
  ['volumes that may have served', () => neverServed({ id: 'a-old', phase: 'kept' })],
  ['volumes without a proof', () => superseded({ kind: 'unsaved' })],
  ['a wipe without a safety copy', () => savedElsewhere({ holdsLock: () => true }, {})],
])('there is no permit for %s', (_, ask) => {
  expect(ask).toThrow('unsafe step');
});
