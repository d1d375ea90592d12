import { expect, it } from 'vitest';
import { asBackup } from './description.ts';
import { hasSourceChecksum, omissionsOf, recipientsOf } from './old-formats.ts';
import { hasPassed } from './retention.ts';

const described = (name: string, spec: object) => ({
  apiVersion: 'perdure.dev/v1alpha1',
  kind: 'Backup',
  metadata: { name },
  spec,
  status: { holdsUntil: '2026-01-15T12:30:00Z', readBack: true },
});

it.each([
  ['log.db.u1.7.1-100-ab12', undefined, 'gzip'],
  ['log.db.u1.7.1-100-ab12', 2, 'gzip'],
  ['log.db.u1.7.1-100-ab12', 3, undefined],
  ['db-20260115t123000z', 2, undefined],
  ['log.db-20260115t123000z', 2, undefined],
])('reads %s of format %s with the compression %s', (name, formatVersion, compression) => {
  expect(asBackup(described(name, { formatVersion })).spec.compression).toBe(compression);
});

it('invents no fact that an old backup lacks', () => {
  const backup = asBackup(described('db-20260115t123000z', { encryption: 'age' }));
  expect(backup).toStrictEqual(described('db-20260115t123000z', { encryption: 'age' }));
  expect(hasSourceChecksum(backup)).toBe(false);
  expect(hasPassed(backup)).toBe(false);
  expect(recipientsOf(backup)).toBe('unknown');
  expect(omissionsOf(backup)).toEqual([expect.objectContaining({ reason: expect.stringMatching(/^unknown/) })]);
});
