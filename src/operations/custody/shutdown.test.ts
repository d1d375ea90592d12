import { expect, it } from 'vitest';
import { hasCrashed } from './shutdown.ts';

it.each([
  ['the server handles the signal', 0, 'unsent', false],
  ['the entrypoint exits without waiting for the server', 143, 'unsent', true],
  ['the entrypoint outlives the server that we stopped', 137, 'confirmed', false],
  ['the entrypoint fails when we stop the server', 1, 'sent', false],
  ['the shutdown outlasts the grace period', 137, 'sent', true],
  ['it outlasts the grace period, and the pod is gone', undefined, 'overdue', true],
  ['the pod is gone in time', undefined, 'sent', false],
])('judges a stop where %s', (_, exitCode, signal, expected) => {
  expect(hasCrashed({ exitCode, signal })).toBe(expected);
});
