import { expect, it } from 'vitest';
import { judgeStart } from './restart-copy.ts';

const copy = { path: '/data/copy', source: '/data/dump.rdb', items: 100 };
const usual = { isLossRecorded: false, source: copy.source, files: undefined, items: 100, isWatched: true };

it.each([
  ['the same files, from which clients have deleted', { items: 90, files: 'kept' }, 'same'],
  ['files that the server has replaced since', {}, 'unproved'],
  ['files that cannot be read', { source: undefined }, 'unproved'],
  ['an older snapshot with as many keys', { files: 'other', isWatched: false }, 'other'],
  ['other files with fewer keys', { source: '/data/aof', items: 99 }, 'other'],
  ['other files with as many keys', { source: '/data/aof' }, 'unproved'],
  ['other files and a loss, long ago', { source: '/data/aof', isLossRecorded: true, isWatched: false }, 'other'],
  ['the same files, and a lower memory limit', { files: 'evicted' }, 'evicted'],
  ['a loss', { isLossRecorded: true }, 'other'],
  ['its own files, which clients have emptied', { isLossRecorded: true, files: 'kept' }, 'unproved'],
  ['far fewer keys, long ago', { isLossRecorded: true, isWatched: false }, 'unproved'],
])('judges a start with %s', (_, start, verdict) => {
  expect(judgeStart(copy, { ...usual, ...start })).toBe(verdict);
});
