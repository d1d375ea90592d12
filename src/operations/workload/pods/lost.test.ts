import { expect, it } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { checkHelpers, HelperLost } from './lost.ts';
import { checkNotCrashing } from './wait.ts';

const finding = (pod) => contextOf({ client: { get: async () => pod(), logs: async () => 'FATAL: no such setting' } });

it('blames a helper only if it was seen to be lost', async () => {
  const error = new Error('exit code 137');
  const thrown = (pod) => checkHelpers(finding(pod), { namespace: 'shop', pod: 'mover' })(error).catch((each) => each);
  const conditions = [{ type: 'DisruptionTarget', status: 'True' }];
  expect(await thrown(() => ({ metadata: {}, status: { conditions } }))).toBeInstanceOf(HelperLost);
  expect(await thrown(() => ({ metadata: { deletionTimestamp: 'now' } }))).toBeInstanceOf(HelperLost);
  expect(await thrown(() => ({ metadata: {}, spec: { containers: [{}] }, status: {} }))).toBe(error);
  expect(await thrown(() => Promise.reject(new Error('connection reset')))).toBe(error);
});

it.each([
  ['is not Ready', 'Unknown', async () => ''],
  ['does not answer', 'True', () => Promise.reject(new Error('error dialing backend'))],
])('names the node of a helper that %s', async (_, status, logs) => {
  const objects = {
    pods: { metadata: {}, spec: { nodeName: 'n2', containers: [{}] }, status: {} },
    nodes: { status: { conditions: [{ type: 'Ready', status }] } },
  };
  const context = contextOf({ client: { get: async ({ resource }) => objects[resource], logs } });
  await expect(checkHelpers(context, { pod: 'mover' })(new Error('exit code 137'))).rejects.toThrow('on node n2');
});

it('quotes the log of a pod that is Ready between its crashes', async () => {
  const pod = (restartCount) => () => ({
    spec: {},
    status: { containerStatuses: [{ name: 'db', ready: true, restartCount }] },
  });
  const place = { namespace: 'shop', pod: 'db-0', container: 'db' };
  await checkNotCrashing(finding(pod(0)), place);
  await expect(checkNotCrashing(finding(pod(2)), place)).rejects.toThrow('FATAL: no such setting');
});
