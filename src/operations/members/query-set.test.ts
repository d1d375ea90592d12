import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { systemClock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { readObjects } from '../../client/manifests/index.ts';
import { startCluster, type TestCluster } from '../../testing/index.ts';
import { changed, healthy, set } from '../base/testing/objects.ts';
import { OPERATOR_CRDS } from '../crds/index.ts';
import { querySet } from './query-set.ts';

const EXAMPLE = join(import.meta.dirname, '..', '..', '..', 'examples', 'data-profile');

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.apply(OPERATOR_CRDS);
  const manifests = await readObjects(readFileSync(join(EXAMPLE, 'orders.yaml'), 'utf8'), 'orders.yaml');
  await cluster.apply(manifests.map(({ object }) => object));
});
afterAll(() => cluster.stop());

it('asks by a DataProfile of the cluster, over its API', async () => {
  const asked: string[] = [];
  // Simulated pods do not answer: what they would say.
  const client = new Proxy(cluster.client as Client, {
    get(target, name) {
      if (name !== 'get') return Reflect.get(target, name).bind(target);
      return async (_target: object, pod: string, path: string) => {
        asked.push(`${pod} ${path}`);
        return { state: pod.startsWith('web-0') ? 'PRIMARY' : 'REPLICA', epoch: 4, position: 1200 };
      };
    },
  });
  const spec = { template: { spec: { containers: [{ name: 'db', image: 'registry.example/orders-db:3' }] } } };
  const observed = changed(healthy(), { statefulSets: [set({ spec })] });
  const subject = { kind: 'StatefulSet', namespace: 'shop', name: 'web' } as const;
  const found = await querySet(subject, observed, { client, clock: systemClock });
  expect(asked).toEqual(['web-0:8080 proxy/status', 'web-1:8080 proxy/status', 'web-2:8080 proxy/status']);
  expect(found?.members.map(({ name, role, term, received }) => [name, role, term, received])).toEqual([
    ['web-0', 'leader', 4, 1200],
    ['web-1', 'follower', 4, 1200],
    ['web-2', 'follower', 4, 1200],
  ]);
});
