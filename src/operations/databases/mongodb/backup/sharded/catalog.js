// Reads everything about a sharded cluster except its documents.

const expires = ({ options, indexes }) => [options, ...indexes].some((each) => each.expireAfterSeconds !== undefined);

// Lists the collections and views, with their options, indexes and shard keys.
async function readSchema({ client, config, run }) {
  const { databases } = await run({ listDatabases: 1, nameOnly: true, authorizedDatabases: false });
  const names = new Set([
    ...databases.map(({ name }) => name),
    ...(await config.collection('databases').distinct('_id')),
  ]);
  const tracked = await config.collection('collections').find({}, EXACT).toArray();
  const sharding = new Map(tracked.map((each) => [each._id.replace('.system.buckets.', '.'), each]));
  const schema = [];
  for (const database of [...names].filter((name) => name !== 'config' && name !== 'local')) {
    const infos = await client.db(database).listCollections({}, EXACT).toArray();
    for (const { name, type, options, info } of infos.filter((each) => !/^system\.(?!js$)/.test(each.name))) {
      const ns = `${database}.${name}`;
      const uuid = info.uuid ?? infos.find((each) => each.name === `system.buckets.${name}`)?.info.uuid;
      const indexes = type === 'view' ? [] : await client.db(database).collection(name).listIndexes(EXACT).toArray();
      indexes.sort((a, b) => (a.name < b.name ? -1 : 1));
      const { key, unique, unsplittable, noBalance, permitMigrations, maxChunkSizeBytes } = sharding.get(ns) ?? {};
      const sharded = key && !unsplittable ? { key, unique, noBalance, permitMigrations, maxChunkSizeBytes } : null;
      schema.push({ ns, database, name, type, uuid, options, indexes, sharded });
    }
  }
  return schema;
}

// Returns the first collection of `schema` that `other` lacks or defines differently.
function firstChanged(schema, other) {
  const present = new Set(other.map(textOf));
  return schema.find((each) => !present.has(textOf(each)));
}

// Whether a definition has a compound key or sort order that JavaScript may have reordered. An object lists its integer
// keys first, so an index on { a: 1, 2: 1 } would be restored as { 2: 1, a: 1 }.
function losesOrder(value, name) {
  if (typeof value !== 'object' || value === null || value._bsontype) return false;
  const keys = Object.keys(value);
  if (/^(key|\$sort|sortBy)$/.test(name) && keys.length > 1 && /^\d+$/.test(keys[0])) return true;
  return keys.some((key) => losesOrder(value[key], key));
}

function whyUnsupported(collection) {
  if (collection.options.encryptedFields) return 'it uses Queryable Encryption';
  return losesOrder(collection) ? 'a compound key or sort order has a field whose name is a number' : null;
}

// Joins neighbouring chunks of the same shard. The chunks must be sorted.
function rangesOf(chunks) {
  const ranges = [];
  for (const { min, max, shard } of chunks)
    if (ranges.at(-1)?.shard === shard) ranges.at(-1).max = max;
    else ranges.push({ min, max, shard });
  return ranges;
}

// Chooses the time of the snapshot, and returns it as a read concern, together with the schema at that time. MongoDB
// cannot read a schema as of a past time. So the schema is read before and after the time is chosen, and the two
// results must match.
async function chooseSnapshot(router) {
  let schema = await readSchema(router);
  for (let attempt = 1; ; attempt++) {
    // To answer listDatabases, the router contacts every shard's primary. The cluster time in its reply therefore
    // covers every write that has been acknowledged so far.
    const { $clusterTime } = await router.run({ listDatabases: 1, nameOnly: true });
    const after = await readSchema(router);
    const changed = firstChanged(schema, after) ?? firstChanged(after, schema);
    if (changed === undefined)
      return { schema, readConcern: { level: 'snapshot', atClusterTime: $clusterTime.clusterTime } };
    if (attempt === 3) throw new Error(`the schema keeps changing, most recently that of ${changed.ns}`);
    schema = after;
  }
}

// Yields the batches of a find command. The driver's own cursors would drop atClusterTime from the read concern.
async function* batchesOf({ client }, database, command, options) {
  const session = client.startSession({ causalConsistency: false });
  const send = (each) => client.db(database).command(each, { ...EXACT, ...options, session });
  let { cursor } = await send(command);
  try {
    yield cursor.firstBatch;
    while (!cursor.id.isZero()) {
      ({ cursor } = await send({ getMore: cursor.id, collection: command.find }));
      yield cursor.nextBatch;
    }
  } finally {
    if (!cursor.id.isZero()) await send({ killCursors: command.find, cursors: [cursor.id] }).catch(() => {});
    await session.endSession();
  }
}

async function readCatalog(router, schema, readConcern, shardCollections) {
  async function read(database, name, query) {
    const batches = [];
    for await (const batch of batchesOf(router, database, { find: name, ...query, readConcern })) batches.push(batch);
    return batches.flat();
  }
  const collections = [];
  for (const each of schema) {
    const why = whyUnsupported(each);
    if (why !== null) throw new Error(`${each.ns} could not be restored, because ${why}`);
    const hasRanges = each.sharded && each.type !== 'timeseries';
    const chunks = hasRanges ? await read('config', 'chunks', { filter: { uuid: each.uuid }, sort: { min: 1 } }) : [];
    if (hasRanges && chunks.length === 0) throw new Error(`the config servers have no chunks of ${each.ns}`);
    collections.push({ ...(await withoutDifferences(router, each, shardCollections)), ranges: rangesOf(chunks) });
  }
  const defaults = await router.run({ getDefaultRWConcern: 1 });
  const concerns = ['defaultReadConcern', 'defaultWriteConcern'].filter(
    (name) => defaults[`${name}Source`] === 'global',
  );
  const settings = { filter: { _id: { $in: ['balancer', 'chunksize', 'autosplit', 'automerge'] } } };
  return {
    collections,
    concerns: Object.fromEntries(concerns.map((name) => [name, defaults[name]])),
    databases: await read('config', 'databases', { projection: { primary: 1 } }),
    shards: await read('config', 'shards', { projection: { tags: 1 } }),
    zones: await read('config', 'tags'),
    settings: await read('config', 'settings', settings),
    users: await read('admin', 'system.users'),
    roles: await read('admin', 'system.roles'),
  };
}
