import { LOGIN, psql } from '../../operations/databases/postgresql/login.ts';
import { shell } from '../../operations/databases/shell/script.ts';
import type { Reply } from '../history.ts';
import {
  ACKNOWLEDGED,
  clientScript,
  isOneOf,
  NOT_LEADER,
  numbersIn,
  printVariables,
  refused,
  SLOW,
  unknown,
  variablesIn,
} from './shared.ts';
import type { Exchange, SettingRule, Workload } from './workload.ts';

const PREPARE = `login 'create table if not exists public.perdure_drill (value bigint not null)'
PGPORT=$(psql -XAtqw -d postgres -c checkpoint -c 'show port')
${printVariables('PGPORT', 'PGUSER', 'PGPASSWORD', 'PGSSLMODE', 'PGSSLROOTCERT', 'PGSSLCERT', 'PGSSLKEY', 'PATH')}`;

const CLIENT = 'PGCONNECT_TIMEOUT=10 psql -XAtqw -h "$PERDURE_HOST" -p "$PERDURE_PORT" -d postgres 2>&1';

/**
 * The SQLSTATE codes that prove a write was refused: read_only_sql_transaction and undefined_table. Other errors can
 * occur after the commit.
 */
const REFUSALS = ['25006', '42P01'];

const statement = (sql: string, reply: (state: string, output: string) => Reply): Exchange => ({
  send: `${sql};\n\\echo @state :SQLSTATE\n`,
  reply(lines) {
    const state = /^@state (.*)/.exec(lines.at(-1) ?? '')?.[1];
    return state === undefined ? undefined : reply(state, lines.slice(0, -1).join(' '));
  },
});

const rules: readonly SettingRule[] = [
  { setting: 'fsync', risk: 'crash', isUnsafe: isOneOf('off'), fix: 'set fsync=on' },
  { setting: 'synchronous_commit', risk: 'crash', isUnsafe: isOneOf('off'), fix: 'set synchronous_commit=on' },
  { setting: 'full_page_writes', risk: 'crash', isUnsafe: isOneOf('off'), fix: 'set full_page_writes=on' },
  {
    setting: 'synchronous_commit',
    risk: 'failover',
    isUnsafe: isOneOf('off', 'local'),
    fix: 'set synchronous_commit=on, so that a commit waits for a standby',
  },
  {
    setting: 'synchronous_standby_names',
    risk: 'failover',
    isUnsafe: isOneOf(''),
    fix: 'name a synchronous standby; with Patroni, set synchronous_mode and synchronous_mode_strict',
  },
];

export const postgresql: Workload = {
  singleLeader: true,
  writesPerSecond: 60,
  rules,
  async prepare(session, member) {
    const { PGPORT, ...env } = variablesIn(await session.exec(member, shell([...LOGIN, PREPARE]), SLOW));
    if (PGPORT === undefined) throw new Error('the server did not report its port');
    return { port: Number(PGPORT), env };
  },
  client: (endpoint) => ({
    kind: 'dialog',
    command: clientScript(CLIENT, endpoint),
    hello: statement('select pg_is_in_recovery()', (_, output) => {
      if (/(^| )f$/.test(output)) return ACKNOWLEDGED;
      return /(^| )t$/.test(output) ? NOT_LEADER : unknown(output);
    }),
    write: (value) =>
      statement(`insert into public.perdure_drill values (${value})`, (state, output) => {
        // If the wait for a synchronous standby is cancelled, PostgreSQL reports success and merely prints a warning.
        // So a write counts as acknowledged only if there is no output.
        if (state === '00000' && output === '') return ACKNOWLEDGED;
        return REFUSALS.includes(state) ? refused(output) : unknown(output);
      }),
  }),
  async read(session, member) {
    const exists = await session.exec(member, psql(`select to_regclass('public.perdure_drill') is not null`), SLOW);
    if (exists.trim() === 'f') return [];
    return numbersIn(await session.exec(member, psql('select value from public.perdure_drill'), SLOW));
  },
  async settings(session, member) {
    const names = rules.map(({ setting }) => `'${setting}'`).join();
    const query = `select '@' || name || '=' || setting from pg_settings where name in (${names})`;
    return variablesIn(await session.exec(member, psql(query), SLOW));
  },
};
