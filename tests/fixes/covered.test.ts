import { expect, it } from 'vitest';
import { CAUSES } from '../../src/operations/why/causes/index.ts';
import { NODES } from './nodes.ts';
import { BUDGETS, CLAIMS, PODS } from './pods.ts';
import { SETS } from './sets.ts';

/** Causes without a way out of their own: what lies deeper has it, or time. */
const PASSED_ON = [
  'blocked-at-ordinal',
  'unready-pods',
  'unschedulable-volume',
  'claim-waits-for-consumer',
  'claim-reused',
  'drain-blocked',
  'service-unready',
  'min-ready',
  'may-not-stop',
  'several-leaders',
  'node-returned',
];
/** Their ways only look, and simulated nodes do not bring them about. */
const ONLY_LOOKS = [
  'budget-unsynced',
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
/** What simulated nodes and volumes do not do. */
const NOT_SIMULATED = {
  'held-by-policy': 'what members say of their data; tests/data takes it',
  'no-operator': 'Perdure always runs its own policy controller; tests/cluster/why.test.ts covers it',
  'claim-blocks-creation': 'lasts for a moment only',
  'claim-provisioning': 'its way out starts Perdure anew',
  'claim-resize': 'volumes grow to any size',
  'pod-terminating': 'a node that is ready always ends its pods',
};

it('every cause has its ways out taken by a test, or a reason why not', () => {
  const taken = [...SETS, ...PODS, ...BUDGETS, ...CLAIMS, ...NODES].map(({ cause }) => cause);
  const excused = [...PASSED_ON, ...ONLY_LOOKS, ...Object.keys(NOT_SIMULATED)];
  expect(excused.filter((id) => taken.includes(id))).toEqual([]);
  expect(CAUSES.map(({ id }) => id).filter((id) => !taken.includes(id) && !excused.includes(id))).toEqual([]);
});
