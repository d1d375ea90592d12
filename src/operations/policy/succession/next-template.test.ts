import { expect, it } from 'vitest';
import { container, over, set } from '../../base/testing/objects.ts';
import { whyWithoutData } from './next-template.ts';

const LOCATION = {
  claim: 'data-web-0',
  directory: '/data',
  path: '.',
  configured: ['/data'],
  fileOptions: [],
  image: 'redis:7.4',
  version: '7.4.1',
};
const MEMORY = { memory: { used: 6e6, limit: 0 } };

it.each([
  ['redis:7.4', '--appendonly yes', { appends: false }, /other files/],
  ['redis:7.4', '--appendonly yes', { appends: true }, /^starts$/],
  ['redis:7.4', '--maxmemory 3mb', MEMORY, /evict/],
  ['redis:7.4', '--maxmemory 9mb', MEMORY, /^starts$/],
  ['redis:6.2', '', {}, /cannot read/],
  ['redis:8.0', '', {}, /^starts$/],
])('judges %s with "%s" by a stopped Redis that reported %j', (image, line, reported, expected) => {
  const server = container({ image, args: line.split(' ') });
  const next = over(set(), { spec: { template: { spec: { containers: [server] } } } });
  expect(whyWithoutData(next, server, { ...LOCATION, reported }, 'redis') ?? 'starts').toMatch(expected);
});
