import { resources } from '../../src/testing/index.ts';
import { later, put, ready, service, set, up } from './manifests.ts';
import type { Place, Situation } from './take.ts';

const nodeOf = async ({ cluster, space }: Place, name: string): Promise<string> =>
  (await cluster.client.get({ ...resources.PODS, namespace: space }, name)).spec.nodeName;
const cordon = ({ cluster }: Place, name: string): Promise<unknown> =>
  cluster.client.patch(resources.NODES, name, 'merge', { spec: { unschedulable: true } });
const cordonAll = async (place: Place): Promise<void> => {
  const { items } = await place.cluster.client.list(resources.NODES);
  for (const { metadata } of items) await cordon(place, metadata.name!);
};
/** Crashes a member's node, and waits until its pod is Terminating. */
const lose = async (place: Place, name: string): Promise<void> => {
  place.cluster.node(await nodeOf(place, name)).crash();
  await later(place, 10 * 60_000);
};
const bootAll = async ({ cluster }: Place): Promise<void> => {
  const { items } = await cluster.client.list(resources.NODES);
  for (const { metadata } of items) cluster.node(metadata.name!).boot();
};
const BACK = { ' -w': bootAll };
const ofMember = async (place: Place): Promise<string> => `node/${await nodeOf(place, 'web-0')}`;
const budget = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: { app: 'web' } }, maxUnavailable: 1 },
};

/** Situations that affect whole nodes. Each gets a dedicated cluster. */
export const NODES: readonly Situation[] = [
  {
    cause: 'node-not-ready',
    own: { nodes: 3 },
    manualSteps: BACK,
    setUp: async (place) => {
      await up(place);
      await lose(place, 'web-0');
    },
  },
  {
    cause: 'node-lost',
    own: { nodes: 3 },
    setUp: async (place) => {
      await up(place);
      await lose(place, 'web-0');
    },
  },
  {
    cause: 'volume-attach',
    own: { nodes: 3 },
    setUp: async (place) => {
      const { cluster, space } = place;
      await cluster.apply({
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name: 'anywhere' },
        provisioner: 'perdure.dev/local',
        parameters: { scope: 'cluster' },
      });
      await up(place, { claims: { storageClassName: 'anywhere' } });
      await lose(place, 'web-0');
      await cluster.client.delete({ ...resources.PODS, namespace: space }, 'web-0', { gracePeriodSeconds: 0 });
    },
  },
  {
    cause: 'node-out-of-service',
    own: { nodes: 1 },
    subject: 'node/node-1',
    setUp: ({ cluster }) =>
      cluster.client.patch(resources.NODES, 'node-1', 'merge', {
        spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', value: 'nodeshutdown', effect: 'NoExecute' }] },
      }),
  },
  {
    cause: 'unschedulable-cordoned',
    own: { nodes: 2 },
    setUp: async (place) => {
      await cordonAll(place);
      await put(place, service(), set());
    },
  },
  {
    cause: 'unschedulable-taints',
    own: { nodes: 1 },
    setUp: async (place) => {
      await place.cluster.client.patch(resources.NODES, 'node-1', 'merge', {
        spec: { taints: [{ key: 'example.com/for', value: 'others', effect: 'NoSchedule' }] },
      });
      await put(place, service(), set());
    },
  },
  {
    cause: 'claim-place',
    when: 'a cordoned node',
    own: { nodes: 2, zones: ['a', 'b'] },
    words: { NODE: 'node-1' },
    setUp: async (place) => {
      await up(place, { claims: true });
      await cordon(place, await nodeOf(place, 'web-0'));
      await place.cluster.client.delete({ ...resources.PODS, namespace: place.space }, 'web-0');
    },
  },
  {
    cause: 'replicas-together',
    own: { nodes: 2 },
    setUp: async (place) => {
      await cordon(place, 'node-2');
      await up(place);
      await place.cluster.uncordon('node-2');
    },
  },
  {
    cause: 'drain-leftovers',
    own: { nodes: 2 },
    subject: ofMember,
    setUp: async (place) => {
      await up(place);
      await cordon(place, await nodeOf(place, 'web-0'));
    },
  },
  {
    cause: 'drain-strands',
    own: { nodes: 2 },
    subject: 'node/node-1',
    words: { NODE: 'node-2' },
    setUp: async (place) => {
      await up(place, { claims: true });
      await cordon(place, 'node-1');
    },
  },
  {
    cause: 'budget-exhausted',
    own: { nodes: 1 },
    subject: 'pdb/web',
    manualSteps: { AlwaysAllow: ({ cluster, space }) => cluster.pod('web-1', space).ready() },
    setUp: async (place) => {
      await up(place);
      await put(place, budget);
      await place.cluster.pod('web-1', place.space).notReady();
      await later(place);
    },
  },
  {
    cause: 'claim-no-class',
    own: { nodes: 1 },
    setUp: async (place) => {
      const { client } = place.cluster;
      const { items } = await client.list(resources.STORAGE_CLASSES);
      for (const { metadata } of items)
        await client.patch(resources.STORAGE_CLASSES, metadata.name!, 'merge', {
          metadata: { annotations: { 'storageclass.kubernetes.io/is-default-class': null } },
        });
      await put(place, service(), set({ claims: true }));
      await ready(place, 0);
    },
  },
];
