import { describe, expect, it } from 'vitest';
import {
  advanced,
  afterSafetyCopy,
  beforeCopying,
  beforeReplacing,
  confirmed,
  converted,
  evidenceIn,
  mayDestroy,
  upholdsProofs,
  withoutSupport,
  withReturning,
  withRewindNoted,
  witnessesIn,
} from './decide.ts';
import { hasMostOf, sampleIn } from './file-sample.ts';

const set = { metadata: { name: 'db', uid: 'uid' }, spec: {} };
const EMPTY = { history: [], losses: [], volumes: {} };
const leader = (value, more = {}) => ({
  name: 'db-0',
  role: 'leader',
  term: null,
  at: 0,
  identity: { known: true, value },
  ...more,
});

function seen(identity, volume = 'new', { history = [], files = undefined, sampled = {} } = {}) {
  const data = identity && { members: [leader(identity)], votes: false };
  return {
    volumes: { 'data-db-0': volume },
    history,
    reading: { set, data, sampled, evidence: evidenceIn(set, data, files) },
  };
}
const moved = (before) => beforeCopying(EMPTY, [{ claim: 'data-db-0', from: 'old', to: 'new' }], before);
const verdict = (ledger, now, volume = 'old') => {
  const { kind, why } = mayDestroy([volume], ledger, now);
  return why ?? kind;
};
const DATA = { id: 'a', position: 100 };
const STREAM = { id: 'a', of: 'stream', position: 100, items: 10 };

describe('a moved volume', () => {
  it('stays unproved when new writes hide a rewind that was seen', () => {
    const noted = (now) => withRewindNoted(moved(seen(DATA, 'old')), now);
    const later = seen({ ...DATA, position: 200 });
    expect(verdict(noted(seen({ ...DATA, position: 99 })), later)).toBe('unique');
    expect(verdict(noted(seen({ ...DATA, id: 'b' })), later)).toBe('proved');
  });

  it('is unproved if the only member is on a new timeline', () => {
    const on = (term, volume) => {
      const data = { members: [leader(DATA, { term })], votes: false };
      return { ...seen(DATA, volume), reading: { set, data, sampled: {}, evidence: evidenceIn(set, data, undefined) } };
    };
    const ledger = moved(on(2, 'old'));
    expect([verdict(ledger, on(2, 'new')), verdict(ledger, on(3, 'new'))]).toEqual([
      'proved',
      expect.stringContaining('new timeline'),
    ]);
  });

  it.each([
    ['the same data', seen(DATA), 'proved'],
    ['another identity', seen({ ...DATA, id: 'b' }), 'may have lost data'],
    ['an earlier position', seen({ ...DATA, position: 99 }), 'may have lost data'],
    ['another volume', seen(DATA, 'other'), 'no longer has the volume'],
    ['an emptied leader', seen({ ...DATA, empty: true }), 'has an empty leader'],
    ['no profile any more', seen(undefined), 'could not be checked'],
    ['a silent leader', { ...seen(DATA), reading: 'db-0: denied' }, 'could not be checked'],
    ['an unreadable history', seen(DATA, 'new', { history: 'denied' }), 'could not be checked'],
    ['a recorded loss', seen(DATA, 'new', { history: [{ lost: {} }] }), 'has lost data'],
  ])('is judged with %s', (_, now, expected) => {
    expect(verdict(moved(seen(DATA, 'old')), now)).toContain(expected);
  });

  it.each([
    ['the same stream', STREAM, 'proved'],
    ['a stream that continues it', { ...STREAM, id: 'b', parent: { id: 'a', until: 100 } }, 'proved'],
    ['a stream that forked earlier', { ...STREAM, id: 'b', parent: { id: 'a', until: 50 } }, 'could not be checked'],
    ['an unrelated stream with as many keys', { ...STREAM, id: 'b' }, 'could not be checked'],
    ['a flushed stream', { ...STREAM, position: 200, items: 1 }, 'may have lost data'],
  ])('of Redis is judged with %s', (_, identity, expected) => {
    expect(verdict(moved(seen(STREAM, 'old')), seen(identity))).toContain(expected);
  });

  it('keeps its proof when a first backup gives the same Redis process a new stream', () => {
    const inRun = (run, id, volume) => {
      const data = { members: [leader({ ...STREAM, id, position: 0 }, { run })], votes: false };
      return {
        ...seen(STREAM, volume),
        reading: { set, data, sampled: {}, evidence: evidenceIn(set, data, undefined) },
      };
    };
    const ledger = moved(inRun('first', 'a', 'old'));
    expect(verdict(ledger, inRun('first', 'b'))).toBe('proved');
    expect(verdict(ledger, inRun('second', 'b'))).toContain('has restarted');
  });

  it.each([
    ['the leader', 'db-0', 'proved'],
    ['only a follower', 'db-1', 'unique'],
    ['no member', undefined, 'unique'],
  ])('is judged after a restart of the leader, when this run has restarted %s', (_, restarted, expected) => {
    const now = seen({ ...STREAM, id: 'b' });
    expect(verdict(advanced(moved(seen(STREAM, 'old')), now, restarted), now)).toBe(expected);
  });

  it('keeps its proof while the members cannot be read', () => {
    const ledger = advanced(moved(seen(DATA, 'old')), { ...seen(DATA), reading: 'starting' });
    expect(verdict(ledger, seen(DATA))).toBe('proved');
  });

  it('is judged by its files if the workload has no identity', () => {
    const files = { 'db-0': { '/a': ['1', '1'], '/b': ['1', '1'] } };
    const ledger = moved(seen(undefined, 'old', { files }));
    expect(verdict(ledger, seen(undefined, 'new', { sampled: files }))).toBe('proved');
    expect(verdict(ledger, seen(undefined, 'new', { sampled: {} }))).toContain('most of the files');
  });

  it('has no proof after a conversion that is behind', () => {
    const ledger = moved(seen(DATA, 'old'));
    const verdicts = [100, 99]
      .map((position) => seen({ id: 'b', position }))
      .map((now) => verdict(advanced(converted(ledger, 'b'), now), now));
    expect(verdicts).toEqual(['proved', 'unique']);
  });
});

describe('a replaced volume', () => {
  const [before, after] = [seen(DATA, 'old'), seen({ id: 'b', position: 1 }, 'new')];
  const replaced = beforeReplacing(EMPTY, before, ['old']);

  it('has a proof only once the new data is confirmed, and its own has a safety copy', () => {
    expect(verdict(afterSafetyCopy(replaced, ['old']), after)).toContain('no longer has the volume');
    expect(verdict(confirmed(replaced, after), after)).toBe('unsaved');
    expect(verdict(afterSafetyCopy(confirmed(replaced, after), ['old']), after)).toBe('proved');
  });

  it('upholds the proofs of older volumes until it is deleted', () => {
    const ledger = confirmed({ ...replaced, volumes: { ...replaced.volumes, oldest: 'superseded' } }, after);
    expect(verdict(ledger, after, 'oldest')).toBe('proved');
    expect([upholdsProofs(ledger, ['old']), upholdsProofs(ledger, ['oldest'])]).toEqual([true, false]);
    expect(verdict(withoutSupport(ledger), after, 'oldest')).toBe('unique');
  });

  it('has none if it was never confirmed itself, and going back from it keeps earlier proofs', () => {
    const earlier = { ...replaced, volumes: { ...replaced.volumes, oldest: 'superseded' } };
    const back = withReturning(beforeReplacing(earlier, after, ['new']), ['old']);
    expect(['new', 'oldest'].map((volume) => verdict(back, before, volume))).toEqual(['unique', 'proved']);
  });

  it('does not get one by being used and left again', () => {
    const left = beforeReplacing(withReturning(EMPTY, ['old']), before, ['old']);
    expect(verdict(confirmed(left, after), after)).toBe('unique');
  });
});

it.each([
  ['only followers', { members: [leader(DATA, { role: 'follower' })] }],
  ['an unknown role', { members: [leader(DATA, { role: null })] }],
  ['an unreadable identity', { members: [leader(DATA, { identity: { known: false, why: 'denied' } })] }],
  ['a missing shard', { members: [leader(DATA)], verdicts: true, absent: ['db-1'] }],
  ['no members', { members: [] }],
])('has no witnesses with %s', (_, data) => {
  expect(witnessesIn(data)).toBeTypeOf('string');
});

it.each([
  ['unchanged', '1 5 /a\n1 5 /b c\n', true],
  ['copied', '1 9 /a\n1 9 /b c\n', true],
  ['changed in place', '7 5 /a\n8 5 /b c\n', true],
  ['created again', '7 7 /a\n8 8 /b c\n', false],
  ['half gone', '1 5 /a\n', false],
])('recognizes files that are %s', (_, printed, expected) => {
  expect(hasMostOf(sampleIn('1 5 /a\n1 5 /b c\n'), sampleIn(printed))).toBe(expected);
});

it('takes no birth time as evidence where stat reports none', () => {
  for (const none of ['0', '?', 'W']) expect(hasMostOf(sampleIn(`1 ${none} /a`), sampleIn(`2 ${none} /a`))).toBe(false);
});
