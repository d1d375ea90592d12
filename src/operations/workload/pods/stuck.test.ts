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

const MOUNTED = 'rpc error: code = Internal desc = verifyMount: device already mounted';

it.each([
  ['FailedMount', MOUNTED, 5, 'Scheduled', 'blocked'],
  ['FailedMount', MOUNTED, 1, 'Scheduled', 'starting'],
  ['FailedMount', MOUNTED, 5, 'Pulling', 'starting'],
  ['FailedMount', 'rpc error: code = Aborted desc = formatting', 5, 'Scheduled', 'starting'],
  ['FailedAttachVolume', 'rpc error: code = NotFound', 5, 'Scheduled', 'blocked'],
  ['FailedAttachVolume', 'rpc error: code = NotFound', 5, 'SuccessfulAttachVolume', 'starting'],
  ['FailedAttachVolume', 'Multi-Attach error for volume', 5, 'Scheduled', 'starting'],
])('a pod with %s "%s" %d times, and %s, is %s', (reason, message, count, other, state) => {
  expect(stateOf({ spec: { nodeName: 'a' }, status: {} }, [{ reason, message, count }, { reason: other }]).state).toBe(
    state,
  );
});
