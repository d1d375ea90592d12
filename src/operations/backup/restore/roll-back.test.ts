import { expect, it } from 'vitest';
import { NETWORK_POLICIES, PODS } from '../../../client/resources.ts';
import { ManualClock } from '../../../client/testing/manual-clock.ts';
import { MemoryClient } from '../../../client/testing/memory-client.ts';
import { contextOf } from '../../base/context.ts';
import { RESTORE_ANNOTATION } from '../../base/set-identity.ts';
import { ISOLATION } from './isolation.ts';
import { rollBack } from './roll-back.ts';

const namespace = 'test';
const [policies, pods] = [NETWORK_POLICIES, PODS].map((kind) => ({ ...kind, namespace }));

it.for([true, false])("deletes a test's NetworkPolicy only after its pods (they stop: %s)", async (stops) => {
  const clock = new ManualClock();
  const client = new MemoryClient(clock);
  const labels = { app: 'web' };
  await client.create(policies, { metadata: { name: ISOLATION, annotations: { [RESTORE_ANNOTATION]: 'token' } } });
  await client.create(pods, { metadata: { name: 'web-5d4f7-x2k9q', labels } });
  const set = { metadata: { name: 'web' }, spec: { selector: { matchLabels: labels } } };
  const done = rollBack(
    contextOf({ client, clock }),
    { namespace, set, objects: [] },
    { token: 'token', created: [{ target: policies, name: ISOLATION }] },
  );
  await clock.advance(30_000);
  expect((await client.list(policies)).items).toHaveLength(1);
  if (stops) await client.delete(pods, 'web-5d4f7-x2k9q');
  await clock.advance(180_000);
  await done;
  expect((await client.list(policies)).items).toHaveLength(stops ? 0 : 1);
});
