import { expect, it } from 'vitest';
import { responsesIn } from './client.ts';

it('reports the innermost cause of an error', () => {
  const caused_by = { reason: 'failed', caused_by: { reason: `/${'a'.repeat(500)}: No space left on device` } };
  const body = JSON.stringify({
    error: { type: 'repository_exception', reason: 'cannot create blob store', caused_by },
  });
  expect(() => responsesIn(`${body}\n500\n`)).toThrow(/blob store: a+: No space left on device/);
});
