import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../testing/index.ts';
import { DATA_POLICY_CRD } from './data-policy.ts';
import { requireCurrentCrds, updateCrds } from './outdated.ts';

it('notices a CRD that lacks a nested field, and updates it', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  await requireCurrentCrds(cluster.client);
  const old = structuredClone(DATA_POLICY_CRD);
  delete old.spec.versions[0].schema.openAPIV3Schema.properties.status.properties.locations.items.properties.parts;
  await cluster.apply([old]);
  await expect(requireCurrentCrds(cluster.client)).rejects.toThrow('datapolicies.perdure.dev');
  await updateCrds(cluster.client);
  await requireCurrentCrds(cluster.client);
});
