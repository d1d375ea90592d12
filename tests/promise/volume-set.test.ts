// The record of kept volumes stays in users' clusters across upgrades. The fixture is one that `perdure move` wrote.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { listKeptVolumes } from '../../src/operations/index.ts';

it('reads a volume set of format 1', async () => {
  const record = JSON.parse(readFileSync(new URL('volume-set-1.json', import.meta.url), 'utf8'));
  const claimRef = { namespace: 'redis-a380', name: 'data-redis-1-zt64g-old' };
  const client = {
    list: async () => ({ items: [record] }),
    get: async () => ({ metadata: {}, spec: { claimRef }, status: { phase: 'Bound' } }),
  };
  const claim = { name: claimRef.name, volume: 'pvc-2b7feaba-65ed-466b-8ce3-120376b2307e', size: '2Gi' };
  expect(await listKeptVolumes({}, { client })).toMatchObject([
    { name: 'redis-zt64g-old', workload: 'sts/redis', state: 'Kept', claims: [claim] },
  ]);
});
