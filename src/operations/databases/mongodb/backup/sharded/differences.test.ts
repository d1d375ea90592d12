import { expect, it } from 'vitest';
import source from './differences.js?raw' with { type: 'text' };

const withoutDifferences = new Function('about', `${source}; return withoutDifferences`)((_, work) => work);
const router = { client: { db: () => ({ collection: () => ({ aggregate: () => ({ toArray: async () => [] }) }) }) } };
const copies = (...ttls: number[]) => ttls.map((ttl) => ({ ttl, uuid: { equals: () => true } }));

it.each([
  ['agree', copies(60, 60), 60],
  ['differ', copies(60, 90), undefined],
  ['do not list the collection', [], undefined],
  ['cannot be read', null, undefined],
])("saves a collection's TTL only on evidence: the shards %s", async (_, listed, expected) => {
  const collection = { ns: 'a.b', sharded: { key: {} }, indexes: [], options: { expireAfterSeconds: 60 } };
  const { options, omitted } = await withoutDifferences(router, collection, listed);
  expect([options.expireAfterSeconds, omitted.length]).toEqual([expected, expected ? 0 : 1]);
});
