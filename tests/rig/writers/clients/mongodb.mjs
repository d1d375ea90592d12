import { MongoClient } from 'mongodb';

const client = new MongoClient(process.env.URL, { serverSelectionTimeoutMS: 5000, timeoutMS: 15_000 });
const numbers = async () => (await client.connect()).db('trial').collection('numbers');
// With `majority`, a standalone server of 8.0 does not wait for its journal, even if the write asks for that.
const w = process.env.STANDALONE ? 1 : 'majority';

export async function write(n) {
  await (await numbers()).insertOne({ _id: n }, { writeConcern: { w, journal: true } });
}

export async function readAll() {
  const documents = await (await numbers()).find({}, { readConcern: { level: 'majority' } }).toArray();
  return documents.map(({ _id }) => _id);
}

/** Whether a majority of the voters is up, as the primary or else a secondary sees them. */
export async function hasQuorum() {
  const ask = (command) => client.db('admin').command({ [command]: 1 }, { readPreference: 'primaryPreferred' });
  const { config } = await ask('replSetGetConfig');
  const { members } = await ask('replSetGetStatus');
  const voters = config.members.filter(({ votes }) => votes > 0).map(({ host }) => host);
  const up = members.filter(({ name, stateStr }) => voters.includes(name) && /^(PRIMARY|SECONDARY)$/.test(stateStr));
  return up.length > voters.length / 2;
}

/** Runs a command on one member. */
export async function command(host, database, document, logsIn = true) {
  const { username, password } = client.options.credentials;
  const options = { directConnection: true, serverSelectionTimeoutMS: 5000, socketTimeoutMS: 30_000 };
  const member = new MongoClient(`mongodb://${host}`, { ...options, ...(logsIn && { auth: { username, password } }) });
  return member
    .db(database)
    .command(document, { readPreference: 'nearest' })
    .finally(() => member.close());
}
