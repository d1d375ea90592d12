import { expect, it } from 'vitest';
import { planProtection } from './plan.ts';

it('gates the StatefulSet of another operator only on request', () => {
  const ownerReferences = [{ kind: 'Cluster', name: 'db', controller: true }];
  const facts = {
    set: { metadata: { name: 'db', ownerReferences }, spec: { replicas: 3, template: {} } },
    ...{ profile: { name: 'postgresql' }, data: { members: [{ name: 'db-0' }] } },
    ...{ policies: [], budgets: [], schedules: [] },
  };
  const plan = (gateOwned) => {
    const { wanted, unprotected } = planProtection({ namespace: 'shop', name: 'db', gateOwned }, facts);
    return [...wanted.map(({ kind }) => kind), ...unprotected.map(({ reason }) => reason)];
  };
  expect(plan(false)).toEqual(['OwnedByOperator', 'NoBackups']);
  expect(plan(true)).toEqual(['DataPolicy', 'PodDisruptionBudget', 'NoBackups']);
});
