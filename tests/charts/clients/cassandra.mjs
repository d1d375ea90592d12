import cassandra from 'cassandra-driver';

const replication = "replication = {'class': 'SimpleStrategy', 'replication_factor': 1}";
let client;

/** Pods come back with new addresses, so a client that fails is replaced. */
async function execute(statement) {
  client ??= new cassandra.Client({
    contactPoints: [process.env.HOST],
    localDataCenter: 'datacenter1',
    isMetadataSyncEnabled: false,
  });
  const current = client;
  return current.execute(statement).catch((error) => {
    if (client === current) client = undefined;
    current.shutdown().catch(() => {});
    throw error;
  });
}

// Each row has one replica, so a row is lost if a restore or a scale-down misses the data of any node.
await execute(`CREATE KEYSPACE IF NOT EXISTS shop WITH ${replication}`);
await execute('CREATE TABLE IF NOT EXISTS shop.orders (n int PRIMARY KEY)');

export const write = (n) => execute(`INSERT INTO shop.orders (n) VALUES (${n})`);

export async function readAll() {
  const numbers = [];
  for await (const { n } of await execute('SELECT n FROM shop.orders')) numbers.push(n);
  return numbers;
}

export async function lowerReplication() {
  for (const name of ['system_distributed', 'system_traces'])
    await execute(`ALTER KEYSPACE ${name} WITH ${replication}`);
}
