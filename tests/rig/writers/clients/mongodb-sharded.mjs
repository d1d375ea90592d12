// Writes each number, and its negative on another shard, in one transaction. Also sets up and describes a sharded cluster.
import { createHash, randomBytes } from 'node:crypto';
import { Binary, BSON, BSONRegExp, Decimal128, Double, Long, MaxKey, MinKey, MongoClient, Timestamp } from 'mongodb';

const { PASSWORD, KEY } = process.env;
const ROOT = { auth: { username: 'root', password: PASSWORD } };
// A router has no database local. With test commands enabled, every server accepts this user in admin instead.
const MEMBER = { auth: { username: '__system', password: KEY } };
const open = (host, login) =>
  new MongoClient(`mongodb://${host}`, { directConnection: true, serverSelectionTimeoutMS: 5000, ...login });
const router = open('router-0.router', ROOT);
const admin = (document) => router.db('admin').command(document);

async function using(client, work) {
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

export const write = (n) =>
  router.withSession(async (session) => {
    session.startTransaction({ writeConcern: { w: 'majority' } });
    await router
      .db('trial')
      .collection('numbers')
      .insertMany([{ _id: n }, { _id: -n }], { session });
    await session.commitTransaction();
  });

export const readAll = (host = 'router-0.router') =>
  using(open(host, ROOT), (client) =>
    client
      .db('trial')
      .collection('numbers')
      .find()
      .map(({ _id }) => _id)
      .toArray(),
  );

/** Runs a command on one pod, as a member of the cluster. */
export const command = (host, database, document) =>
  using(open(host, MEMBER), (client) => client.db(database).command(document, { readPreference: 'nearest' }));

async function shardAt(ns, middle, options) {
  const key = Object.fromEntries(Object.keys(middle).map((field) => [field, 1]));
  await admin({ shardCollection: ns, key, ...options });
  await admin({ split: ns, middle });
  await admin({ moveChunk: ns, find: middle, to: 'second' });
}

const many = (length, documentOf) => Array.from({ length }, (_, n) => documentOf(n));

export async function fill() {
  for (const name of ['trial', 'shop']) await admin({ enableSharding: name, primaryShard: 'first' });
  await admin({ enableSharding: 'other', primaryShard: 'second' });
  const [shop, other] = [router.db('shop'), router.db('other')];
  await shardAt('trial.numbers', { _id: 0 });
  await router
    .db('trial')
    .collection('moving')
    .insertMany(many(500, (_id) => ({ _id, moves: true })));
  await admin({ shardCollection: 'trial.moving', key: { _id: 1 } });

  // The migration leaves orphans on the first shard. The last document repeats an _id of that shard.
  const orders = await shop.createCollection('orders', { collation: { locale: 'de' } });
  await orders.createIndex({ n: 1 }, { name: 'by-number', unique: true, collation: { locale: 'simple' } });
  await orders.createIndex({ text: -1, n: 1 }, { partialFilterExpression: { n: { $gt: 5 } } });
  await orders.insertMany(many(1000, (n) => ({ _id: n, n, text: `größe ${n}` })));
  await shardAt('shop.orders', { n: 500 }, { unique: true, collation: { locale: 'simple' } });
  await orders.insertOne({ _id: 1, n: 5000 });
  await admin({ addShardToZone: 'second', zone: 'europe' });
  await admin({ updateZoneKeyRange: 'shop.orders', min: { n: 500 }, max: { n: new MaxKey() }, zone: 'europe' });

  await admin({ shardCollection: 'shop.hashed', key: { _id: 'hashed' } });
  await shop.collection('hashed').insertMany(many(2000, (_id) => ({ _id, bytes: Buffer.alloc(10_000, _id) })));
  await admin({ configureCollectionBalancing: 'shop.hashed', chunkSize: 77 });
  await admin({ setAllowMigrations: 'shop.hashed', allowMigrations: false });
  const timeseries = { timeField: 'at', metaField: 'sensor' };
  await admin({ shardCollection: 'shop.series', key: { 'sensor.id': 1, at: 1 }, timeseries });
  await shop
    .collection('series')
    .insertMany(many(50, (n) => ({ _id: n, at: new Date(n * 1e6), sensor: { id: n % 3 } })));
  const buckets = 'shop.system.buckets.series';
  await router
    .db('config')
    .collection('collections')
    .updateOne({ _id: buckets }, { $set: { noBalance: true } });
  await admin({ configureCollectionBalancing: buckets, chunkSize: 55 });
  const zoned = await shop.createCollection('zoned', { timeseries });
  const range = { min: { meta: { id: 0 } }, max: { meta: { id: 9 } } };
  await admin({ updateZoneKeyRange: 'shop.system.buckets.zoned', ...range, zone: 'europe' });
  await zoned.dropIndexes();
  await admin({ shardCollection: 'shop.zoned', key: { sensor: 1 } });
  await admin({ shardCollection: 'shop.bare', key: { n: 'hashed' } });
  await shop.collection('bare').dropIndex('n_hashed');
  await shop.createCollection('view', { viewOn: 'hashed', pipeline: [{ $project: { one: { $literal: Long.ONE } } }] });

  const odd = await other.createCollection(`it's a/"näme".%20*`, { validator: { valid: true } });
  const values = [new Double(1), new Double(-0), Long.MAX_VALUE, new Decimal128('1.10'), new MinKey(), 'a\0b'];
  const document = {
    values: [...values, new Binary(Buffer.from(many(256, Number)), 128), new BSONRegExp('a b', 'x')],
    order: new Map([
      ['b', 1],
      ['2', 2],
    ]),
    time: new Timestamp({ t: 1, i: 2 }),
  };
  await odd.insertOne(document, { bypassDocumentValidation: true });
  await odd.createIndex({ words: 'text' });
  const capped = await other.createCollection('capped', { capped: true, size: 4096 });
  await capped.insertMany(many(9, (n) => ({ _id: -n, n })));
  await other.createCollection('clustered', { clusteredIndex: { key: { _id: 1 }, unique: true } });
  await other.collection('expiring').createIndex({ at: 1 }, { expireAfterSeconds: 60 });
  await other.collection('system.js').insertOne({ _id: 'one', value: new BSON.Code('() => 1') });
  await router.db('admin').collection('notes').insertOne({ _id: 'note' });

  await shop.command({ createRole: 'clerk', privileges: [], roles: ['read'] });
  await shop.command({ createUser: 'app', pwd: 'secret', roles: ['clerk'] });
  await admin({ setDefaultRWConcern: 1, defaultReadConcern: { level: 'majority' } });
  await router.db('config').collection('settings').insertOne({ _id: 'chunksize', value: 99 });
}

/** The first shard gets only a tenth of the ballast, because its volumes are small. */
export async function shardBallast(count) {
  await shardAt('trial.ballast', { _id: count / 10 });
  await admin({ balancerStop: 1 });
}

/** Stores values of 10 kB that compress to half. */
export const addBallast = (first, count) =>
  router
    .db('trial')
    .collection('ballast')
    .insertMany(many(count, (n) => ({ _id: first + n, value: randomBytes(5000).toString('hex') })));

async function describeCollection(client, database, { name, type, options, info }) {
  const [collection, config] = [client.db(database).collection(name), client.db('config')];
  const documents = await (type === 'timeseries'
    ? collection.find().map(({ _id, at, sensor }) => JSON.stringify([_id, at, sensor]))
    : collection.find({}, { raw: true }).map((bytes) => createHash('sha256').update(bytes).digest('hex'))
  ).toArray();
  const chunks = config.collection('chunks').find({ uuid: info.uuid }).sort({ min: 1 });
  return {
    options,
    count: documents.length,
    digest: createHash('sha256')
      .update(String(options.capped ? documents : documents.sort()))
      .digest('hex'),
    indexes: type === 'view' ? [] : (await collection.indexes()).sort((a, b) => a.name.localeCompare(b.name)),
    // A restore joins neighbouring chunks of one shard.
    ranges: (await chunks.project({ _id: 0, min: 1, shard: 1 }).toArray()).filter(
      ({ shard }, at, all) => shard !== all[at - 1]?.shard,
    ),
  };
}

/** Everything that `fill` created outside the database `trial`. */
export const describe = (host) =>
  using(open(host, ROOT), async (client) => {
    const read = (name, projection, filter = {}) =>
      client.db('config').collection(name).find(filter, { projection }).sort({ ns: 1, _id: 1 }).toArray();
    const app = open(host, { auth: { username: 'app', password: 'secret' }, authSource: 'shop' });
    const all = {
      keys: await read(
        'collections',
        { key: 1, unique: 1, noBalance: 1, permitMigrations: 1, maxChunkSizeBytes: 1 },
        { _id: { $not: /^config/ } },
      ),
      databases: await read('databases', { primary: 1 }),
      shards: (await read('shards')).map(({ _id, tags = [] }) => [_id, tags]),
      zones: await read('tags', { _id: 0 }),
      chunkSize: await read('settings', {}, { _id: 'chunksize' }),
      balancer: (await client.db('admin').command({ balancerStatus: 1 })).mode,
      concern: (await client.db('admin').command({ getDefaultRWConcern: 1 })).defaultReadConcern,
      readByApp: await using(app, () => app.db('shop').collection('orders').countDocuments()),
    };
    for (const database of ['admin', 'shop', 'other'])
      for (const info of await client.db(database).listCollections().toArray())
        if (!/^system\.(?!js)/.test(info.name))
          all[`${database}.${info.name}`] = await describeCollection(client, database, info);
    return BSON.EJSON.serialize(all, { relaxed: false });
  });
