import { expect, it, onTestFinished } from 'vitest';
import { STATEFUL_SETS } from '../../client/resources.ts';
import { startCluster } from '../../testing/index.ts';
import { IDLE_PARTITION } from '../policy/index.ts';
import { writePartition } from '../policy/partition.ts';
import { releaseSets } from './release.ts';

const SETS = { ...STATEFUL_SETS, namespace: 'default' };

it("gives back the partitions of sets at rest, but not of a held update, nor a user's own", async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  const { client } = cluster;
  const observed = (name: string) =>
    cluster.waitFor(
      SETS,
      name,
      ({ metadata, status }) => status?.availableReplicas === 1 && status.observedGeneration === metadata.generation,
    );
  for (const name of ['canary', 'held', 'rest']) {
    const template = { metadata: { labels: { name } }, spec: { containers: [{ name: 'db', image: 'db:1' }] } };
    const updateStrategy = { rollingUpdate: { partition: 1 } };
    await client.create(SETS, {
      metadata: { name },
      spec: { selector: { matchLabels: { name } }, template, updateStrategy },
    });
    if (name !== 'canary') await writePartition(client, await observed(name), IDLE_PARTITION);
  }
  await client.patch(SETS, 'held', 'json', [
    { op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'db:2' },
  ]);
  for (const name of ['held', 'rest']) await observed(name);
  await expect(releaseSets({ client })).rejects.toThrow('kubectl -n default patch statefulset held');
  const { items } = await client.list(SETS);
  expect(items.map(({ spec }) => spec.updateStrategy.rollingUpdate.partition)).toEqual([1, IDLE_PARTITION, 0]);
});
