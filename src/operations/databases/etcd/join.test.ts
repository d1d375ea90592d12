import { expect, it, vi } from 'vitest';
import { scaleUpBy } from './join.ts';

const container = {
  args: ['--name=db-1', '--initial-advertise-peer-urls=http://db-1.db:2380'],
  envFrom: [{ configMapRef: { name: 'db-join' } }],
};
const members = ['db-0', 'db-1'].map((name) => ({ name, container, pod: { metadata: { name }, status: {} } }));

it.each([
  ['has not started', '', undefined, 'EtcdNotStarted'],
  [
    'is behind',
    'db-1',
    'etcdserver: can only promote a learner member which is in sync with leader',
    'NewMemberCatchingUp',
  ],
  ['has caught up', 'db-1', undefined, 'GivingVote'],
])('asks the leader about a learner that refuses logins, and %s', async (_, name, refusal, reason) => {
  const promote = vi.fn(async () => (refusal ? Promise.reject(new Error(refusal)) : undefined));
  const { join } = scaleUpBy({
    promote,
    progress: async (_session, peer) =>
      peer.name === 'db-0'
        ? { id: '1', leads: true, received: 9 }
        : Promise.reject(new Error('rpc not supported for learner')),
    list: async () => [
      { id: '1', name: 'db-0', peerUrls: ['http://db-0.db:2380'], isLearner: false },
      { id: '2', name, peerUrls: ['http://db-1.db:2380'], isLearner: true },
    ],
  });
  const step = await join({ members, maxLag: 0 }, { member: 'db-1', state: 'adding' });
  expect([step.why.reason, promote.mock.calls.length]).toEqual([reason, name === '' ? 0 : 1]);
});
