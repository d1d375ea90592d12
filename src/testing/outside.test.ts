import { afterEach, expect, it } from 'vitest';
import { HttpClient } from '../client/http.ts';
import { parseKubeconfig } from '../client/kubeconfig.ts';
import { resources, startCluster, type TestCluster } from './index.ts';

const SETS = { ...resources.STATEFUL_SETS, namespace: 'default' };
const PODS = { ...resources.PODS, namespace: 'default' };
const MAPS = { ...resources.CONFIG_MAPS, namespace: 'default' };
const set = (replicas: number): object => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'web' },
  spec: {
    serviceName: 'web',
    replicas,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'c', image: 'web' }] } },
  },
});
const ready = (count: number) => cluster.waitFor(SETS, 'web', ({ status }) => status?.readyReplicas === count);

let cluster: TestCluster;
afterEach(() => cluster.stop());

it('serves a client of another world, whose member of a lost node is evicted long before five minutes are over', async () => {
  cluster = await startCluster({ nodes: 2, clock: 'fast', listen: true, speed: 600 });
  const client = new HttpClient(await parseKubeconfig(cluster.kubeconfig!));
  await client.create(SETS, set(2));
  await ready(2);
  const before = cluster.now();
  const { spec } = await client.get(PODS, 'web-1');
  // It waits as programs in any language do: by a watch, and by the wall clock.
  expect((await client.list(PODS)).items).toHaveLength(2);
  let hasCrashed = false;
  await new Promise<void>((resolve, reject) => {
    const stop = client.watch(
      PODS,
      {},
      {
        onEvents(events) {
          // At this speed, a watch that is opened after the crash may miss the eviction.
          if (!hasCrashed) cluster.node(spec.nodeName).crash();
          hasCrashed = true;
          const evicted = events.some(
            (event) => event.type === 'MODIFIED' && event.object.metadata.deletionTimestamp !== undefined,
          );
          if (!evicted) return;
          stop();
          resolve();
        },
        onEnd: () => reject(new Error('the watch has ended')),
      },
    );
  });
  expect(cluster.now() - before).toBeGreaterThan(300_000);
  cluster.node(spec.nodeName).boot();
  await ready(2);
  expect(cluster.doubles).toEqual([]);
  client.close();
});

it('gives timers of the test and its operator their turns, which use the client of the cluster', async () => {
  cluster = await startCluster({ clock: 'fast', speed: 600 });
  let turns = 0;
  const operator = setInterval(async () => {
    turns++;
    await cluster.client.patch(SETS, 'web', 'merge', { spec: { replicas: 3 } }).catch(() => undefined);
  }, 200);
  try {
    await cluster.apply(set(1));
    await ready(3);
    const asked = turns;
    await cluster.advance(10 * 60_000);
    expect(turns).toBeGreaterThan(asked);
  } finally {
    clearInterval(operator);
  }
});

it('goes on at the same port after its API server has died', async () => {
  cluster = await startCluster({ clock: 'fast', listen: true });
  const client = new HttpClient(await parseKubeconfig(cluster.kubeconfig!));
  await client.create(MAPS, { metadata: { name: 'kept' } });
  cluster.controlPlane.restartServer();
  for (const each of [cluster.client, client]) {
    const found = () => each.get(MAPS, 'kept').catch(() => null);
    await expect.poll(found).toMatchObject({ metadata: { name: 'kept' } });
  }
  client.close();
});

it('nodes fail on the wall clock too', async () => {
  cluster = await startCluster({ nodes: 2, clock: 'real' });
  expect(Math.abs(cluster.now() - Date.now())).toBeLessThan(5_000);
  await cluster.apply(set(1));
  await ready(1);
  const { spec } = await cluster.client.get(PODS, 'web-0');
  const node = cluster.node(spec.nodeName);
  expect(node.running()).toEqual(['default/web-0']);
  node.crash();
  expect(node.running()).toEqual([]);
  node.boot();
  const back = await cluster.waitFor(
    PODS,
    'web-0',
    ({ status }) => status.containerStatuses[0].restartCount === 1 && status.containerStatuses[0].ready,
  );
  expect(back.status.containerStatuses[0].lastState.terminated).toMatchObject({ exitCode: 255, reason: 'Unknown' });
});

it('plays a node that its user made, once', async () => {
  cluster = await startCluster({ nodes: 2 });
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'made', annotations: { 'kwok.x-k8s.io/node': 'fake' } },
  });
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'there' },
    spec: { nodeName: 'made', containers: [{ name: 'c', image: 'c' }] },
  });
  await cluster.waitFor(PODS, 'there', ({ status }) => status.phase === 'Running');
  cluster.node('node-1').crash();
  await cluster.advance(10 * 60_000);
  const { status } = await cluster.client.get(resources.NODES, 'made');
  expect(status.conditions.find(({ type }) => type === 'Ready')?.status).toBe('True');
});

it('says what a port needs', async () => {
  cluster = await startCluster();
  await expect(startCluster({ clock: 'virtual', listen: true })).rejects.toThrow(
    "listen needs clock: 'fast' or 'real'",
  );
  await expect(startCluster({ clock: 'fast', speed: 0 })).rejects.toThrow('speed 0 is below 1');
});
