import { expect, it } from 'vitest';
import { jobStateOf } from './job-state.ts';

it.each([
  ['works', {}, 'True', undefined],
  ['has just ended', { ready: false, state: { terminated: { exitCode: 0 } } }, 'True', undefined],
  ['has a stale heartbeat', { ready: false }, 'True', 'Silent'],
  ['is on a dead node', {}, 'Unknown', 'NotRunning'],
  ['cannot start', { ready: false, state: { waiting: {} } }, 'True', 'NotRunning'],
])('judges a Job by the retry whose pod %s', async (_, container, nodeIsReady, kind) => {
  const failed = { metadata: {}, status: { phase: 'Failed' } };
  // A helper pod has a readiness gate that never opens.
  const conditions = [
    { type: 'Ready', status: 'False' },
    { type: 'ContainersReady', status: 'True' },
  ];
  const containerStatuses = [{ name: 'perdure', state: { running: {} }, ready: true, ...container }];
  const retry = { metadata: { name: 'p' }, spec: { nodeName: 'n' }, status: { conditions, containerStatuses } };
  const objects = {
    jobs: { metadata: {} },
    nodes: { status: { conditions: [{ type: 'Ready', status: nodeIsReady }] } },
  };
  const client = {
    get: async ({ resource }) => objects[resource],
    list: async () => ({ items: [failed, retry, failed] }),
  };
  expect((await jobStateOf(client, 'shop', 'job')).holdUp?.kind).toBe(kind);
});

it.each([
  ['{"path":"p","harm":"a gap"}', { is: 'succeeded', report: { path: 'p', harm: 'a gap' } }],
  ['{"path":"p"}', { is: 'succeeded', report: { harm: expect.any(String) } }],
  ['sh: syntax error', { is: 'failed' }],
])('keeps the result of a run that exits with 2 and reports %s', async (message, state) => {
  const containerStatuses = [{ name: 'perdure', state: { terminated: { exitCode: 2, message } } }];
  const conditions = [{ type: 'Failed', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }];
  const client = {
    get: async () => ({ metadata: {}, status: { conditions } }),
    list: async () => ({ items: [{ metadata: {}, status: { containerStatuses } }] }),
  };
  expect(await jobStateOf(client, 'shop', 'job')).toMatchObject(state);
});
