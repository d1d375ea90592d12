// The start of every program in programs.ts.
const fs = require('node:fs');
const { Buffer } = require('node:buffer');
const pause = require('node:timers/promises').setTimeout;

// The file descriptor for writing or reading the backup. A backup is a series of frames, each with a 32-bit length. The
// first frame is the catalog in Extended JSON. Then come the collections, as frames of BSON documents. An empty frame
// marks the end of each collection.
const STREAM = 3;
// These options keep the BSON type of every value.
const EXACT = { promoteValues: false, promoteLongs: false, bsonRegExp: true };
const MAJORITY = { writeConcern: { w: 'majority' } };
const textOf = (value) => EJSON.stringify(value, undefined, 0, { relaxed: false });

async function connect(address = LOCAL, options = {}) {
  const { admin, loginError, usesKey } = await open(address, {
    serverSelectionTimeoutMS: 10000,
    connectTimeoutMS: 10000,
    ...options,
  });
  const client = admin.getMongo()._serviceProvider?.mongoClient;
  if (client === undefined) throw new Error('this version of mongosh does not give access to its driver');
  return {
    client,
    config: client.db('config'),
    run: (command) => client.db('admin').command(command),
    isLoggedIn: Boolean(env.PERDURE_PASSWORD) && loginError === undefined && !usesKey,
  };
}

// If the promise `work` rejects, prefixes the error message with the collection's name.
const about = ({ ns }, work) =>
  work.catch((error) => {
    throw new Error(`${ns}: ${error.message}`);
  });
