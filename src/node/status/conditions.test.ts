import { expect, it } from 'vitest';
import { podConditions } from './conditions.ts';

it.each([
  ['Running', 'True'],
  ['Succeeded', 'False'],
  ['Failed', 'False'],
] as const)('a %s pod whose sandbox still exists has PodReadyToStartContainers=%s', (phase, status) => {
  const pod = { init: [], apps: [], readinessGates: [], previous: [], generation: 1, now: 0 };
  const conditions = podConditions({ ...pod, phase, sandboxReady: true, resize: null, restartingAll: null });
  expect(conditions.find(({ type }) => type === 'PodReadyToStartContainers')).toMatchObject({ status });
});
