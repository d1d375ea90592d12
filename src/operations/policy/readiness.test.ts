import { expect, it } from 'vitest';
import { over } from '../base/testing/objects.ts';
import { decide } from './decide.ts';
import { policyReadiness } from './readiness.ts';
import { snapshotOf } from './testing/scene.ts';

const NOW = Date.parse('2026-01-01T01:00:00Z');
const healthy = (status: string, minutesAgo = 0) => [
  {
    type: 'Healthy',
    status,
    reason: 'R',
    message: '',
    lastTransitionTime: new Date(NOW - minutesAgo * 60_000).toISOString(),
  },
];

it.each([
  ['ready', { phase: 'Settled', conditions: healthy('True') }],
  ['unknown', { phase: 'Settled' }],
  ['unknown', { phase: 'Settled', conditions: healthy('Unknown', 60) }],
  ['reconciling', { phase: 'Settled', conditions: healthy('False', 4) }],
  ['stalled', { phase: 'Settled', conditions: healthy('False', 5) }],
  ['reconciling', { phase: 'Held', conditions: healthy('True') }],
  ['reconciling', { phase: 'Held', health: { state: 'degraded' }, conditions: healthy('False', 60) }],
  ['stalled', { phase: 'Held', health: { state: 'failing' }, conditions: healthy('False', 60) }],
  ['stalled', { phase: 'Held', reason: 'ProfileNotFound' }],
  ['reconciling', { phase: 'Settled', conditions: [{ type: 'Guarded', status: 'False', reason: 'WebhookPending' }] }],
  ['suspended', { phase: 'Paused', conditions: healthy('True') }],
])('is %s with %j', (state, status) => {
  expect(policyReadiness(status, NOW).state).toBe(state);
});

it.each([
  ['degraded', ['ProcessKilled'], 'ready'],
  ['degraded', ['ProcessKilled', 'MemberStateUnknown'], 'reconciling'],
  ['failing', ['ConnectionsExhausted', 'MemberStateUnknown'], 'reconciling'],
  ['degraded', ['ProcessKilled', 'ReplicationDown'], 'stalled'],
])('a database that has long been %s with %s is %s', (state, reasons, expected) => {
  const health = { state, problems: reasons.map((reason) => ({ severity: 'warning', reason })) };
  const conditions = [{ type: 'Healthy', status: 'False', lastTransitionTime: '1970-01-01T00:00:00Z' }];
  expect(policyReadiness({ phase: 'Settled', health, conditions }, 3_600_000).state).toBe(expected);
});

it.each([
  ['stalled', 'the user', {}],
  ['reconciling', 'perdure recreate', { 'perdure.dev/recreating': 'true' }],
  ['reconciling', 'perdure upgrade', { 'perdure.dev/upgrade': JSON.stringify({ to: { image: 'postgres:15.9' } }) }],
])('is %s if %s has set the OnDelete strategy', (state, _, annotations) => {
  const set = { metadata: { annotations }, spec: { updateStrategy: { type: 'OnDelete' } } };
  const { phase, why } = decide(over(snapshotOf({}, 'update'), { facts: { onDelete: true, set } }));
  expect(policyReadiness({ phase, reason: why.reason }, NOW).state).toBe(state);
});
