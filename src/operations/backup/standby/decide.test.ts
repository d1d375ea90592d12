import { expect, it } from 'vitest';
import { doubted, isSpoiled, isWorthSeeding, obstacleOf } from './decide.ts';
import { continuing } from './route.ts';

const at = (minute: number) => `2026-01-15T12:${String(minute).padStart(2, '0')}:00Z`;
const span = (from, to, more = {}) => ({
  database: 'd',
  term: 1,
  from,
  to,
  marked: to - 1,
  termEnds: {},
  time: at(to / 10),
  ...more,
});
const position = (to, more = {}) => ({
  uid: 'a',
  span: span(to, to),
  entry: 'log.db.a',
  holdsUntil: at(to / 10),
  ...more,
});
const piece = (log, more = {}) => ({ backup: { status: { log, holdsUntil: log.time, ...more } } });
const base = ({ uid = 'a', ...status } = {}) => ({
  metadata: { name: 'db-1' },
  spec: { uid },
  status: { format: '15', holdsUntil: at(1), log: span(5, 10), ...status },
});
const facts = ({ copy = {}, route = {}, ...rest } = {}) => ({
  base: base(),
  takeovers: [],
  copy: { format: '15', seededFrom: at(1), position: position(100), ...copy },
  route: { legs: [{ pieces: [] }], end: position(100), ...route },
  ...rest,
});

it.each([
  ['the next pieces', [span(100, 110), span(110, 120)], 2, undefined],
  ['a failover that has kept its writes', [span(100, 120, { term: 2, termEnds: { 1: 105 } })], 1, undefined],
  ['a failover that has discarded some', [span(90, 120, { term: 2, termEnds: { 1: 95 } })], 0, 'LogGap'],
  ['a missing piece', [span(100, 110), span(120, 130)], 1, 'LogGap'],
  ['a piece whose mark it has passed', [span(90, 101, { marked: 99 })], 0, undefined],
])('after %s, replays what it can', (_, spans, count, reason) => {
  const { pieces, obstacle } = continuing(
    position(100),
    spans.map((each) => piece(each)),
  );
  expect([pieces.length, obstacle?.reason]).toEqual([count, reason]);
});

it('stops before a piece that cannot be replayed', () => {
  const all = [
    piece(span(100, 110)),
    piece(span(110, 120), { unreplayable: { reasons: ['x'], before: 120 } }),
    piece(span(120, 130)),
  ];
  expect(continuing(position(100), all)).toMatchObject({ pieces: [all[0]], obstacle: { reason: 'LogGap' } });
});

it.each([
  ['its own log', {}, undefined],
  [
    'the log of a promoted standby without a backup',
    { route: { end: position(100, { uid: 'b' }) }, takeovers: [{ by: 'b', fork: { uid: 'a' } }] },
    undefined,
  ],
  ['a restored source', { base: base({ uid: 'b' }) }, 'SourceChanged'],
  ['a source that was rolled back', { base: base({ log: span(5, 10, { database: 'd_branch1' }) }) }, 'SourceChanged'],
  ['another major version', { base: base({ format: '16' }) }, 'SourceChanged'],
  ['a backup on another branch', { base: base({ log: span(97, 105, { term: 2, termEnds: { 1: 95 } }) }) }, 'LogGap'],
  [
    'a backup after a harmless failover',
    { base: base({ log: span(102, 105, { term: 2, termEnds: { 1: 100 } }) }) },
    undefined,
  ],
  ['a backup that is far ahead of the log', { base: base({ holdsUntil: at(13) }) }, 'LogGap'],
  [
    'more log after an unfinished promotion',
    { copy: { isSealed: true }, route: { legs: [{ pieces: [{}] }] } },
    'PromotionAbandoned',
  ],
  ['a doubtful replay', { copy: { doubts: ['x'] } }, 'ReplayDoubtful'],
])('judges %s', (_, changes, reason) => {
  expect(obstacleOf(facts(changes))?.reason).toBe(reason);
});

it('is never loaded again with older data, nor again and again from the same backup', () => {
  const gap = { reason: 'LogGap' };
  expect(isWorthSeeding(facts(), gap, { end: position(90) })).toBe(false);
  expect(isWorthSeeding(facts(), gap, { end: position(100), obstacle: gap })).toBe(false);
  expect(isWorthSeeding(facts(), gap, { end: position(110), obstacle: gap })).toBe(true);
  const failing = { reason: 'ReplayFailing' };
  expect(isWorthSeeding(facts(), failing, { end: position(110) })).toBe(false);
  expect(isWorthSeeding(facts({ base: base({ holdsUntil: at(2) }) }), failing, { end: position(110) })).toBe(true);
});

it('is not loaded again from a backup that is older than a difference from its source', () => {
  const first = doubted(facts().copy, ['a row differs']);
  const copy = doubted({ ...first, position: position(200) }, ['another row differs']);
  const isWorth = (minute) =>
    isWorthSeeding(facts({ copy, base: base({ holdsUntil: at(minute) }) }), { reason: 'ReplayDoubtful' }, {});
  expect([5, 11].map(isWorth)).toEqual([false, true]);
});

it('repeats an interrupted replay only by positions', () => {
  const byCursors = position(100, { span: span(100, 100, { cursors: {} }) });
  expect([position(100), byCursors].map((each) => isSpoiled({ isChanging: true, position: each }))).toEqual([
    false,
    true,
  ]);
});
