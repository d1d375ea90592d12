import { afterEach, expect, it } from 'vitest';
import type { KubeObject } from '../schema/object.ts';
import { startCluster, type TestCluster } from './index.ts';

const SETS = { group: 'apps', version: 'v1', resource: 'statefulsets', namespace: 'default' };
const PODS = { group: '', version: 'v1', resource: 'pods', namespace: 'default' };
const set = (name: string, replicas: number, image: string): object => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name },
  spec: {
    serviceName: name,
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'c', image }] },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
  },
});

let cluster: TestCluster;
afterEach(() => cluster.stop());

it('brings a StatefulSet up in order over zones, rolls it, and keeps its claims when it shrinks', async () => {
  cluster = await startCluster({ nodes: 3, zones: ['a', 'b', 'c'] });
  await cluster.client.create(SETS, set('web', 3, 'nginx:1.25'));
  await cluster.waitFor(SETS, 'web', ({ status }) => status?.readyReplicas === 3);
  const { items } = await cluster.client.list<KubeObject>(PODS);
  const ready = items.map((pod) => Number(pod.metadata.resourceVersion));
  expect(items.map((pod) => pod.metadata.name)).toEqual(['web-0', 'web-1', 'web-2']);
  expect(ready).toEqual([...ready].sort((a, b) => a - b));

  await cluster.client.patch(SETS, 'web', 'strategic', {
    spec: { template: { spec: { containers: [{ name: 'c', image: 'nginx:1.26' }] } } },
  });
  const rolled = await cluster.waitFor(
    SETS,
    'web',
    ({ status }) =>
      status?.updatedReplicas === 3 && status.readyReplicas === 3 && status.currentRevision === status.updateRevision,
  );
  expect(rolled.status.collisionCount).toBe(0);

  await cluster.client.patch(SETS, 'web', 'merge', { spec: { replicas: 1 } });
  await cluster.waitFor(SETS, 'web', ({ status }) => status?.replicas === 1);
  const claims = await cluster.client.list<KubeObject>({ ...PODS, resource: 'persistentvolumeclaims' });
  expect(claims.items.map((claim) => [claim.metadata.name, claim.status.phase])).toEqual(
    ['web-0', 'web-1', 'web-2'].map((name) => [`data-${name}`, 'Bound']),
  );
});

it('says what it waited for in vain', async () => {
  cluster = await startCluster();
  await expect(cluster.waitFor(SETS, 'none', () => true, 20)).rejects.toThrow(
    'statefulsets "none" did not meet the condition within 20 ms; it does not exist',
  );
});

it('a machine that lost its power counts on, and starts no pod a second time that asks for one run', async () => {
  cluster = await startCluster();
  const annotations = { 'simulate.perdure.dev/exit-after': 'never' };
  const pod = (restartPolicy: string): object => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: restartPolicy.toLowerCase(), annotations },
    spec: { restartPolicy, initContainers: [{ name: 'i', image: 'i' }], containers: [{ name: 'c', image: 'c' }] },
  });
  await cluster.apply([pod('Always'), pod('Never')]);
  await cluster.advance(60_000);
  const ids = new Set(
    (await cluster.client.list(PODS)).items.map(({ status }) => status.containerStatuses[0].containerID),
  );
  cluster.node('node-1').crash();
  cluster.node('node-1').boot();
  await cluster.advance(60_000);
  const { items } = await cluster.client.list(PODS);
  const [always, never] = items.map(({ status }) => status);
  expect(always).toMatchObject({
    phase: 'Running',
    initContainerStatuses: [{ restartCount: 1, state: { terminated: { exitCode: 0 } } }],
    containerStatuses: [{ restartCount: 1, lastState: { terminated: { exitCode: 255, reason: 'Unknown' } } }],
  });
  expect(ids).not.toContain(always.containerStatuses[0].containerID);
  expect(never).toMatchObject({
    phase: 'Failed',
    initContainerStatuses: [{ restartCount: 0, state: { terminated: { exitCode: 0, reason: 'Completed' } } }],
    containerStatuses: [{ restartCount: 0, state: { terminated: { exitCode: 255, reason: 'Unknown' } } }],
  });
});

it('a time-out names the line that waited, and the cause of what is not as wanted', async () => {
  cluster = await startCluster();
  const stuck = set('web', 1, 'nginx:1.25') as KubeObject;
  stuck.spec.template.metadata.annotations = { 'simulate.perdure.dev/image-error': 'no such image' };
  await cluster.apply(stuck);
  const waited = function thisTestWaits() {
    return cluster.waitFor(SETS, 'web', ({ status }) => status.readyReplicas === 1, 5 * 60_000);
  };
  const error: Error = await waited().catch((reason) => reason);
  expect(error.message).toContain('StatefulSet default/web: blocked at ordinal 0');
  expect(error.message).toContain('container c cannot pull image nginx:1.25');
  expect(error.stack?.split('\n    at ')[1]).toMatch(/thisTestWaits .*cluster\.test\.ts:\d+/);
});

it('a time-out of a custom resource tells the cause of the sets that its operator keeps for it', async () => {
  cluster = await startCluster();
  const [, database] = await cluster.apply(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: databases.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Database, plural: databases }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
---
apiVersion: example.com/v1
kind: Database
metadata: { name: db }
`);
  const { apiVersion, kind, metadata } = database!;
  const stuck = set('web', 1, 'nginx:1.25') as KubeObject;
  stuck.spec.template.metadata.annotations = { 'simulate.perdure.dev/crash-loop': 'true' };
  const ownerReferences = [{ apiVersion, kind, name: 'db', uid: metadata.uid }];
  await cluster.apply({ ...stuck, metadata: { name: 'web', ownerReferences } });
  const databases = { group: 'example.com', version: 'v1', resource: 'databases', namespace: 'default' };
  await expect(cluster.waitFor(databases, 'db', ({ status }) => status?.ready === true)).rejects.toThrow(
    /databases "db" did not meet the condition.*StatefulSet default\/web: blocked at ordinal 0/s,
  );
});

it('an agent that starts again tells the runtime what has changed about its pods meanwhile', async () => {
  cluster = await startCluster();
  await cluster.client.create(SETS, set('web', 1, 'nginx:1.25'));
  await cluster.waitFor(SETS, 'web', ({ status }) => status?.readyReplicas === 1);
  await cluster.pod('web-0').crash();
  await cluster.waitFor(SETS, 'web', ({ status }) => (status?.readyReplicas ?? 0) === 0);
  cluster.node('node-1').killAgent();
  await cluster.pod('web-0').ready();
  cluster.node('node-1').restartAgent();
  await cluster.advance(10 * 60_000);
  const pod = await cluster.client.get<KubeObject>(PODS, 'web-0');
  const restarts = pod.status.containerStatuses[0].restartCount;
  await cluster.advance(20 * 60_000);
  const later = await cluster.client.get<KubeObject>(PODS, 'web-0');
  expect(later.status.containerStatuses[0].restartCount).toBe(restarts);
});
