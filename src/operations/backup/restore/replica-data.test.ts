import { expect, it } from 'vitest';
import { snapshotOf } from '../../policy/testing/scene.ts';
import { isUnexamined, whyRestartLoses } from './replica-data.ts';

it.each([
  ['healthy', {}, undefined],
  ['silent', { silent: 'timeout' }, undefined],
  ['disconnected', { link: { receiving: false, applying: false } }, undefined],
  ['paused', { link: { applying: false } }, expect.stringContaining('paused')],
  ['written to', { soleCopies: { count: 1, volatile: true } }, expect.stringContaining('only copy')],
])('judges a replica that is %s', (_, report, expected) => {
  expect(whyRestartLoses(snapshotOf({ reports: { 2: report } }).data.members[2])).toEqual(expected);
});

it('does not count a silent replica as examined', () => {
  const { members } = snapshotOf({ reports: { 2: { silent: 'timeout' } } }).data;
  expect(members.map(isUnexamined)).toEqual([false, false, true]);
});
