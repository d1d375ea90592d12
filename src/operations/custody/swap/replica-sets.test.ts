import { expect, it } from 'vitest';
import { warnOfStoppedReplicas } from './replica-sets.ts';

async function warningsWhen(list) {
  const warnings = [];
  await warnOfStoppedReplicas({ client: { list }, warn: (_kind, text) => warnings.push(String(text)) }, 'shop', 'db');
  return warnings;
}

it('warns with the cause if the records of stopped replicas cannot be read', async () => {
  const warnings = await warningsWhen(() => Promise.reject(new Error('connection refused')));
  expect(warnings).toEqual([expect.stringContaining('connection refused')]);
});

it('does not warn if no replicas were stopped', async () => {
  expect(await warningsWhen(async () => ({ items: [] }))).toEqual([]);
});
