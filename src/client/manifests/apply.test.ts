import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { startCluster } from '../../testing/cluster.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { MemoryClient } from '../testing/memory-client.ts';
import { applyManifests } from './apply.ts';
import { removedVersion } from './removed-versions.ts';
import { writtenManifests } from './written.ts';

const DEFINITION = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: boats.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: boats, singular: boat, kind: Boat}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
`;

it('applies what others need first, waits for definitions, and answers in the order given', async () => {
  const cluster = await startCluster();
  const made = await cluster.apply(`
apiVersion: example.com/v1
kind: Boat
metadata: {name: b, namespace: harbour}
---
apiVersion: v1
kind: ConfigMap
metadata: {generateName: log-, namespace: harbour}
---
apiVersion: v1
kind: Namespace
metadata: {name: harbour}
---${DEFINITION}`);
  expect(made.map(({ kind }) => kind)).toEqual(['Boat', 'ConfigMap', 'Namespace', 'CustomResourceDefinition']);
  expect(made[1]!.metadata.name).toMatch(/^log-.+/);
  await expect(cluster.apply('apiVersion: apps/v1beta1\nkind: StatefulSet\nmetadata: {name: a}')).rejects.toThrow(
    'apply: StatefulSet in apps/v1beta1 was removed in Kubernetes 1.16; use apps/v1 instead.',
  );
  await expect(cluster.apply('apiVersion: example.com/v1\nkind: Ship\nmetadata: {name: a}')).rejects.toThrow(
    'kind Ship is not served in example.com/v1',
  );
  await cluster.stop();
});

it('knows which versions are gone', () => {
  expect(removedVersion('policy/v1beta1', 'PodSecurityPolicy')).toContain('it has no replacement');
  expect(removedVersion('apps/v1', 'StatefulSet')).toBeNull();
});

it('takes an export of a cluster for what it was made from', () => {
  const metadata = { name: 'web', uid: 'u1', resourceVersion: '7', creationTimestamp: 't', labels: { a: 'b' } };
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: { replicas: 1 }, status: { replicas: 1 } };
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'u1', controller: true };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web-0', uid: 'u2', ownerReferences: [owner] } };
  const { manifests, leftOut } = writtenManifests([set, pod].map((object) => ({ source: 'dump', object })));
  expect(manifests.map(({ object }) => object)).toEqual([
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'web', labels: { a: 'b' } },
      spec: { replicas: 1 },
    },
  ]);
  expect(leftOut).toEqual(['Pod web-0']);
});

it('applies a kind that the server serves without a stored CRD', async () => {
  const client = new MemoryClient(new ManualClock());
  const object = { apiVersion: 'example.com/v1', kind: 'Boat', metadata: { generateName: 'b-' } };
  const options = { client, clock: new ManualClock(), fieldManager: 'test', defaultCrds: [parse(DEFINITION)] };
  const [applied] = await applyManifests([{ source: 'test', object }], options);
  expect(applied?.target).toEqual({ group: 'example.com', version: 'v1', resource: 'boats', namespace: 'default' });
});
