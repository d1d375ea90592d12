import { expect, it } from 'vitest';
import { snapshotOf } from '../../policy/testing/scene.ts';
import { examineReplicas, replicaWarnings, whyRestartLoses } from './replica-data.ts';

it.each([
  ['healthy', {}, undefined],
  ['silent', { silent: 'timeout' }, undefined],
  ['disconnected', { link: { receiving: false, applying: false } }, undefined],
  ['paused', { link: { applying: false } }, expect.stringContaining('paused')],
  ['written to', { soleCopies: { count: 1, volatile: true } }, expect.stringContaining('only copy')],
])('judges a replica that is %s', (_, report, expected) => {
  expect(whyRestartLoses(snapshotOf({ reports: { 2: report } }).data.members[2])).toEqual(expected);
});

it.each([
  ['healthy', {}, /^$/],
  ['silent', { silent: 'timeout' }, /not known/],
  ['disconnected', { link: { receiving: false, applying: false } }, /deleted since/],
  ['delayed', { link: { delayed: true } }, /deleted since/],
  ['written to on disk', { soleCopies: { count: 1 } }, /only copy/],
  ['a second leader', { role: 'leader' }, /others lack/],
])('decides whether to warn about a replica that is %s', (_, report, expected) => {
  expect(replicaWarnings(snapshotOf({ reports: { 2: report } }).data).join()).toMatch(expected);
});

it('warns if the profile cannot be determined', async () => {
  const warnings = [];
  const fail = () => Promise.reject(new Error('timeout'));
  const context = {
    client: { get: fail, list: fail },
    signal: new AbortController().signal,
    warn: (_kind, text) => warnings.push(text),
  };
  await examineReplicas(context, { set: snapshotOf({}).facts.set });
  expect(warnings.join()).toMatch(/not known.*timeout/);
});
