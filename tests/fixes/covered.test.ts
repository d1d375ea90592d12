import { expect, it } from 'vitest';
import { CAUSES, SUBJECT_CAUSES } from '../../src/operations/why/causes/index.ts';
import { NODES } from './nodes.ts';
import { BUDGETS, CLAIMS, PODS } from './pods.ts';
import { SETS } from './sets.ts';
import { WORKLOADS } from './workloads.ts';

/** Causes without a fix: a deeper finding has it, or they resolve on their own. */
const PASSED_ON = [
  'blocked-at-ordinal',
  'unready-pods',
  'unschedulable-volume',
  'claim-waits-for-consumer',
  'claim-reused',
  'drain-blocked',
  'drain-held',
  'operator-together',
  'service-unready',
  'min-ready',
  'running-job',
  'may-not-stop',
  'config-changed',
  'service-broken',
  'node-returned',
  'volume-full',
  'workload-pods',
  'cron-job-latest-job',
  'claims-unhealthy',
  'budget-broken',
];
/** Causes whose fixes are read-only, and that simulated nodes do not produce. */
const ONLY_READ_ONLY_FIXES = [
  'data-left-behind',
  'database-held',
  'frozen-image',
  'autoscaled',
  'cron-job-skips-runs',
  'pods-removed',
  'recreated-repeatedly',
  'state-differs',
  'namespace-terminating',
  'claim-pending',
  'container-not-created',
  'evicted-repeatedly',
  'missing-pod',
  'node-fenced',
  'node-pressure',
  'post-start-hook',
  'sandbox-fails',
  'unschedulable',
  'volume-mount',
];
/** Causes that cannot be set up here, with the reason. */
const NOT_SIMULATED = {
  'held-by-policy': 'needs members that report their data; tests/data covers it',
  'unfinished-operation': 'needs a killed command; tests/sequences follows its advice',
  'no-operator': 'Perdure always runs its own policy controller; tests/cluster/why.test.ts covers it',
  'cannot-fail-over':
    'needs members that replicate; tests/databases/postgresql-failover.test.ts has the steps of its fix',
  'claim-blocks-creation': 'lasts for a moment only',
  'claim-provisioning': 'its fix restarts Perdure',
  'claim-full': 'simulated volumes do not fill up',
  'log-retained': 'simulated volumes do not fill up',
  'service-link': 'simulated containers do not read variables',
  'network-policy': 'simulated nodes do not enforce NetworkPolicies',
  'host-path-disabled': 'its fix restarts Perdure',
  'service-no-address': 'its fix restarts Perdure',
  'claim-resize': 'volumes grow to any size',
  'pod-terminating': 'a ready node always stops its pods',
};

it('a test applies the fixes of every cause, or there is a reason why not', () => {
  const taken = [...SETS, ...PODS, ...BUDGETS, ...CLAIMS, ...NODES, ...WORKLOADS].map(({ cause }) => cause);
  const excused = [...PASSED_ON, ...ONLY_READ_ONLY_FIXES, ...Object.keys(NOT_SIMULATED)];
  expect(excused.filter((id) => taken.includes(id))).toEqual([]);
  expect(
    [...CAUSES, ...SUBJECT_CAUSES].map(({ id }) => id).filter((id) => !taken.includes(id) && !excused.includes(id)),
  ).toEqual([]);
});
