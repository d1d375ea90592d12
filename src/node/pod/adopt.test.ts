import { expect, it } from 'vitest';
import { adoptContainers } from './adopt.ts';

// A runtime knows a start that is still under way by its attempt: with another number it would run a second copy.
it.each([
  [{ restartCount: 0 }, -1],
  [{ restartCount: 0, lastState: { terminated: { exitCode: 255 } } }, 0],
  [{ restartCount: 3 }, 3],
])('counts on from the status %j where the runtime has the pod, but not yet its container', (told, attempt) => {
  const record = { name: 'main', attempt: -1, begun: false };
  const pod = { spec: {}, status: { containerStatuses: [{ name: 'main', state: { waiting: {} }, ...told }] } };
  adoptContainers({ runtime: {}, volumes: {} }, { pod, records: [record] }, []);
  expect(record.attempt).toBe(attempt);
});
