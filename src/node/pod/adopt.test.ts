import { expect, it } from 'vitest';
import { adoptContainers, reinitialize } from './adopt.ts';
import { newRecord } from './container-record.ts';
import { planPod } from './plan.ts';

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

it('does not try again a container that may not restart and could not be started', () => {
  const record = { name: 'main', attempt: -1, begun: false };
  const terminated = { exitCode: 128, reason: 'StartError', message: 'no such file' };
  const times = { startedAt: '1970-01-01T00:00:00Z', finishedAt: '2026-01-01T00:00:00Z' };
  const status = { containerStatuses: [{ name: 'main', state: { terminated: { ...terminated, ...times } } }] };
  adoptContainers(
    { runtime: {}, volumes: {} },
    { pod: { spec: { restartPolicy: 'Never' }, status }, records: [record] },
    [],
  );
  expect(record.state).toMatchObject({ phase: 'exited', ...terminated });
});

it.for([
  ['Always', 137, 'setup'],
  ['OnFailure', 137, 'setup'],
  ['OnFailure', 0, undefined],
  ['Never', 137, undefined],
] as const)('after a reboot with restartPolicy %s and exit code %i, first starts %s', ([
  restartPolicy,
  code,
  first,
]) => {
  const exited = (name: string, role, exitCode: number) => ({
    ...newRecord({ name }, role, 0),
    begun: true,
    state: { phase: 'exited', exitCode, finishedAt: 0 },
  });
  const init = [exited('setup', 'init', 0)];
  const apps = [exited('main', 'app', code)];
  reinitialize({ pod: { metadata: {}, spec: { restartPolicy } }, init, apps, records: [...init, ...apps] });
  expect(planPod({ init, apps, ephemeral: [], restartPolicy, now: 1 }).start?.name).toBe(first);
});
