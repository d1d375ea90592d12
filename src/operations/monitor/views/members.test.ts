import { expect, it } from 'vitest';
import { ago, healthy, NOW } from '../../base/testing/objects.ts';
import { World } from '../../base/world.ts';
import { failoverOf } from './members.ts';

const shown = (enabled, status) =>
  failoverOf({ policy: { metadata: {}, spec: { failover: { enabled } }, status }, world: new World(healthy(), NOW) });

const reported = (status, secondsAgo) => ({
  conditions: [{ type: 'CanFailOver', status, reason: 'Any', message: 'because' }],
  failover: { observedAt: ago(secondsAgo) },
});

it('shows that a database can fail over only until the condition expires', () => {
  expect(shown(true, reported('True', 60))).toEqual({ isPossible: true, why: 'because' });
  expect(shown(true, reported('True', 200))).toEqual({ why: expect.stringContaining('no operator has checked') });
  expect(shown(true, reported('False', 200))).toEqual({ isPossible: false, why: 'because' });
  expect(shown(true, undefined)).toEqual({ why: 'no operator has checked it' });
});

it('shows nothing once failover is off', () => {
  expect(shown(false, reported('True', 60))).toBeUndefined();
});
