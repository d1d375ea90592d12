import { expect, it } from 'vitest';
import { set } from '../base/testing/objects.ts';
import { PROFILES } from '../databases/index.ts';
import { containerFor } from './select.ts';

const redis = PROFILES.find(({ name }) => name === 'redis');
const image = 'redis:7.4';
const PORTS = { ports: [{ containerPort: 6379 }] };
const CLAIM = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };

it.each([
  ['has a port, and the other has the claim', PORTS, { name: 'audit', ...CLAIM }],
  ['has a probe, and the other has the claim', { readinessProbe: {} }, { name: 'audit', ...CLAIM }],
  ['has a port, and both have the claim', { ...PORTS, ...CLAIM }, { name: 'audit', ...CLAIM }],
  ['has the claim, and a Sentinel has a port', CLAIM, { name: 'sentinel', ...PORTS }],
  ['has the claim, and a Sentinel of another name has a port', CLAIM, { name: 'b', args: ['--sentinel'], ...PORTS }],
  ['has the claim, and another image has a port', CLAIM, { name: 'app', image: 'app:1', ...PORTS }],
])('takes the container for the server that %s', (_, server, other) => {
  const containers = [
    { image, ...other },
    { name: 'db', image, ...server },
  ];
  expect(containerFor(set({ spec: { template: { spec: { containers } } } }), redis)?.name).toBe('db');
});
