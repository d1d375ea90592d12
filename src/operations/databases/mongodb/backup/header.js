// Prints two lines:
// 1. Whether mongodump must log in, and a hash of the schema.
// 2. The backup's header, with the server settings that a restore needs.
const { storage } = promptly(admin, { getCmdLineOpts: 1 }).parsed;
const { version } = promptly(admin, { getParameter: 1, featureCompatibilityVersion: 1 }).featureCompatibilityVersion;
const settings = {
  compatibility: version,
  port: Number(env.PERDURE_PORT),
  loopback: /^(localhost|127\.0\.0\.1):/.test(hello.me),
};
let oplogMegabytes = 0;
if (hello.setName) {
  const concerns = promptly(admin, { getDefaultRWConcern: 1 });
  for (const name of ['defaultReadConcern', 'defaultWriteConcern'])
    if (concerns[`${name}Source`] === 'global') settings.concerns = { ...settings.concerns, [name]: concerns[name] };
  oplogMegabytes = Math.ceil(Number(promptly(local, { collStats: 'oplog.rs' }).maxSize) / 2 ** 20);
  // mongodump's copy of the oplog starts with the last entry written before the dump. The dump fails if that entry is a
  // rename, a change to a user, or a change to the compatibility version. If it might be one of those, append a no-op
  // for mongodump to start from.
  const last = oplog.find({}, { op: 1, ns: 1 }).sort({ $natural: -1 }).limit(1).next();
  if (last.op === 'c' || last.ns.startsWith('admin.'))
    try {
      promptly(admin, { appendOplogNote: 1, data: { msg: 'perdure backup' }, writeConcern: { w: 1, j: true } });
    } catch {
      // A locked server refuses the no-op entry. Ignore that error: if the last oplog entry is a problem, mongodump
      // reports it.
    }
}
const layout = [storage?.directoryPerDB, storage?.wiredTiger?.engineConfig?.directoryForIndexes].map(
  (each) => each === true,
);
const schema = require('node:crypto').createHash('sha256');
if (!hello.setName)
  for (const { name, uuid, options, collection } of collections().sort((a, b) => (a.name < b.name ? -1 : 1)))
    schema.update(EJSON.stringify([name, uuid, options, collection.getIndexes()]));
emit(`${env.PERDURE_PASSWORD && !loginError ? 'login' : 'anonymous'} ${schema.digest('hex')}`);
emit(['perdure-mongodb', hello.setName ?? '', oplogMegabytes, ...layout, EJSON.stringify(settings)].join('|'));
