import { expect, it } from 'vitest';
import { rivalOf } from './stale-replicas.ts';

it.each([
  ['db-0', 'db-0', undefined],
  ['db-0', 'db-2', 'db-2'],
  ['db-1', 'db-1', 'db-0'],
  ['db-0', undefined, 'A replica'],
])('if %s was the master and %s is now, the rival is %s', (former, present, rival) => {
  expect(rivalOf(former, { metadata: { name: 'db' }, spec: {} }, present)).toBe(rival);
});
