import { randomBytes } from 'node:crypto';
import cassandra from 'cassandra-driver';

const { quorum } = cassandra.types.consistencies;
const { FallthroughRetryPolicy } = cassandra.policies.retry;
const SCHEMA = [
  "CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}",
  'CREATE TABLE IF NOT EXISTS shop.orders (n int PRIMARY KEY)',
  'CREATE TABLE IF NOT EXISTS shop.ballast (n int PRIMARY KEY, bytes blob)',
];
let [client, prepared] = [undefined, undefined];

/** Pods come back with new addresses, so a client that fails is replaced. */
async function using(work) {
  client ??= new cassandra.Client({
    contactPoints: process.env.HOSTS.split(','),
    localDataCenter: 'dc1',
    queryOptions: { consistency: quorum, isIdempotent: true },
  });
  const current = client;
  try {
    return await work(current);
  } catch (error) {
    if (client === current) client = undefined;
    current.shutdown().catch(() => {});
    throw error;
  }
}

/** The ballast gives a decommission something to stream. */
async function prepare(session) {
  for (const statement of SCHEMA) await session.execute(statement);
  for (let n = 0; n < 1200; n++)
    await session.execute('INSERT INTO shop.ballast (n, bytes) VALUES (?, ?)', [n, randomBytes(100_000)], {
      prepare: true,
    });
}

export const execute = (statement) => using(async (session) => void (await session.execute(statement)));

/** With MARKS, the test has created the table, and each row gets a text that can be found in a backup. */
export const write = (n) =>
  using(async (session) => {
    if (process.env.MARKS) return execute(`INSERT INTO shop.orders (n, mark) VALUES (${n}, '<write ${n}>')`);
    // A write that times out leaves the ballast loading, and the next must not load it again.
    prepared ??= prepare(session).catch((error) => {
      prepared = undefined;
      throw error;
    });
    await prepared;
    await session.execute(`INSERT INTO shop.orders (n) VALUES (${n})`);
  });

export const readAll = () =>
  using(async (session) => {
    const numbers = [];
    for await (const { n } of await session.execute('SELECT n FROM shop.orders')) numbers.push(n);
    return numbers;
  });

let hasEmptyTable = false;

/** Whether every token range has a majority of its replicas up. A scan of an empty table reads each of them. */
export const hasQuorum = () =>
  using(async (session) => {
    if (!hasEmptyTable) await session.execute('CREATE TABLE IF NOT EXISTS shop.empty (n int PRIMARY KEY)');
    hasEmptyTable = true;
    try {
      await session.execute('SELECT n FROM shop.empty', [], { retry: new FallthroughRetryPolicy() });
      return true;
    } catch (error) {
      if (error.code === cassandra.types.responseErrorCodes.unavailableException) return false;
      throw error;
    }
  });
