import { expect, it } from 'vitest';
import { memberState } from './member-state.ts';

it.each([
  [{ terminated: { exitCode: 0 } }, 'not-ready'],
  [{ terminated: { exitCode: 137 } }, 'crashing'],
  [{ waiting: { reason: 'CrashLoopBackOff' } }, 'crashing'],
])('a member whose container has the state %j is %s', (state, expected) => {
  const pod = { metadata: {}, spec: { nodeName: 'n1' }, status: { phase: 'Running', containerStatuses: [{ state }] } };
  expect(memberState(pod, false)).toBe(expected);
});
