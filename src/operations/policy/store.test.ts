import { expect, it } from 'vitest';
import { StatusError } from '../../schema/status.ts';
import { storeDecision } from './store.ts';

const action = { name: 'beforeStop', member: 'db-1', wantedAt: 'earlier' };
const renewed = { ...action, wantedAt: 'later' };

/** What is stored if another client has written `meanwhile` since the controller read the policy. */
async function stored(meanwhile, decided) {
  let latest = { metadata: { resourceVersion: '2' }, status: meanwhile };
  const client = {
    get: async () => latest,
    async update(_, policy) {
      if (policy.metadata.resourceVersion !== '2') throw new StatusError(409, 'Conflict', 'conflict');
      latest = policy;
      return policy;
    },
  };
  await storeDecision(client, { metadata: { resourceVersion: '1' }, status: { action } }, decided, false);
  return latest.status;
}

it('keeps a renewal that arrived during a slow query', async () => {
  expect(await stored({ action: renewed }, { action, phase: 'Waiting' })).toEqual({
    action: renewed,
    phase: 'Waiting',
  });
});

it('overwrites no permit, and ends no preparation that was renewed', async () => {
  await expect(stored({ action: renewed, permit: { member: 'db-1' } }, { action, phase: 'Waiting' })).rejects.toThrow(
    'conflict',
  );
  await expect(stored({ action: renewed }, { action: { name: 'afterStart' } })).rejects.toThrow('conflict');
});
