// Counts the documents after the dump, and works out how many of them the dump must contain: the current count, minus
// the inserts since the dump began.
//
// survey.js recorded `before` ahead of the dump. For a replica set, it is an oplog position. For a standalone server,
// it holds the server's write counters.
const before = env.PERDURE_REQUEST ? EJSON.parse(env.PERDURE_REQUEST) : undefined;
// Sums a hash of each document's BSON, so the order of the documents does not matter. The code is a string because
// mongosh rewrites ordinary code, which makes it slow.
const newChecksum = new Function(
  'createHash',
  `let count = 0, sum = 0;
  const add = (bson) => { count++; sum = (sum + createHash('sha256').update(bson).digest().readUIntBE(0, 6)) % 2 ** 48; };
  return { add, result: () => ({ count, checksum: sum }) };`,
);
function scan(collection) {
  const { add, result } = newChecksum(require('node:crypto').createHash);
  collection.find({}, {}, { raw: true }).forEach(add);
  return result();
}

// Returns a lookup from a collection's name to an upper bound on its inserts since the dump began. The lookup gives
// undefined if the collection had no writes at all.
function changesInOplog() {
  const operations = { $cond: [{ $isArray: '$o.applyOps' }, '$o.applyOps', [{ op: '$op', ns: '$ns' }]] };
  const pipeline = [
    { $match: { ts: { $gt: before }, op: { $ne: 'n' }, 'o.commitTransaction': { $exists: false } } },
    { $project: { operations } },
    { $unwind: '$operations' },
    { $group: { _id: '$operations.ns', inserts: { $sum: { $cond: [{ $eq: ['$operations.op', 'i'] }, 1, 0] } } } },
  ];
  const inserts = new Map(
    oplog
      .aggregate(pipeline)
      .toArray()
      .map((group) => [group._id, group.inserts]),
  );
  const oldest = oplogEnd(1);
  if (oldest.t > before.t || (oldest.t === before.t && oldest.i > before.i)) return () => Infinity;
  // After a command such as create or renameCollection, any collection of that database may be new.
  const renamed = oplog.distinct('o.to', { ts: { $gt: before }, op: 'c' });
  return (name) => (inserts.has(`${name.split('.')[0]}.$cmd`) || renamed.includes(name) ? Infinity : inserts.get(name));
}

function changesInCounters() {
  // A statement updates the document counters only when it ends, so running writes are checked too.
  const isWriting = promptly(admin, { currentOp: 1, op: { $in: ['insert', 'update', 'remove'] } }).inprog.length > 0;
  const now = counters();
  if (now.epoch !== before.epoch || now.uptime < before.uptime) return () => Infinity;
  const isIdle = !isWriting && now.added === before.added && now.changed === before.changed;
  return () => (isIdle ? undefined : now.added - before.added);
}

const changes = () => (before === undefined ? () => undefined : hello.setName ? changesInOplog() : changesInCounters());
const wantsChecksums = before !== undefined || env.PERDURE_CHECKSUMS === 'true';
const gainedInCopy = changes();
const counted = [];
for (const { name, collection, options } of collections()) {
  const expires =
    options.expireAfterSeconds !== undefined ||
    collection.getIndexes().some((index) => index.expireAfterSeconds !== undefined);
  const onlyCounts = !wantsChecksums || expires || gainedInCopy(name) !== undefined;
  counted.push({ name, expires, ...(onlyCounts ? { count: collection.countDocuments({}) } : scan(collection)) });
}

const gained = changes();
for (const { name, count, expires, checksum = '' } of counted) {
  const most = gained(name);
  if (most !== undefined && most >= count) row(name, count, '-');
  else if (expires) row(name, count, 0);
  else if (most === undefined) row(name, count, count, 'exact', checksum);
  else row(name, count, count - most);
}
