import { expect, it } from 'vitest';
import { judgeStart } from './data-copy.ts';

const COPY = { path: '/data/copy', source: '/data/dump.rdb', items: 100 };

it.each([
  ['the same files', { source: COPY.source, items: 90 }, 'same'],
  ['the same files and a recorded loss', { source: COPY.source, items: 0, isLossRecorded: true }, 'other'],
  ['other files with fewer items', { source: '/data/old.aof', items: 99 }, 'other'],
  ['other files with as many items', { source: '/data/old.aof', items: 100 }, 'unproved'],
  ['other files and an unknown number of items', { source: '/data/old.aof', items: undefined }, 'unproved'],
])('judges a start with %s', (_, start, verdict) => {
  expect(judgeStart(COPY, { isLossRecorded: false, ...start })).toBe(verdict);
});
