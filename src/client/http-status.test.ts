import { expect, it } from 'vitest';
import { toError } from './http-status.ts';

it('reads the plain 404 for a missing CRD as NotFound, and no other 404 page', () => {
  expect(toError(404, '404 page not found\n').reason).toBe('NotFound');
  expect(toError(404, '<html>no such backend</html>').reason).toBe('');
});
