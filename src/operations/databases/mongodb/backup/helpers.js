// Helpers for the backup scripts. This file is appended to connect.js.
const { admin, hello, loginError } = open(LOCAL);
const row = (...fields) => emit(fields.map((field) => String(field).replace(/[\t\n]/g, ' ')).join('\t'));
const local = admin.getSiblingDB('local');
const oplog = local.getCollection('oplog.rs');
const oplogEnd = (direction) => oplog.find({}, { ts: 1 }).sort({ $natural: direction }).limit(1).next().ts;

// Lists the collections that a dump holds, apart from users and roles. A time series is listed as the system.buckets
// collection that stores its data.
function collections() {
  const all = [];
  for (const { name } of promptly(admin, { listDatabases: 1, nameOnly: true }).databases) {
    if (name === 'local' || name === 'config') continue;
    const database = admin.getSiblingDB(name);
    for (const info of database.getCollectionInfos({ type: 'collection' }))
      if (!/^system\.(?!buckets\.|js$)/.test(info.name))
        all.push({
          name: `${name}.${info.name}`,
          collection: database.getCollection(info.name),
          uuid: info.info.uuid,
          options: info.options,
        });
  }
  return all;
}

// Reads the activity counters of a standalone server. Operations that may have added documents are counted separately
// from operations that may have changed, moved or removed documents.
function counters() {
  const { metrics, opcounters, pid, uptimeMillis } = promptly(admin, { serverStatus: 1 });
  const calls = (name) => Number(metrics.commands[name]?.total ?? 0);
  return {
    added:
      Number(metrics.document.inserted) +
      Number(opcounters.update) +
      calls('findAndModify') +
      calls('create') +
      calls('createIndexes'),
    changed:
      Number(metrics.document.updated) + Number(metrics.document.deleted) + calls('drop') + calls('dropDatabase'),
    epoch: `${pid}/${calls('renameCollection')}`,
    uptime: Number(uptimeMillis),
  };
}
