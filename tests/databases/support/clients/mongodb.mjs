import { MongoClient } from 'mongodb';

const client = new MongoClient(process.env.URL, { serverSelectionTimeoutMS: 5000, timeoutMS: 15_000 });
const numbers = async () => (await client.connect()).db('trial').collection('numbers');

export async function write(n) {
  await (await numbers()).insertOne({ _id: n }, { writeConcern: { w: 'majority', journal: true } });
}

export async function readAll() {
  const documents = await (await numbers()).find({}, { readConcern: { level: 'majority' } }).toArray();
  return documents.map(({ _id }) => _id);
}
