import { expect, it, vi } from 'vitest';
import { PROFILES, profileFor } from '../../members/index.ts';
import { surveyOf } from '../../workload/survey.ts';
import { canCopyFilesInstead } from './safety-copy.ts';

vi.mock('../../workload/survey.ts');
vi.mock('../../workload/pods/claims.ts');
vi.mock('../../workload/workload.ts', async (original) => ({
  ...(await original()),
  runningPods: ({ spec }) =>
    ['db-0', 'db-1'].slice(0, spec.replicas).map((name) => ({ metadata: { name }, spec: spec.template.spec })),
}));

const onClaim = async () => ({ data: [{ volume: 'data' }] });

it.each([
  ['all data is on claims', 'apache/kafka:4.1.2', onClaim, true],
  ['a member has data in its container', 'apache/kafka:4.1.2', async () => ({ data: [{}] }), false],
  ['a member names no data', 'apache/kafka:4.1.2', async () => ({ data: [] }), false],
  ['a member does not respond', 'apache/kafka:4.1.2', () => Promise.reject(new Error('timeout')), false],
  ['file copies of the database are never valid', 'elasticsearch:8.19.4', onClaim, false],
])('decides whether files can replace a refused backup if %s', async (_, image, secondSurvey, expected) => {
  const containers = [{ name: 'db', image, volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const set = {
    metadata: { name: 'db' },
    spec: { template: { spec: { containers } }, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
  };
  surveyOf.mockImplementation(({ name }) => (name === 'db-0' ? onClaim() : secondSurvey()));
  expect(await canCopyFilesInstead({}, { set, profile: profileFor(set, PROFILES) })).toBe(expected);
  const stopped = { ...set, spec: { ...set.spec, replicas: 0 } };
  expect(await canCopyFilesInstead({}, { set: stopped, profile: profileFor(set, PROFILES) })).toBe(false);
});
