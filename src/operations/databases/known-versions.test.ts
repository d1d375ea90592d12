import { expect, it } from 'vitest';
import { recordedTrials } from '../../../tools/profile-fingerprint.mjs';
import { whyVersionUnknown } from './known-versions.ts';

it.each([
  ['postgresql', '12.22', true],
  ['postgresql', '19beta1', true],
  ['patroni', '150018', false],
  ['patroni', '90624', true],
  ['mysql-group-replication', '5.7.44', true],
  ['redis', null, false],
  ['custom', '1.0', false],
])('%s %s is unknown: %s', (profile, version, isUnknown) => {
  expect(whyVersionUnknown(profile, version) !== null).toBe(isUnknown);
});

it('knows every version that has passed a trial', () => {
  const warnings = recordedTrials().flatMap(({ profile, versions }) =>
    versions.flatMap((version) => whyVersionUnknown(profile, version) ?? []),
  );
  expect(warnings).toEqual([]);
});
