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

it('saves no policy of the whole namespace', () => {
  expect(ownPolicies([wide])).toEqual([]);
});

it('keeps what the namespace allows, in each direction that a saved policy limits', () => {
  const policyTypes = ['Egress'];
  const saved = ownPolicies([wide, own({ policyTypes, egress: [peers] })]);
  expect(saved).toEqual([own({ policyTypes, egress: [peers, dns] })]);
  expect(ownPolicies([wide, ...saved])).toEqual(saved);
  expect(ownPolicies([wide, own({ policyTypes: ['Ingress'] })])).toEqual([
    own({ policyTypes: ['Ingress'], ingress: [neighbours] }),
  ]);
});

it('allows nothing that the source denied', () => {
  const closed = own({ policyTypes: ['Egress'] });
  expect(ownPolicies([closed, { spec: { ...wide.spec, policyTypes: ['Ingress'] } }])).toEqual([closed]);
});
