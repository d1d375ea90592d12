import { expect, it } from 'vitest';
import { holdUpOf } from './job-state.ts';

const pod = (container, ready = 'False', containersReady = ready) => ({
  metadata: { name: 'p' },
  spec: { nodeName: 'n' },
  status: {
    conditions: [
      { type: 'Ready', status: ready },
      { type: 'ContainersReady', status: containersReady },
    ],
    containerStatuses: [{ name: 'perdure', state: { running: {} }, ready: true, ...container }],
  },
});

it.each([
  ['works', pod({}, 'True'), undefined],
  ['has a sidecar that is not ready', pod({}), undefined],
  ['has just ended', pod({ ready: false, state: { terminated: { exitCode: 0 } } }), undefined],
  ['has a stale heartbeat', pod({ ready: false }), 'Silent'],
  ['is on a dead node', pod({}, 'False', 'True'), 'NotRunning'],
  ['cannot start', pod({ ready: false, state: { waiting: {} } }), 'NotRunning'],
])('judges a Job by the retry whose pod %s', (_, retry, kind) => {
  const failed = { status: { phase: 'Failed' } };
  expect(holdUpOf([failed, retry, failed])?.kind).toBe(kind);
});
