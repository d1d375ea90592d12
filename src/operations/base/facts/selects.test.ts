import { expect, it } from 'vitest';
import { selects } from './selects.ts';

it('takes a stored selector with an invalid value to match nothing', () => {
  const notIn = (value: string) => ({ matchExpressions: [{ key: 'app', operator: 'NotIn', values: [value] }] });
  expect(selects(notIn('web'), { app: 'db' })).toBe(true);
  expect(selects(notIn('not valid'), { app: 'db' })).toBe(false);
});
