// Finds the differences between shards. A router hides them, because it reads each definition from a single shard.

const differ = (values) => new Set(values.map((value) => JSON.stringify(value))).size > 1;
const isUnique = ({ unique, prepareUnique }) => Boolean(unique || prepareUnique);

// Whether a router would create this index as a unique index of a sharded collection.
function mayBeUnique({ key }, shardKey) {
  const fields = Object.keys(key);
  return fields[0] === '_id' || Object.keys(shardKey).every((field, at) => fields[at] === field);
}

// Returns the reason to leave an index out of the backup, or null to save it. `copies` has the index's $indexStats row
// from each shard. `index` is the router's definition, and is undefined if the router does not list the index.
//
// A restore creates the router's definition on every shard. That is harmless for an ordinary index. But a TTL index
// could delete documents that the source keeps, and a unique index could fail to build.
function whyOmitted(index, copies, shardCount, sharded) {
  if (index && !isUnique(index) && index.expireAfterSeconds === undefined) return null;
  if (!index || copies.filter(({ building }) => !building).length < shardCount)
    return 'it is still being built, or only some shards have it';
  const effects = copies.map(({ spec }) => [
    [spec.key, spec.partialFilterExpression, spec.collation, spec.expireAfterSeconds],
    [isUnique(spec), Boolean(spec.sparse)],
  ]);
  if (differ(effects)) return 'the shards define it differently';
  if (sharded && isUnique(index) && !mayBeUnique(index, sharded.key))
    return 'it is unique only within each shard, so mongos cannot create it';
  return null;
}

// Returns a Map from the name of each index to leave out, to the reason.
async function omittedIndexes({ client }, { database, name, type, sharded, indexes }) {
  if (type === 'view' || !(sharded || indexes.some(isUnique))) return new Map();
  const rows = await client
    .db(database)
    .collection(name)
    .aggregate([{ $indexStats: {} }], { readConcern: { level: 'local' } })
    .toArray();
  const shardCount = new Set(rows.map(({ shard }) => shard)).size;
  const reasons = rows.map(({ name }) => {
    const isNamed = (each) => each.name === name;
    return [name, whyOmitted(indexes.find(isNamed), rows.filter(isNamed), shardCount, sharded)];
  });
  return new Map(reasons.filter(([, reason]) => reason !== null));
}

// Lists each shard's own collections. Returns null if the login or the server's version does not allow that.
async function listShardCollections({ client }) {
  const pipeline = [
    { $listCatalog: {} },
    { $match: { db: { $nin: ['admin', 'config', 'local'] }, 'md.options.uuid': { $exists: true } } },
    { $project: { db: 1, name: 1, shard: 1, uuid: '$md.options.uuid', ttl: '$md.options.expireAfterSeconds' } },
  ];
  try {
    const rows = await client
      .db('admin')
      .aggregate(pipeline, { readConcern: { level: 'local' } })
      .toArray();
    return rows.filter(({ name }) => !/^system\.(?!buckets\.)/.test(name));
  } catch (error) {
    if (error.codeName === 'Unauthorized' || /\$listCatalog/.test(error.message)) return null;
    throw error;
  }
}

// Returns the collection without the indexes and TTL that are unsafe to restore. `omitted` lists what was removed.
async function withoutDifferences(router, collection, shardCollections) {
  const { ns, uuid, sharded, indexes, options } = collection;
  const reasons = await about(collection, omittedIndexes(router, collection));
  const omitted = [...reasons].map(([name, reason]) => ({ name: `index ${name} of ${ns}`, reason }));
  const safe = { ...collection, indexes: indexes.filter(({ name }) => !reasons.has(name)), omitted };
  const { expireAfterSeconds, ...otherOptions } = options;
  if (expireAfterSeconds === undefined || !sharded) return safe;
  const ttls = (shardCollections ?? []).filter((each) => each.uuid.equals(uuid)).map(({ ttl }) => ttl);
  if (ttls.length > 0 && !differ(ttls)) return safe;
  const reason = ttls.length > 0 ? 'the shards define it differently' : "the shards' definitions could not be compared";
  omitted.push({ name: `the TTL of ${ns}`, reason });
  return { ...safe, options: otherOptions };
}

// Describes the collections that a shard has but that are missing from `schema`, the router's list.
function strayCollections(shardCollections, schema) {
  if (shardCollections === null)
    return [
      { name: 'any data that was written directly to a shard', reason: "the shards' collections could not be listed" },
    ];
  const known = new Set(schema.flatMap(({ uuid }) => (uuid ? textOf(uuid) : [])));
  return shardCollections
    .filter(({ uuid }) => !known.has(textOf(uuid)))
    .map(({ db, name, shard }) => ({
      name: `${db}.${name} on shard ${shard}`,
      reason: 'mongos does not know this collection',
    }));
}
