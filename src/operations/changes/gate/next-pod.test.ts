import { expect, it } from 'vitest';
import { isAlreadyExceeded } from './next-pod.ts';

it.each([
  ['pods=2', 'pods=2', false],
  ['pods=2', 'pods=1', true],
  ['limits.cpu=1500m,limits.memory=2Gi', 'limits.cpu=2,limits.memory=2048Mi', false],
  ['limits.cpu=1500m,limits.memory=3Gi', 'limits.cpu=2,limits.memory=2048Mi', true],
])('a quota that has %s of %s is already exceeded: %s', (used, limited, expected) => {
  const refusal = `pods "db-0" is forbidden: exceeded quota: q, requested: pods=1, used: ${used}, limited: ${limited}`;
  expect(isAlreadyExceeded(refusal)).toBe(expected);
});
