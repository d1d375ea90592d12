// Reads every collection through a router at one cluster time. The reads take no lock and change no setting.
const { createHash } = require('node:crypto');
const UNDECODED = { fieldsAsRaw: { firstBatch: true, nextBatch: true } };
// The socket timeout of the dump. Without it, a snapshot read would wait forever for a shard that cannot commit writes.
const STALLED_MS = 120000;
const HISTORY_LOST = ['SnapshotTooOld', 'StaleChunkHistory'];

function writeFrame(parts) {
  const frame = Buffer.concat([Buffer.alloc(4), ...parts]);
  frame.writeUInt32LE(frame.length - 4);
  for (let at = 0; at < frame.length; ) at += fs.writeSync(STREAM, frame, at);
}

// Passes a collection's BSON documents to `take` in batches, and returns the collection's CountRow. The checksum is a
// sum of hashes, so the order of the documents does not matter. A time series gets no checksum, because the field order
// in its documents depends on how the server has grouped them into buckets.
async function scan(router, collection, readConcern, wantsChecksum, take) {
  const { ns, database, name, type } = collection;
  const hasChecksum = wantsChecksum && type !== 'timeseries';
  let [count, sum] = [0, 0];
  for await (const batch of batchesOf(router, database, { find: name, readConcern }, UNDECODED)) {
    count += batch.length;
    for (const document of hasChecksum ? batch : [])
      sum = (sum + createHash('sha256').update(document).digest().readUIntBE(0, 6)) % 2 ** 48;
    if (batch.length > 0) take(batch);
  }
  return (expires(collection) ? [ns, count, 0] : [ns, count, count, 'exact', hasChecksum ? sum : '']).map(String);
}

function explainLostHistory(error) {
  if (!HISTORY_LOST.includes(error.codeName)) throw error;
  throw new Error(
    `the snapshot expired during the copy (${error.codeName}). Set the parameter minSnapshotHistoryWindowInSeconds of every shard and config server to more than a backup takes`,
  );
}

// Writes the backup, and returns a Summary (save.ts).
async function dump({ checksums, snapshotsCapped }) {
  const router = await connect(LOCAL, { socketTimeoutMS: STALLED_MS, retryReads: false });
  const shardCollections = await listShardCollections(router);
  const { schema, readConcern } = await chooseSnapshot(router);
  const catalog = await readCatalog(router, schema, readConcern, shardCollections).catch(explainLostHistory);
  writeFrame([Buffer.from(textOf(catalog))]);
  const { collections } = catalog;
  const live = collections.filter(({ options }) => options.capped && !snapshotsCapped);
  const counts = [];
  for (const each of collections.filter(({ type }) => type !== 'view')) {
    const concern = live.includes(each)
      ? { level: 'majority', afterClusterTime: readConcern.atClusterTime }
      : readConcern;
    counts.push(await about(each, scan(router, each, concern, checksums, writeFrame).catch(explainLostHistory)));
    writeFrame([]);
  }
  // Fail if the schema has changed since the snapshot. A collection that was dropped, renamed or moved in the meantime
  // may have been read as empty.
  const changed = firstChanged(schema, await readSchema(router));
  if (changed) throw new Error(`the schema of ${changed.ns} changed during the copy. Back up again after the change`);
  return {
    counts,
    live: live.map(({ ns }) => ns),
    expiring: collections.filter(expires).map(({ ns }) => ns),
    omitted: [...collections.flatMap(({ omitted }) => omitted), ...strayCollections(shardCollections, schema)],
    shards: catalog.shards.map(({ _id }) => _id),
    logsIn: router.isLoggedIn,
  };
}

async function count({ checksums }) {
  const router = await connect();
  const counts = [];
  for (const each of (await readSchema(router)).filter(({ type }) => type !== 'view'))
    counts.push(await scan(router, each, { level: 'majority' }, checksums, () => {}));
  return counts;
}
