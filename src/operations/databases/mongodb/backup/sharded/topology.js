// Prints the Topology (layout.ts) that a router sees.
const { admin, loginError } = open(LOCAL, { socketTimeoutMS: 20000, retryReads: false });
try {
  // Allow reads from a secondary. If the config servers have no primary, this query then still succeeds, and the backup
  // can report the missing primary as the problem.
  const read = (name) => admin.getSiblingDB('config').getCollection(name).find().readPref('primaryPreferred').toArray();
  emit(
    JSON.stringify({
      config: admin.runCommand({ serverStatus: 1 }).sharding.configsvrConnectionString,
      id: read('version')[0].clusterId.toHexString(),
      shards: read('shards').map(({ _id, host }) => ({ name: _id, address: host })),
    }),
  );
} catch (error) {
  throw new Error(loginError ?? error.message);
}
