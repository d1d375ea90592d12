import { expect, it } from 'vitest';
import { overrideOf, withOverrideHint, withoutOverrideHint } from './data-policy.ts';

const override = 'kubectl -n shop annotate --overwrite datapolicy db perdure.dev/let-go=db-2';

it('separates a message from its override', () => {
  const status = { message: withOverrideHint('db-1 is behind', override), override };
  expect([withoutOverrideHint(status), overrideOf(status)]).toEqual(['db-1 is behind', override]);
  expect(withoutOverrideHint({ message: 'paused' })).toBe('paused');
});

it('finds the override in a status that Perdure 0.1 wrote', () => {
  const message = `db-2 is next, but db-1 is not Ready. To let it go once all the same: ${override}`;
  expect([withoutOverrideHint({ message }), overrideOf({ message })]).toEqual([message, override]);
  expect(overrideOf({ message: 'the set is updated OnDelete' })).toBeUndefined();
});
