import { expect, it } from 'vitest';
import { redisVersions } from './index.ts';

it.each([
  ['redis', '8.6.1', '8.4.0', false],
  ['redis', '9.2.0', '9.0', false],
  ['valkey', '9.1.0', '9.0.2', false],
  ['redis', '7.4.1', '7.2.5', false],
  ['redis', '8.6.1', '8.6.0', true],
  ['redis', '8.4.0', '7.4.2', true],
  ['redis', '8.4.0', '8.6.0', true],
])('%s %s has files that %s can read: %s', (name, from, to, isReadable) => {
  const old = { image: `${name}:${from}`, version: from };
  const next = { image: `${name}:${to}`, version: to };
  expect(redisVersions.upgrade.whyUnreadable(old, next) === undefined).toBe(isReadable);
});
