import { expect, it } from 'vitest';
import { otherShards } from './shards.ts';

it.each([
  [{ args: ['--shardsvr'] }, '', 1],
  [{ env: [{ name: 'MONGODB_SHARDING_MODE', value: 'configsvr' }] }, '', 1],
  [{}, 'sharding:\n  clusterRole: "shardsvr"', 1],
  [{ args: ['--replSet=rs0'] }, '#sharding:\n  #clusterRole:', 0],
])('lists the other shards of %j with the file %j', (container, file, count) => {
  const set = { spec: { template: { spec: { containers: [container] } } } };
  expect(otherShards(set, [{ kind: 'ConfigMap', data: { file } }])).toHaveLength(count);
});
