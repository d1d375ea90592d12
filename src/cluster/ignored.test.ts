import { expect, it } from 'vitest';
import type { KubeObject } from '../schema/object.ts';
import { clusterKinds } from './ignored.ts';

function warning(kind: string, spec: object, classes: readonly string[] = [], withoutPolicies: string | null = null) {
  const definition = clusterKinds(withoutPolicies).find((each) => each.kind === kind)!;
  const list = () => classes.map((name) => ({ metadata: { name } }) as KubeObject);
  return definition.ignored?.({ apiVersion: 'v1', kind, metadata: {}, spec } as KubeObject, list) ?? null;
}

it('warns about an Ingress unless a controller may serve it', () => {
  expect(warning('Ingress', {})).toContain('no IngressClass exists');
  expect(warning('Ingress', { ingressClassName: 'a' }, ['b'])).toContain('IngressClass "a" does not exist');
  expect(warning('Ingress', { ingressClassName: 'a' }, ['a'])).toBeNull();
  expect(warning('Ingress', {}, ['a'])).toBeNull();
});

it('names all ignored fields of a pod template in one warning', () => {
  const containers = [{ securityContext: { seccompProfile: { type: 'RuntimeDefault' } } }];
  expect(warning('StatefulSet', { template: { spec: { containers, hostUsers: false } } })).toMatch(
    /StatefulSet.*: seccompProfile, hostUsers$/,
  );
});

it('does not warn about settings that ask for nothing', () => {
  const securityContext = { seccompProfile: { type: 'Unconfined' }, seLinuxOptions: {} };
  expect(warning('Pod', { securityContext, hostUsers: true, containers: [{ volumeMounts: [{}] }] })).toBeNull();
  expect(warning('Service', { ports: [{ protocol: 'UDP' }] })).toBeNull();
});

it('warns about a NetworkPolicy only where it is not enforced', () => {
  expect(warning('NetworkPolicy', {})).toBeNull();
  expect(warning('NetworkPolicy', {}, [], 'pods are simulated')).toContain('because pods are simulated');
});
