import { expect, it } from 'vitest';
import { selects as matches } from './selector.ts';

it('does not take an inherited property for a label', () => {
  const test = (operator) => matches({ matchExpressions: [{ key: 'constructor', operator }] }, {});
  expect([test('Exists'), test('DoesNotExist')]).toEqual([false, true]);
});
