import { expect, it } from 'vitest';
import { outlineOf } from '../../secret-outlines.ts';
import { withLatestSecrets } from './latest.ts';

const secret = (data: object) => ({ kind: 'Secret', metadata: { name: 'db' }, data });

it('takes the latest values that the store has, and keeps the keys that only the backup has', () => {
  const later = [
    [outlineOf(secret({ password: 'unknown' }), true)],
    [secret({ password: 'new' })],
    [secret({ password: 'old' })],
  ];
  expect(withLatestSecrets([secret({ password: 'leaked', more: 'kept' })], later)).toEqual([
    secret({ password: 'new', more: 'kept' }),
  ]);
});
