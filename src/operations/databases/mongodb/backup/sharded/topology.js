// Prints the Topology (layout.ts) that a router sees.
const { admin, loginError } = open(LOCAL, { socketTimeoutMS: 20000, retryReads: false });
try {
  // Fall back to a secondary, so that the query succeeds even if the config servers have no primary. The backup can
  // then report that the primary is missing.
  const read = (name) => admin.getSiblingDB('config').getCollection(name).find().readPref('primaryPreferred').toArray();
  emit(
    JSON.stringify({
      config: promptly(admin, { serverStatus: 1 }).sharding.configsvrConnectionString,
      id: read('version')[0].clusterId.toHexString(),
      shards: read('shards').map(({ _id, host }) => ({ name: _id, address: host })),
    }),
  );
} catch (error) {
  throw new Error(loginError ?? error.message);
}
