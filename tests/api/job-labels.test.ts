import { expect, it, onTestFinished } from 'vitest';
import { JOBS } from '../../src/client/resources.ts';
import type { KubeObject } from '../../src/schema/object.ts';
import { startCluster } from '../../src/testing/index.ts';

it('adds the generated labels only to a Job that has no labels', async () => {
  const cluster = await startCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const labels = { app: 'a' };
  const template = { metadata: { labels }, spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'c' }] } };
  const create = (metadata: KubeObject['metadata']) =>
    cluster.client.create<KubeObject>(
      { ...JOBS, namespace: 'default' },
      { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template } },
    );
  expect((await create({ name: 'bare' })).metadata.labels).toMatchObject({ ...labels, 'job-name': 'bare' });
  expect((await create({ name: 'labelled', labels })).metadata.labels).toEqual(labels);
});
