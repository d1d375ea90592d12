// Prints the Topology (layout.ts) that a router sees.
const { admin, loginError } = open(LOCAL, { socketTimeoutMS: 20000, retryReads: false });
try {
  // A secondary may answer, so that config servers without a primary can be reported as such.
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
