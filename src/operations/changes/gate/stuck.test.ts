import { expect, it } from 'vitest';
import { ago, NOW } from '../../base/testing/objects.ts';
import { whyStuck } from './stuck.ts';

const waiting = (reason, restartCount = 0) => ({
  initContainerStatuses: [{ name: 'init', restartCount, state: { waiting: { reason } } }],
});
const NO_NODE = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] };

it.each([
  ['a slow start', waiting('PodInitializing'), 600, null],
  ['a missing image', waiting('ImagePullBackOff'), 10, 'db-0 is in ImagePullBackOff'],
  ['a first crash', waiting('CrashLoopBackOff', 1), 10, null],
  ['a crash loop', waiting('CrashLoopBackOff', 2), 60, 'db-0 is in CrashLoopBackOff'],
  ['a short wait for a node', NO_NODE, 60, null],
  ['a long wait for a node', NO_NODE, 600, 'db-0 cannot be scheduled'],
])('judges %s', (_, status, age, expected) => {
  const spec = { initContainers: [{ name: 'init' }], containers: [{ name: 'db' }] };
  const pod = { metadata: { creationTimestamp: ago(age) }, spec, status };
  expect(whyStuck({ name: 'db-0', pod }, NOW)).toBe(expected);
});
