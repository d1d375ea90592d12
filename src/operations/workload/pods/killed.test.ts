import { expect, it } from 'vitest';
import { explainKill } from './killed.ts';

const outOfMemory = { containerStatuses: [{ name: 'db', lastState: { terminated: { reason: 'OOMKilled' } } }] };
const probed = (uid) => ({ involvedObject: { uid }, reason: 'Killing', message: 'Container db failed liveness probe' });

it.each([
  ['exit code 137', {}, [probed('new')], /pod\/db-0: Container db failed liveness probe$/],
  ['exit code 137', outOfMemory, [], /pod\/db-0: Container db ran out of memory$/],
  ['exit code 143', {}, [probed('former')], /killed. Check/],
  ['exit code 1', outOfMemory, [], /^exit code 1$/],
])('explains %s (case %#)', async (message, status, events, expected) => {
  const objects = { events, pods: [{ metadata: { name: 'db-0', uid: 'new' }, status }] };
  const error = new Error(message);
  await explainKill(
    { client: { list: async ({ resource }) => ({ items: objects[resource] }) } },
    'shop',
    (pod) => pod === 'db-0',
    error,
  );
  expect(error.message).toMatch(expected);
});
