// Runs after the copy. A document that exists now, and was not inserted since the survey, existed during the whole copy.
const before = env.PERDURE_REQUEST ? EJSON.parse(env.PERDURE_REQUEST) : undefined;
const counted = [];
for (const { name, collection, options } of collections()) {
  const expires =
    options.expireAfterSeconds !== undefined ||
    collection.getIndexes().some((index) => index.expireAfterSeconds !== undefined);
  counted.push({ name, count: collection.countDocuments({}), expires });
}

// Each returns a function from a collection to the most documents that it may have gained: undefined if it was not written to.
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
  const now = counters();
  if (now.epoch !== before.epoch || now.uptime < before.uptime) return () => Infinity;
  return () => (now.added === before.added && now.removed === before.removed ? undefined : now.added - before.added);
}

const gained = before === undefined ? () => undefined : hello.setName ? changesInOplog() : changesInCounters();
for (const { name, count, expires } of counted) {
  const most = gained(name);
  if (most !== undefined && most >= count) row(name, count, '-');
  else if (expires) row(name, count, 0);
  else if (most === undefined) row(name, count, count, 'exact');
  else row(name, count, count - most);
}
