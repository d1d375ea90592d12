import { expect, it } from 'vitest';
import { whyNoPodFits } from '../base/facts/pod-quota.ts';

it.each([
  ['pods', '2', '2', {}, false],
  ['pods', '2', '1', {}, true],
  ['pods', '2', '1', { scopes: ['Terminating'] }, false],
  ['limits.memory', '2Gi', '2048Mi', {}, false],
  ['limits.memory', '3Gi', '2048Mi', {}, true],
  ['requests.cpu', '1500m', '1200m', {}, true],
  ['secrets', '9', '1', {}, false],
])('a quota of %s that has %s of %s, with %o, keeps a member from restarting: %s', (key, used, hard, spec, expected) => {
  const quota = { metadata: { name: 'q' }, spec, status: { hard: { [key]: hard }, used: { [key]: used } } };
  expect(whyNoPodFits(quota) !== undefined).toBe(expected);
});
