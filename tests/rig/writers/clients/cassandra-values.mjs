import cassandra from 'cassandra-driver';

const clientOf = (namespace) =>
  new cassandra.Client({
    contactPoints: [`cassandra.${namespace}.svc.cluster.local`],
    localDataCenter: 'dc1',
    isMetadataSyncEnabled: false,
    socketOptions: { readTimeout: 60_000 },
    queryOptions: { consistency: cassandra.types.consistencies.all },
  });

export async function execute(statements, namespace = 'source') {
  const client = clientOf(namespace);
  try {
    const results = [];
    for (const statement of statements) results.push((await client.execute(statement)).rows);
    return results;
  } finally {
    await client.shutdown();
  }
}

export const ready = () => execute(['SELECT * FROM system_auth.roles']);

const BYTES = `0x${Buffer.from(Array.from({ length: 256 }, (_, n) => n)).toString('hex')}`;

// With one replica, a row is found only if its node has its tokens again. The table's name is also that of a directory.
export const seed = () =>
  execute([
    "CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}",
    'CREATE TABLE shop.snapshots (n int PRIMARY KEY)',
    'CREATE TYPE shop.place (city text, zip int)',
    'CREATE TABLE shop."Odd" (id int PRIMARY KEY, "a b😀" blob, kind text, places map<text, frozen<place>>)',
    'CREATE INDEX ON shop."Odd" (kind)',
    'CREATE TABLE shop.peers (id int PRIMARY KEY, hits counter)',
    ...Array.from({ length: 20 }, (_, id) => [
      `INSERT INTO shop."Odd" (id, "a b😀", kind, places) VALUES (${id}, ${BYTES}, 'k${id % 2}', {'ä\n''': {zip: ${id}}})`,
      `UPDATE shop.peers SET hits = hits + ${id} WHERE id = ${id}`,
    ]).flat(),
    'DELETE FROM shop."Odd" WHERE id = 7',
  ]);

export const dump = (namespace) =>
  execute(
    [
      'SELECT JSON id, "a b😀", kind, places, writetime(kind) FROM shop."Odd"',
      `SELECT id FROM shop."Odd" WHERE kind = 'k1'`,
      'SELECT JSON * FROM shop.peers',
      'SELECT JSON * FROM system_auth.roles',
      'DESCRIBE KEYSPACE shop',
    ],
    namespace,
  );

let writer;

export function write(n, namespace) {
  const statement = `INSERT INTO shop.snapshots (n) VALUES (${n})`;
  if (namespace) return execute([statement], namespace);
  writer ??= clientOf('source');
  return writer.execute(statement);
}

export const readAll = async (namespace) =>
  (await execute(['SELECT n FROM shop.snapshots'], namespace))[0].map(({ n }) => n);
