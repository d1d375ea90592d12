import { expect, it } from 'vitest';
import { contextOf } from '../base/context.ts';
import { withLaterHealth } from './gates.ts';

it.each([
  ['HealthUnknown', 'True', []],
  ['HealthUnknown', 'False', ['DatabaseUnhealthy']],
  ['HealthUnknown', 'Unknown', ['HealthUnknown']],
  ['DatabaseUnhealthy', 'True', ['DatabaseUnhealthy']],
])('after %s, a Healthy condition that is %s by the end of the backup gives %j', async (reason, status, expected) => {
  const client = { get: async () => ({ status: { conditions: [{ type: 'Healthy', status }] } }) };
  const earlier = [{ reason }, { reason: 'DrainsUngated' }];
  const gaps = await withLaterHealth(contextOf({ client }), { timeoutMs: 0 }, 'db', earlier);
  expect(gaps.map((each) => each.reason)).toEqual([...expected, 'DrainsUngated']);
});
