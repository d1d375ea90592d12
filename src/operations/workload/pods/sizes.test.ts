import { expect, it } from 'vitest';
import { quantityValue } from '../../../base/quantity.ts';
import { bySize } from './sizes.ts';

const sizesOf = (resources) =>
  bySize({ metadata: {}, spec: { containers: [{ resources }] } }).map(({ spec }) => spec.containers[0].resources);
const LARGE = { requests: { memory: '2Gi' }, limits: { cpu: '2', memory: '2Gi' } };

it('tries the memory that a temporary server needs before any less', () => {
  const limitsOf = (resources) => [...new Set(sizesOf(resources).map((each) => each?.limits?.memory))];
  expect(limitsOf(LARGE)).toEqual(['2Gi', '1Gi', '512Mi', '384Mi', '256Mi', '192Mi', '128Mi']);
  expect(limitsOf(undefined)).toEqual([undefined, '384Mi', '192Mi', '128Mi']);
});

it('keeps that memory if only CPU is scarce', () => {
  expect(sizesOf(LARGE).find(({ limits }) => limits.cpu === '100m').limits.memory).toBe('384Mi');
});

it.each([LARGE, { requests: { memory: '2Gi' } }])('never requests more than the limit: %j', (resources) => {
  for (const { requests, limits } of sizesOf(resources).filter(({ limits }) => limits?.memory))
    expect(quantityValue(requests.memory)).toBeLessThanOrEqual(quantityValue(limits.memory));
});
