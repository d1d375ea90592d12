import { expect, it } from 'vitest';
import { isLogOpen, planProtection } from './plan.ts';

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

it("keeps an earlier release's schedule, and adds the log unless it was declined", () => {
  const options = { namespace: 'shop', name: 'db', kind: 'Deployment', store: 'pvc:backups' };
  const facts = {
    set: { kind: 'Deployment', metadata: { name: 'db' }, spec: { template: {} } },
    profile: { backup: { log: {} } },
    data: { members: [{ name: 'db-abc-def' }] },
    policies: [],
    budgets: [],
    schedules: [],
    namedClaims: [],
  };
  const { wanted, policy } = planProtection(options, facts);
  const { spec } = wanted.at(-1);
  expect([policy, spec.target]).toEqual([null, { deployment: 'db' }]);
  const metadata = { name: 'db', labels: { 'app.kubernetes.io/created-by': 'perdure-protect' } };
  const later = { ...facts, schedules: [{ metadata, spec }] };
  expect([isLogOpen(options, facts), isLogOpen({ ...options, log: false }, facts), isLogOpen(options, later)]).toEqual([
    true,
    false,
    true,
  ]);
  const declined = planProtection({ ...options, log: false }, facts).wanted.at(-1);
  const annotated = { ...declined, metadata: { ...declined.metadata, ...metadata } };
  expect(isLogOpen(options, { ...facts, schedules: [annotated] })).toBe(false);
  expect(planProtection(options, later).wanted.at(-1).spec).toEqual(spec);
  expect(planProtection({ ...options, logSchedule: '* * * * *' }, later).addsLog).toBe('* * * * *');
});
