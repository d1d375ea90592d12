import { expect, it } from 'vitest';
import { ownPolicies } from './own-policies.ts';

const podSelector = { matchLabels: { app: 'db' } };
const [dns, peers, neighbours] = [
  { ports: [{ port: 53 }] },
  { to: [{ podSelector }] },
  { from: [{ podSelector: {} }] },
];
const wide = { spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ingress: [neighbours], egress: [dns] } };
const own = (spec) => ({ spec: { podSelector, ...spec } });

const set = { metadata: { name: 'db' }, spec: { selector: podSelector } };

it('saves a policy of the whole namespace as one of the workload', () => {
  expect(ownPolicies([wide], set)).toMatchObject([
    own({ policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector }] }, neighbours] }),
    own({ policyTypes: ['Egress'], egress: [peers, dns] }),
  ]);
});

it('keeps what the namespace allows, in each direction that a saved policy limits', () => {
  const policyTypes = ['Ingress', 'Egress'];
  const saved = ownPolicies([wide, own({ policyTypes, egress: [peers] })], set);
  expect(saved).toEqual([own({ policyTypes, ingress: [neighbours], egress: [peers, dns] })]);
  expect(ownPolicies([wide, ...saved], set)).toEqual(saved);
});

it('allows nothing that the source denied', () => {
  const closed = own({ policyTypes: ['Egress'] });
  expect(ownPolicies([closed, { spec: { ...wide.spec, policyTypes: ['Ingress'] } }], set)[0]).toEqual(closed);
});
