import type { Peer, Session } from '../../operations/databases/driver.ts';
import { CREDENTIALS, shell } from '../../operations/databases/shell/script.ts';
import {
  ACKNOWLEDGED,
  clientScript,
  isOneOf,
  printVariables,
  runClient,
  SLOW,
  unknown,
  variablesIn,
} from './shared.ts';
import type { Exchange, Login, Workload } from './workload.ts';

const TABLE = 'perdure_drill.writes';
const MAX_REPLICAS = 3;

/**
 * A script that finds the CQL port and credentials in a member's environment. The DataPolicy cannot supply them,
 * because its port and credentials are for JMX. A server without authentication ignores the credentials.
 */
const LOGIN = `secret CASSANDRA_PASSWORD
user=\${CASSANDRA_USER:-cassandra} secret=\${secret:-cassandra} port=\${CASSANDRA_CQL_PORT_NUMBER:-9042}
${printVariables('user', 'secret', 'port')}`;

const CQLSH =
  'HOME=/tmp PYTHONUNBUFFERED=1 cqlsh --no-color -u "$user" -p "$secret" "$@" "$PERDURE_HOST" "$PERDURE_PORT"';

async function loginOf(session: Session, member: Peer): Promise<Login> {
  const { port, ...env } = variablesIn(await session.exec(member, shell([CREDENTIALS, LOGIN]), SLOW));
  return { port: Number(port), env };
}

const cql = (session: Session, member: Peer, login: Login, statements: string): Promise<string> =>
  runClient(session, member, login, CQLSH, '--request-timeout=50', '-e', statements);

/**
 * Builds the request for one statement. cqlsh prints nothing for a successful write, so SHOW HOST is sent after the
 * statement, and its output marks the end of the reply. After an error, the outcome is unknown, because a replica might
 * have applied the write.
 */
const statement = (text: string): Exchange => ({
  send: `${text};\nSHOW HOST;\n`,
  reply(lines) {
    if (!lines.at(-1)?.startsWith('Connected to ')) return undefined;
    const error = lines.find((line) => line.startsWith('<stdin>:'));
    return error === undefined ? ACKNOWLEDGED : unknown(error);
  },
});

export const cassandra: Workload = {
  singleLeader: false,
  writesPerSecond: 30,
  startMs: 15_000,
  rules: [
    {
      setting: 'commitlog_sync',
      risk: 'crash',
      isUnsafe: isOneOf('periodic'),
      fix: 'set it to batch or group if all replicas can lose power at once',
    },
  ],
  async prepare(session, member) {
    const login = await loginOf(session, member);
    const replication = `{'class': 'NetworkTopologyStrategy', 'replication_factor': ${Math.min(MAX_REPLICAS, session.members.length)}}`;
    const create = `CREATE KEYSPACE IF NOT EXISTS perdure_drill WITH replication = ${replication}; CREATE TABLE IF NOT EXISTS ${TABLE} (value bigint PRIMARY KEY)`;
    await cql(session, member, login, create);
    return login;
  },
  client: (endpoint) => ({
    kind: 'dialog',
    command: clientScript(`${CQLSH} 2>&1`, endpoint),
    hello: statement("CONSISTENCY QUORUM; SELECT key FROM system.local WHERE key = 'none'"),
    write: (value) => statement(`INSERT INTO ${TABLE} (value) VALUES (${value})`),
  }),
  async read(session, member, login) {
    const output = await cql(session, member, login, `CONSISTENCY ALL; SELECT value FROM ${TABLE}`);
    const values = [...output.matchAll(/^ *(\d+) *$/gm)].map(([, value]) => Number(value));
    if (!output.includes(`(${values.length} rows)`)) throw new Error('the result is incomplete');
    return values;
  },
  async settings(session, member) {
    const query = `SELECT value FROM system_views.settings WHERE name = 'commitlog_sync'`;
    const value = /periodic|batch|group/.exec(await cql(session, member, await loginOf(session, member), query))?.[0];
    return value === undefined ? {} : { commitlog_sync: value };
  },
};
