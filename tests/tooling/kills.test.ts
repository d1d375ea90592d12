import { expect, it } from 'vitest';
import { killedIn } from '../rig/kills.ts';

const pod = (name: string, kind: string, reason: string) => ({
  metadata: { namespace: 'shop', name, ownerReferences: [{ kind }] },
  status: { containerStatuses: [{ name: 'db', state: { running: {} }, lastState: { terminated: { reason } } }] },
});

it('finds the members that were killed for their memory, and have started again', () => {
  const pods = [pod('a', 'StatefulSet', 'OOMKilled'), pod('b', 'StatefulSet', 'Error'), pod('c', 'Job', 'OOMKilled')];
  expect(killedIn(pods)).toEqual(['shop/a/db']);
});
