// Loads a backup through a router. The steps follow MongoDB's manual: stop the balancer, shard the empty collections,
// run mongorestore, and start the balancer. A retry keeps the existing documents, because clients may have written some
// of them since the first attempt.
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { pipeline } = require('node:stream/promises');
const SIMPLE = { collation: { locale: 'simple' } };
const temporaryZone = (shard) => `perdure-restore-${shard}`;

function readBytes(length) {
  const bytes = Buffer.allocUnsafe(length);
  for (let at = 0; at < length; ) {
    const read = fs.readSync(STREAM, bytes, at, length - at);
    if (read === 0) throw new Error('the backup ends too early');
    at += read;
  }
  return bytes;
}

const readFrame = () => readBytes(readBytes(4).readUInt32LE());

function* framesFrom(first) {
  for (let frame = first; frame.length > 0; frame = readFrame()) yield frame;
}

async function createIndexes({ client }, { database, name, options }, wanted) {
  // An index without a collation must not inherit the collection's collation.
  const indexes = wanted
    .filter((index) => index.name !== '_id_' && !index.clustered)
    .map(({ ns: _, ...index }) => ({ ...(options.collation && SIMPLE), ...index }));
  if (indexes.length > 0) await client.db(database).command({ createIndexes: name, indexes, ...MAJORITY });
}

// Returns the key to pass to shardCollection. For a time series, the config servers store the key with the internal
// field names of the buckets, such as meta.city. shardCollection expects the user's field names, such as sensor.city.
function shardKeyOf({ sharded: { key }, options: { timeseries } }) {
  if (!timeseries) return key;
  const fieldOf = (path) => (path.startsWith('control.') ? timeseries.timeField : timeseries.metaField + path.slice(4));
  return new Map(Object.entries(key).map(([path, kind]) => [fieldOf(path), kind]));
}

// Shards a collection, and gives each shard the key ranges that it had in the source. When an empty collection is
// sharded, MongoDB places its first chunks according to its zones. So each range is assigned to a temporary zone that
// contains only the right shard, and no chunk has to migrate.
async function shard(router, collection, zones) {
  const { config, run } = router;
  const { ns, database, name, sharded, ranges, indexes, options } = collection;
  // The config servers know a time series by the name of its buckets collection.
  const tracked = options.timeseries ? `${database}.system.buckets.${name}` : ns;
  if ((await config.collection('collections').findOne({ _id: tracked, unsplittable: { $ne: true } })) === null) {
    const fields = Object.keys(sharded.key);
    const startsWithKey = ({ key }) => fields.every((field, at) => Object.keys(key)[at] === field);
    await createIndexes(router, collection, options.timeseries ? indexes : indexes.filter(startsWithKey));
    for (const { min, max, shard } of ranges)
      await run({ updateZoneKeyRange: ns, min, max, zone: temporaryZone(shard) });
    // MongoDB accepts some zone ranges of a time series only before the time series is sharded.
    for (const zone of zones) if (options.timeseries && zone.ns === tracked) await assignZone(router, zone);
    await run({
      shardCollection: ns,
      key: shardKeyOf(collection),
      unique: sharded.unique === true,
      ...(options.collation && SIMPLE),
    });
  }
  for (const { min, max } of ranges) await run({ updateZoneKeyRange: ns, min, max, zone: null });
  if (sharded.noBalance)
    await config.collection('collections').updateOne({ _id: tracked }, { $set: { noBalance: true } }, MAJORITY);
  if (sharded.permitMigrations === false) await run({ setAllowMigrations: tracked, allowMigrations: false });
  if (sharded.maxChunkSizeBytes)
    await run({ configureCollectionBalancing: tracked, chunkSize: Number(sharded.maxChunkSizeBytes) / 2 ** 20 });
}

const assignZone = ({ run }, { ns, min, max, tag }) =>
  about({ ns }, run({ updateZoneKeyRange: ns, min, max, zone: tag }));

// Drops the indexes that MongoDB added to a new collection by itself, if the source did not have them.
async function dropAutomaticIndexes({ client }, { database, name, indexes }) {
  const collection = client.db(database).collection(name);
  for (const index of await collection.listIndexes().toArray())
    if (!indexes.some((each) => each.name === index.name))
      await collection.dropIndex(index.name).catch((error) => {
        if (error.codeName !== 'CannotDropShardKeyIndex') throw error;
      });
}

async function create(router, collection, isPresent, zones) {
  const { database, name, options, sharded } = collection;
  if (!isPresent) await router.client.db(database).command({ create: name, ...options, ...MAJORITY });
  if (sharded) await shard(router, collection, zones);
  if (!isPresent && (sharded || options.timeseries)) await dropAutomaticIndexes(router, collection);
}

// Skips a time series that an earlier run has loaded, and fails if that load is incomplete. A time series has no unique
// index, so loading it again would duplicate its measurements.
async function skipLoadedSeries(series, first) {
  let saved = 0;
  for (const frame of framesFrom(first)) for (let at = 0; at < frame.length; at += frame.readUInt32LE(at)) saved++;
  if (Number(await series.countDocuments()) < saved)
    throw new Error('this time series is partly loaded. Drop it, and repeat the restore');
}

// mongorestore's stdin carries the documents, so it cannot also carry the password. The password is passed in a
// configuration file instead, which is really a pipe.
const MONGORESTORE = 'exec 4<&0; printf %s "$SETTINGS" | mongorestore --config=/dev/fd/3 "$@" - 3<&0 <&4';

async function loadDocuments({ client, isLoggedIn }, { database, name, type }) {
  const first = readFrame();
  if (first.length === 0) return;
  const isEmpty = (await client.db(database).collection(name).findOne({}, { raw: true })) === null;
  if (!isEmpty && type === 'timeseries') return skipLoadedSeries(client.db(database).collection(name), first);
  const usesTls = env.PERDURE_TLS === 'true';
  const options = [
    [`--host=${LOCAL}`, `--db=${database}`, `--collection=${name}`],
    type === 'timeseries' ? [] : '--bypassDocumentValidation',
    // If an earlier run has loaded some documents, they now cause duplicate key errors. Leave out --stopOnError in that
    // case, so that mongorestore skips those documents.
    isEmpty ? '--stopOnError' : [],
    isLoggedIn ? [`--username=${env.PERDURE_USERNAME}`, '--authenticationDatabase=admin'] : [],
    usesTls ? ['--ssl', '--tlsInsecure'] : [],
    usesTls && env.PERDURE_TLS_CERT ? `--sslPEMKeyFile=${env.PERDURE_TLS_CERT}` : [],
  ];
  const child = spawn('sh', ['-c', MONGORESTORE, 'sh', ...options.flat()], {
    env: { ...env, SETTINGS: JSON.stringify(isLoggedIn ? { password: env.PERDURE_PASSWORD } : {}) },
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (text) => {
    log = (log + text).slice(-1000);
  });
  const [closed, sent] = await Promise.allSettled([once(child, 'close'), pipeline(framesFrom(first), child.stdin)]);
  if (closed.value?.[0] !== 0) throw closed.reason ?? new Error(`mongorestore failed: ${log}`);
  if (sent.reason) throw sent.reason;
}

// Adds the backup's users and roles, with the command that mongorestore uses. The user that this script is logged in as
// is treated differently:
// - It keeps its current ID and password, so that this connection and the restored Secret stay valid.
// - It gets its saved roles only in the last step, because those roles may not permit a restore.
async function loadUsers({ client, run, isLoggedIn }, { users, roles }, configServer) {
  const admin = client.db('admin');
  const own = isLoggedIn && (await admin.collection('system.users').findOne({ _id: `admin.${env.PERDURE_USERNAME}` }));
  const withLogin = (user) =>
    user._id === own?._id ? { ...user, userId: own.userId, credentials: own.credentials, roles: own.roles } : user;
  const merged = users.map(withLogin);
  const saved = users.find(({ _id }) => _id === own?._id);
  if (own && !saved) merged.push(own);
  const staged = Object.entries({ perdure_users: merged, perdure_roles: roles }).filter(
    ([, documents]) => documents.length > 0,
  );
  if (staged.length === 0) return;
  for (const [name, documents] of staged) {
    await admin.collection(name).deleteMany({}, MAJORITY);
    await admin.collection(name).insertMany(documents, MAJORITY);
  }
  await run({
    _mergeAuthzCollections: 1,
    ...(merged.length > 0 && { tempUsersCollection: 'admin.perdure_users' }),
    ...(roles.length > 0 && { tempRolesCollection: 'admin.perdure_roles' }),
    ...{ db: '', drop: true, ...MAJORITY },
  });
  // Drop the staging collections directly on the config servers' primary, because a router refuses to drop a collection
  // in the admin database.
  const { primary } = await (await connect(configServer)).run({ hello: 1 });
  const direct = await connect(primary);
  for (const [name] of staged) await direct.run({ drop: name, ...MAJORITY });
  if (saved) await run({ updateUser: saved.user, roles: saved.roles, ...MAJORITY });
}

async function loadSettings({ config, run }, { shards, zones, settings, concerns }) {
  for (const { _id } of shards) await run({ removeShardFromZone: _id, zone: temporaryZone(_id) });
  for (const zone of zones)
    if ((await config.collection('tags').findOne({ ns: zone.ns, min: zone.min })) === null)
      await assignZone({ run }, zone);
  if (Object.keys(concerns).length > 0) await run({ setDefaultRWConcern: 1, ...concerns });
  if (!settings.some(({ _id }) => _id === 'balancer')) await run({ balancerStart: 1 });
  for (const each of settings)
    await config.collection('settings').replaceOne({ _id: each._id }, each, { upsert: true, ...MAJORITY });
}

// If a restore is killed, its load keeps running in the pod until it has used up its input. Take a lock, so that a new
// load waits for the old load to end. The lock is an abstract Unix socket, which the kernel frees when its process
// exits.
async function awaitEarlierLoad() {
  for (; ; await pause(1000))
    try {
      return await once(require('node:net').createServer().listen('\0perdure-mongodb-load').unref(), 'listening');
    } catch (error) {
      if (error.code !== 'EADDRINUSE') throw error;
    }
}

async function load({ configServer }) {
  await awaitEarlierLoad();
  const router = await connect();
  const { client, run } = router;
  const catalog = EJSON.parse(readFrame().toString(), { relaxed: false });
  await run({ balancerStop: 1 });
  for (const { _id, tags = [] } of catalog.shards)
    for (const zone of [temporaryZone(_id), ...tags]) await run({ addShardToZone: _id, zone });
  const present = await router.config.collection('databases').distinct('_id');
  for (const { _id, primary } of catalog.databases)
    if (!present.includes(_id)) await run({ enableSharding: _id, primaryShard: primary });
  for (const each of catalog.collections) {
    const [found] = await client.db(each.database).listCollections({ name: each.name }, EXACT).toArray();
    await about(
      each,
      create(router, each, found !== undefined && textOf(found.options) === textOf(each.options), catalog.zones),
    );
  }
  for (const each of catalog.collections.filter(({ type }) => type !== 'view')) {
    await about(each, loadDocuments(router, each));
    await about(each, createIndexes(router, each, each.indexes));
  }
  await loadSettings(router, catalog);
  await loadUsers(router, catalog, configServer);
  return true;
}
