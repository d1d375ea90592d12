import { expect, it } from 'vitest';
import { whyUnsteady } from '../../policy/crash-loop.ts';
import { crashesOf } from './soak.ts';

const finishedAt = '2026-01-01T00:00:00Z';
const pod = (restartCount, state = { running: {} }) => ({
  spec: { containers: [{ name: 'db' }] },
  status: { containerStatuses: [{ name: 'db', restartCount, state, lastState: { terminated: { finishedAt } } }] },
});

it('counts a crash before the container has been restarted', () => {
  expect([pod(1), pod(1, { waiting: {} }), pod(1, { terminated: {} })].map(crashesOf)).toEqual([1, 2, 2]);
});

it('distrusts a running member for a minute after repeated crashes', () => {
  const isUnsteady = (restarts, seconds) =>
    whyUnsteady({ name: 'db-0', pod: pod(restarts) }, Date.parse(finishedAt) + 1000 * seconds) !== null;
  expect([isUnsteady(2, 59), isUnsteady(2, 60), isUnsteady(1, 1)]).toEqual([true, false, false]);
});

it('does not count the backoff as time that a member stayed up', () => {
  const startedAt = '2026-01-01T00:05:00Z';
  const member = { name: 'db-0', pod: pod(6, { running: { startedAt } }) };
  const isUnsteady = (seconds) => whyUnsteady(member, Date.parse(startedAt) + 1000 * seconds) !== null;
  expect([isUnsteady(59), isUnsteady(60)]).toEqual([true, false]);
});
