import { expect, it } from 'vitest';
import { CRASH_RESTART, killedIn, restartedIn } from '../rig/kills.ts';

const pod = (name: string, kind: string, reason: string) => ({
  metadata: { namespace: 'shop', name, ownerReferences: [{ kind }] },
  status: { containerStatuses: [{ name: 'db', state: { running: {} }, lastState: { terminated: { reason } } }] },
});

it('finds the members that were killed for their memory, and have started again', () => {
  const pods = [pod('a', 'StatefulSet', 'OOMKilled'), pod('b', 'StatefulSet', 'Error'), pod('c', 'Job', 'OOMKilled')];
  expect(killedIn(pods)).toEqual(['shop/a/db']);
});

it('finds the members that have restarted for any reason', () => {
  const [a, b] = ['a', 'b'].map((name) => pod(name, 'StatefulSet', 'Error'));
  Object.assign(b.status.containerStatuses[0], { restartCount: 1 });
  expect(restartedIn([a, b])).toEqual(['shop/b/db']);
});

it("tells PostgreSQL's crash restart from the kill of its whole container", () => {
  const killed = 'LOG:  server process (PID 7) was terminated by signal 9: Killed\n';
  expect(CRASH_RESTART.test(killed)).toBe(false);
  expect(CRASH_RESTART.test(`${killed}LOG:  all server processes terminated; reinitializing\n`)).toBe(true);
});
