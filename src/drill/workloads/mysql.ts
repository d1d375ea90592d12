import { type Flavor, loginTo } from '../../operations/databases/mysql/client.ts';
import { shell } from '../../operations/databases/shell/script.ts';
import type { Reply } from '../history.ts';
import {
  ACKNOWLEDGED,
  clientScript,
  isNot,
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

/**
 * The writers' own account. Root is unsuitable: it can write to a read-only replica, and is often limited to localhost.
 */
const USER = 'perdure_drill';
const PASSWORD = 'Throwaway-cluster-1';
const TABLE = 'perdure_drill.writes';

const setUp = (flavor: Flavor): string => `CREATE DATABASE IF NOT EXISTS perdure_drill;
CREATE TABLE IF NOT EXISTS ${TABLE} (id BIGINT AUTO_INCREMENT PRIMARY KEY, value BIGINT NOT NULL);
CREATE USER IF NOT EXISTS ${USER} IDENTIFIED BY '${PASSWORD}';
GRANT INSERT ON ${TABLE} TO ${USER};
GRANT ${flavor === 'mariadb' ? 'REPLICA MONITOR' : 'REPLICATION CLIENT'} ON *.* TO ${USER};
SELECT CONCAT('@port=', @@port)`;

const CLIENT = `"$client" --no-defaults \${tls:-} \${ca:+--ssl-ca="$ca"} --host="$PERDURE_HOST" --port="$PERDURE_PORT" --protocol=tcp --user=${USER} \\
--connect-timeout=10 --batch --skip-column-names --unbuffered --force --skip-reconnect 2>&1`;

/** These errors prove that a write was refused: the server is read-only, or the table or the privilege is missing. */
const REFUSAL = /^ERROR (1290|1836|1146|1142)\b/;

const statements = (sql: string, reply: (output: readonly string[]) => Reply): Exchange => ({
  send: `${sql}; SELECT '@done';\n`,
  reply(lines) {
    const error = lines.find((line) => /^ERROR \d/.test(line));
    if (error !== undefined && !REFUSAL.test(error)) return unknown(error);
    if (lines.at(-1) !== '@done') return undefined;
    return error === undefined ? reply(lines) : refused(error);
  },
});

/**
 * Tests whether the server is the leader. `read_only` alone cannot tell, because many charts leave replicas writable,
 * so the replica status is checked too.
 */
const hello = statements(`SELECT CONCAT('@read_only=', @@read_only + 0); SHOW REPLICA STATUS`, (output) =>
  output.includes('@read_only=0') && !output.some((line) => /\t(Yes|No|Connecting|Preparing)\tYes\t/.test(line))
    ? ACKNOWLEDGED
    : NOT_LEADER,
);

const isOn = isOneOf('on', '1');
const SEMISYNC = ['source', 'master'].flatMap((word): readonly SettingRule[] => {
  const name = (suffix: string): string => `rpl_semi_sync_${word}_${suffix}`;
  return [
    {
      setting: name('enabled'),
      risk: 'failover',
      isUnsafe: isNot('on', '1'),
      fix: 'enable semisynchronous replication',
    },
    {
      setting: name('timeout'),
      risk: 'failover',
      isUnsafe: (value, settings) => isOn(settings[name('enabled')] ?? '') && Number(value) < 3_600_000,
      fix: 'replication turns asynchronous after this many milliseconds; raise it to hours',
    },
  ];
});

const rules: readonly SettingRule[] = [
  {
    setting: 'innodb_flush_log_at_trx_commit',
    risk: 'crash',
    isUnsafe: isOneOf('0', '2'),
    fix: 'set innodb_flush_log_at_trx_commit=1',
  },
  {
    setting: 'sync_binlog',
    risk: 'crash',
    isUnsafe: (value, { log_bin = '' }) => isOn(log_bin) && value !== '1',
    fix: 'set sync_binlog=1',
  },
  {
    setting: 'innodb_flush_method',
    risk: 'crash',
    isUnsafe: isOneOf('nosync', 'littlesync'),
    fix: 'use the default innodb_flush_method',
  },
  {
    setting: 'default_storage_engine',
    risk: 'crash',
    isUnsafe: isOneOf('myisam', 'memory', 'csv', 'archive', 'blackhole'),
    fix: 'use InnoDB',
  },
  ...SEMISYNC,
];

const SINGLE_PRIMARY = 'group_replication_single_primary_mode';

function workload(flavor: Flavor): Workload {
  const sql = (statement: string, after = '') => shell([...loginTo(flavor), 'sql -e "$1" || exit', after], statement);
  return {
    singleLeader: (settings) => settings[SINGLE_PRIMARY] !== 'OFF',
    writesPerSecond: 60,
    rules,
    async prepare(session, member) {
      const output = await session.exec(member, sql(setUp(flavor), printVariables('client', 'tls', 'ca')), SLOW);
      const { port, ...env } = variablesIn(output);
      return { port: Number(port), env: { ...env, MYSQL_PWD: PASSWORD } };
    },
    client: (endpoint) => ({
      kind: 'dialog',
      command: clientScript(CLIENT, endpoint),
      hello,
      write: (value) =>
        statements(`SET autocommit = 1; INSERT INTO ${TABLE} (value) VALUES (${value})`, () => ACKNOWLEDGED),
    }),
    read: (session, member) =>
      session.exec(member, sql(`SELECT value FROM ${TABLE}`), SLOW).then(numbersIn, (error: Error) => {
        if (/ERROR (1146|1049)\b/.test(error.message)) return [];
        throw error;
      }),
    async settings(session, member) {
      const names = [...rules.map(({ setting }) => setting), 'log_bin', SINGLE_PRIMARY].map((name) => `'${name}'`);
      const output = await session.exec(
        member,
        sql(`SHOW GLOBAL VARIABLES WHERE variable_name IN (${names.join()})`),
        SLOW,
      );
      const settings = variablesIn(output.replace(/^(\w+)\t/gm, '@$1='));
      // If neither the semi-sync plugin nor Group Replication is loaded, report semi-sync as "not installed". Without a
      // value for this setting, the rule that recommends semisynchronous replication would be skipped.
      const hasPlugin = Object.keys(settings).some((name) => /^(rpl_semi_sync|group_replication)_/.test(name));
      return hasPlugin ? settings : { ...settings, rpl_semi_sync_source_enabled: 'not installed' };
    },
  };
}

export const mysql = workload('mysql');
export const mariadb = workload('mariadb');
/** Every member of a Galera cluster accepts writes, and none needs semisynchronous replication. */
export const galera: Workload = {
  ...mariadb,
  singleLeader: () => false,
  rules: rules.filter((rule) => !SEMISYNC.includes(rule)),
};
