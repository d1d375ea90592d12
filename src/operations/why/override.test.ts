import { expect, it } from 'vitest';
import { NOW, pod, set, world } from '../base/testing/objects.ts';
import { World } from '../base/world.ts';
import { heldByPolicy } from './causes/held-by-policy.ts';

function finding(status, annotations = {}) {
  const database = set({ spec: { replicas: 1 } });
  const policies = [{ metadata: { namespace: 'shop', name: 'web', annotations }, status }];
  return heldByPolicy.applies(
    database,
    new World({ ...world({ statefulSets: [database], pods: [pod(0), pod(1)] }), policies }, NOW),
  );
}

it('warns of an override that is waiting to be used', () => {
  expect(finding({ phase: 'Settled' })).toBeNull();
  expect(finding({ phase: 'Settled' }, { 'perdure.dev/let-go': 'web-1' }).says.reason).toBe('OverridePending');
});

it('offers to take a held scale-down back before the override that deletes data', () => {
  const { ways } = finding({ phase: 'Held', subject: 'web-1', override: 'x', params: { overrideDeletesData: true } });
  expect(ways).toMatchObject([
    { commands: ['kubectl -n shop scale sts web --replicas=2'] },
    { data: { kind: 'loses' } },
  ]);
});
