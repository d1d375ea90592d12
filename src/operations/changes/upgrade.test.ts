import { expect, it } from 'vitest';
import { checkSharding, wayBackFrom } from './upgrade.ts';

it('goes back in place, unless the cluster has several StatefulSets', () => {
  const command = (hasPartners) =>
    wayBackFrom({ name: 'db', namespace: 'shop', keptVolumes: [] }, undefined, '/b/db-1', undefined, hasPartners)
      .command;
  expect([command(false), command(true)]).toEqual([
    'perdure restore /b/db-1 --in-place -n shop',
    'perdure restore /b/db-1 -n shop-restored',
  ]);
});

it('applies only patch releases to a shard, and nothing if the sharding role is unknown', () => {
  expect(() => checkSharding(false, true)).not.toThrow();
  expect(() => checkSharding(true, false)).not.toThrow();
  expect(() => checkSharding(true, true)).toThrow(/as a whole/);
  expect(() => checkSharding(null, false)).toThrow(/no member says/);
});
