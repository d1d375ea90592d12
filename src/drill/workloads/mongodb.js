// This script is appended to src/operations/databases/mongodb/connect.js. PERDURE_REQUEST names the function to run.
const COLLECTION = 'writes';

function direct(address) {
  const { admin, hello, loginError } = open(address);
  if (loginError) throw new Error(loginError);
  admin.getMongo().setReadPref('primaryPreferred');
  return { admin, hello, data: admin.getSiblingDB('perdure_drill') };
}

// Finds the primary as an application's driver does. Writes use the cluster's default write concern.
function throughSeeds() {
  const options = {
    serverSelectionTimeoutMS: 2000,
    connectTimeoutMS: 2000,
    socketTimeoutMS: 2500,
    heartbeatFrequencyMS: 1000,
  };
  if (env.PERDURE_REPLICA_SET) options.replicaSet = env.PERDURE_REPLICA_SET;
  if (env.PERDURE_TLS === 'true') Object.assign(options, { tls: true, tlsInsecure: true });
  if (env.PERDURE_TLS === 'true' && env.PERDURE_TLS_CERT) options.tlsCertificateKeyFile = env.PERDURE_TLS_CERT;
  const user = encodeURIComponent(env.PERDURE_USERNAME);
  const login = env.PERDURE_PASSWORD ? `${user}:${encodeURIComponent(env.PERDURE_PASSWORD)}@` : '';
  const admin = new Mongo(`mongodb://${login}${env.PERDURE_SEEDS}/?${new URLSearchParams(options)}`).getDB('admin');
  return { admin, data: admin.getSiblingDB('perdure_drill') };
}

async function serve() {
  let server;
  for await (const word of require('node:readline').createInterface({
    input: require('node:fs').createReadStream('', { fd: 3 }),
  })) {
    try {
      server ??= env.PERDURE_SEEDS ? throughSeeds() : direct(`${env.PERDURE_HOST}:${env.PERDURE_PORT}`);
      // Use `runCommand`, which the driver never retries. With retries, the first attempt could store the value and the
      // second could be refused, so a stored write would be reported as refused.
      const reply =
        word === 'hello'
          ? server.admin.runCommand({ hello: 1 })
          : server.data.runCommand({ insert: COLLECTION, documents: [{ value: Number(word) }] });
      const problem = reply.writeConcernError ?? reply.writeErrors?.[0];
      if (problem) print(`unknown ${word} ${problem.errmsg}`);
      else print(word !== 'hello' || reply.isWritablePrimary ? `ok ${word}` : `refused ${word} not the primary`);
    } catch (error) {
      const isRefusal = error.codeName === 'NotWritablePrimary' && !error.result?.writeConcernError;
      print(`${isRefusal ? 'refused' : 'unknown'} ${word} ${error.message.replaceAll('\n', ' ')}`);
    }
  }
}

function prepare() {
  const { hello, data } = direct(LOCAL);
  if (!data.getCollectionNames().includes(COLLECTION)) data.createCollection(COLLECTION);
  emit(`@PERDURE_REPLICA_SET=${hello.setName ?? ''}`);
}

function read() {
  const { hello, data } = direct(LOCAL);
  if (hello.arbiterOnly) return emit('arbiter');
  for (const { value } of data[COLLECTION].find().toArray()) emit(value);
}

function settings() {
  const { admin, hello } = direct(LOCAL);
  if (!hello.setName) return emit('@replication.replSetName=');
  const { w, j } = admin.runCommand({ getDefaultRWConcern: 1 }).defaultWriteConcern ?? { w: 1 };
  const { config } = admin.runCommand({ replSetGetConfig: 1 });
  emit(`@defaultWriteConcern.w=${w}`);
  emit(`@defaultWriteConcern.j=${j ?? 'unset'}`);
  emit(`@writeConcernMajorityJournalDefault=${config.writeConcernMajorityJournalDefault}`);
}

({ serve, prepare, read, settings })[env.PERDURE_REQUEST]();
