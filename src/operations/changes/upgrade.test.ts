import { expect, it } from 'vitest';
import { wayBackFrom } from './upgrade.ts';

it('goes back in place, unless the cluster has several StatefulSets', () => {
  const command = (hasPartners) =>
    wayBackFrom({ name: 'db', namespace: 'shop', keptVolumes: [] }, undefined, '/b/db-1', undefined, hasPartners)
      .command;
  expect([command(false), command(true)]).toEqual([
    'perdure restore /b/db-1 --in-place -n shop',
    'perdure restore /b/db-1 -n shop-restored',
  ]);
});
