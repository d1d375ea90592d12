import { expect, it } from 'vitest';
import { stateOf } from './stuck.ts';

it.each([
  ['clone', 'rpc error: code = Aborted desc = clone from snapshot is already in progress', 'starting'],
  ['clone', 'snapshot is not ready', 'starting'],
  ['clone', 'rpc error: code = ResourceExhausted desc = no space', 'blocked'],
  ['claim', 'rpc error: code = DeadlineExceeded desc = context deadline exceeded', 'starting'],
  ['claim', 'storageclass.storage.k8s.io "fast" not found', 'blocked'],
])('a pod whose %s reports "%s" is %s', (about, message, state) => {
  expect(stateOf({ spec: {}, status: {} }, [{ reason: 'ProvisioningFailed', about, message }]).state).toBe(state);
});
