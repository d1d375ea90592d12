// Runs in the writer's pod. Each function stores `count` values of 10 kB through a database's driver.
import { randomBytes } from 'node:crypto';
import { promisify } from 'node:util';

const BATCH = 50;

/** Hexadecimal digits compress to about half. */
async function inBatches(count, store) {
  for (let first = 0; first < count; first += BATCH)
    await store(Array.from({ length: BATCH }, (_, n) => [first + n, randomBytes(5000).toString('hex')]));
}

const oneByOne = (count, store) => inBatches(count, (rows) => Promise.all(rows.map((row) => store(...row))));
const driver = async (name) => (await import(name)).default;

async function redis(count, host) {
  const client = new (await driver('ioredis')).Cluster([{ host }], { redisOptions: { password: 'change-me' } });
  await oneByOne(count, (n, value) => client.set(`${n}`, value));
}

async function zookeeper(count, host) {
  const client = (await driver('node-zookeeper-client')).createClient(host);
  client.connect();
  await oneByOne(count, (n, value) => promisify(client.create).call(client, `/${n}`, Buffer.from(value)));
  client.close();
}

async function mysql(count, host) {
  const client = await (await driver('mysql2/promise')).createConnection({
    host,
    user: 'root',
    password: 'change-me',
    allowPublicKeyRetrieval: true,
  });
  await client.query('SET sql_log_bin = 0');
  await client.query('CREATE DATABASE IF NOT EXISTS bench');
  await client.query('CREATE TABLE IF NOT EXISTS bench.filler (n INT PRIMARY KEY, value TEXT)');
  // Halves fit into InnoDB's pages.
  const halves = ([n, value]) => [0, 1].map((half) => [2 * n + half, value.slice(half * 5000).slice(0, 5000)]);
  await inBatches(count, (rows) => client.query('REPLACE INTO bench.filler VALUES ?', [rows.flatMap(halves)]));
}

async function search(count, host) {
  async function send(method, path, ...lines) {
    const body = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
    const response = await fetch(`http://${host}:9200/${path}`, {
      method,
      body,
      headers: { 'content-type': 'application/json' },
    });
    const result = await response.json();
    if (!response.ok || result.errors) throw new Error(JSON.stringify(result).slice(0, 500));
  }
  await fetch(`http://${host}:9200/filler`, { method: 'DELETE' });
  await send('PUT', 'filler', { mappings: { dynamic: false }, settings: { number_of_replicas: 0 } });
  await inBatches(count, (rows) =>
    send('POST', 'filler/_bulk', ...rows.flatMap(([, value]) => [{ index: {} }, { value }])),
  );
  await send('POST', 'filler/_flush');
}

async function kafka(count, host) {
  const sasl = { mechanism: 'plain', username: 'admin', password: 'change-me' };
  const client = new (await driver('kafkajs')).Kafka({ brokers: [`${host}:9092`], sasl });
  const [admin, producer] = [client.admin(), client.producer()];
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: [{ topic: 'filler' }] });
  await inBatches(count, (rows) => producer.send({ topic: 'filler', messages: rows.map(([, value]) => ({ value })) }));
}

async function cassandra(count, host) {
  const client = new (await driver('cassandra-driver')).Client({ contactPoints: [host], localDataCenter: 'dc1' });
  await client.execute(
    "CREATE KEYSPACE IF NOT EXISTS bench WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}",
  );
  await client.execute(
    "CREATE TABLE IF NOT EXISTS bench.filler (n int PRIMARY KEY, value text) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}",
  );
  const insert = 'INSERT INTO bench.filler (n, value) VALUES (?, ?)';
  await oneByOne(count, (...row) => client.execute(insert, row, { prepare: true, isIdempotent: true }));
}

let running;

/** Runs one of the functions above. A request times out after a minute, so a repeated request waits for the same run. */
export function once(name, ...args) {
  running ??= { redis, zookeeper, mysql, search, kafka, cassandra }[name](...args).catch((error) => {
    running = undefined;
    throw error;
  });
  return running;
}
