// The stages of load.sh that need a client.
const { admin } = open(LOCAL);
const { compatibility, port, loopback, concerns } = EJSON.parse(env.PERDURE_SETTINGS);
const stage = env.PERDURE_REQUEST;

// Set the feature compatibility version to the one recorded in the backup. A new data directory defaults to the
// server's own version. If that is higher, the restored database could no longer be downgraded as the original could.
if (stage === 'compatibility') {
  const { version } = admin.runCommand({ getParameter: 1, featureCompatibilityVersion: 1 }).featureCompatibilityVersion;
  const confirmation = Number.parseInt(version, 10) >= 7 ? { confirm: true } : {};
  if (version !== compatibility) admin.runCommand({ setFeatureCompatibilityVersion: compatibility, ...confirmation });
}
if (stage === 'initiate') {
  admin.runCommand({ replSetInitiate: { _id: env.PERDURE_SET, members: [{ _id: 0, host: LOCAL }] } });
  while (!admin.runCommand({ hello: 1 }).isWritablePrimary) sleep(200);
  if (concerns) admin.runCommand({ setDefaultRWConcern: 1, ...concerns });
}
if (stage === 'rename') {
  const host = `${loopback || !env.PERDURE_HOST ? 'localhost' : env.PERDURE_HOST}:${port}`;
  const configs = admin.getSiblingDB('local').getCollection('system.replset');
  if (configs.updateOne({}, { $set: { 'members.0.host': host } }).matchedCount !== 1)
    throw new Error('the replica set has no configuration');
}
