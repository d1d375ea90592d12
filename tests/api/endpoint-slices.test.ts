import { expect, it, onTestFinished } from 'vitest';
import { ENDPOINT_SLICES } from '../../src/client/resources.ts';
import { startCluster } from '../../src/testing/index.ts';

it('counts a zone hint without a name as a duplicate only if it is repeated', async () => {
  const cluster = await startCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const create = (name, forZones) =>
    cluster.client.create(
      { ...ENDPOINT_SLICES, namespace: 'default' },
      { metadata: { name }, addressType: 'IPv4', endpoints: [{ addresses: ['10.0.0.1'], hints: { forZones } }] },
    );
  await expect(create('once', [{}])).resolves.toBeDefined();
  await expect(create('twice', [{}, {}])).rejects.toThrow('forZones[1].name: Duplicate value');
});
