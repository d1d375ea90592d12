import { expect, it } from 'vitest';
import { judgeEnding } from './clean-stop.ts';

it.each([
  ['the server handles the signal', 0, 'unsent', 'clean'],
  ['the entrypoint exits without waiting for the server', 143, 'unsent', 'crashed'],
  ['the entrypoint outlives the server that we stopped', 137, 'confirmed', 'clean'],
  ['the entrypoint fails when we stop the server', 1, 'sent', 'clean'],
  ['the shutdown outlasts the grace period', 137, 'sent', 'crashed'],
  ['it outlasts the grace period, and the pod is gone', undefined, 'overdue', 'crashed'],
  ['the pod is gone after our signal', undefined, 'sent', 'unknown'],
  ['nothing was seen', undefined, 'unsent', 'unknown'],
])('judges a stop where %s', (_, exitCode, signal, expected) => {
  expect(judgeEnding({ exitCode, signal, isSealed: false })).toBe(expected);
  expect(judgeEnding({ exitCode, signal, isSealed: true })).toBe('clean');
});
