// The background work that a database starts by itself, such as scheduled jobs, and how a test or a copy turns it off.
import type { BackupProfile } from './backup-profile.ts';
import postgresqlTarget from './postgresql/target.sh?raw' with { type: 'text' };
import { ROWS, shell } from './shell/script.ts';

export interface Quiet {
  /** Replacements to apply to the restored set's commands, variables and configuration. */
  readonly rewrite: NonNullable<BackupProfile['rewrite']>;
  /** Edits a command's argument list, for an option whose values are separate arguments: `--replicaof HOST PORT`. */
  readonly editArguments?: (words: readonly string[]) => readonly string[];
  /** Runs on the restored files, before the server starts. */
  readonly command?: readonly string[];
  /** How the user turns the work on again. */
  readonly toResume?: string;
}

const onFiles = (...scripts: readonly string[]): readonly string[] =>
  shell(['set -e; LOCATIONS=$1', ROWS, ...scripts], '{locations}');

/** Matches a literal value or a reference to a variable. */
const VALUE = String.raw`(?:\$\([^()]*\)|\$\{[^{}]*\}|\$?[\w.-]+)`;

/**
 * The PostgreSQL parameters that are set to 0 to stop subscriptions, pg_cron and TimescaleDB's jobs. WAL archiving and
 * standby mode need no entry, because every restore turns them off.
 */
const JOBS = ['cron.launch_active_jobs', 'timescaledb.max_background_workers'];
export const WORKERS: readonly string[] = ['max_logical_replication_workers', ...JOBS];
const postgresqlWithout = (workers: readonly string[]): Quiet => ({
  // `command` below sets the parameters in postgresql.auto.conf. Values on the server's command line would override
  // that file, so rewrite those values to 0 as well.
  rewrite: [{ match: `(?<=(?:${workers.join('|')})=["']?)${VALUE}`, to: '0' }],
  command: onFiles(
    postgresqlTarget,
    `grep -q '^9\\.' "$PGDATA/PG_VERSION" || printf '%s = 0\\n' ${workers.join(' ')} >>"$PGDATA/postgresql.auto.conf"`,
  ),
});
const postgresql = postgresqlWithout(WORKERS);

/**
 * Turns off MariaDB's event scheduler. There is no rule to turn off replication, because the copy is loaded from a dump
 * and so has no replication source configured.
 */
const mariadb: Quiet = {
  rewrite: [
    { match: String.raw`((?:^[ \t]*|--)(?:loose[_-])?event[_-]scheduler)(?: *= *(["']?)${VALUE}\2)?`, to: '$1=OFF' },
  ],
};

/**
 * An entry for mysqld-auto.cnf that turns off MySQL's event scheduler, which is on by default. The entry overrides
 * other settings, because MySQL reads that file's static options as if they came last on the command line. `Timestamp`
 * is large because MySQL rejects an entry whose timestamp is too small.
 */
const NO_EVENTS = {
  event_scheduler: { Value: 'OFF', Metadata: { Timestamp: 1e15, User: 'perdure', Host: 'localhost' } },
};
const PERSISTED = JSON.stringify({ Version: 1, mysql_server: { mysql_server_static_options: NO_EVENTS } });
const mysql: Quiet = {
  ...mariadb,
  command: onFiles(`umask 022; echo '${PERSISTED}' >"$(location datadir)/mysqld-auto.cnf"`),
};

const redis: Quiet = {
  rewrite: [{ match: String.raw`((?:^[ \t]*|--)(?:replicaof|slaveof)) +${VALUE}(?:\.[\w.-]+)? +\d+`, to: '$1 no one' }],
  editArguments(words) {
    const host = words.findLastIndex((word) => /^--(replicaof|slaveof)$/.test(word)) + 1;
    return host === 0 ? words : words.toSpliced(host, words[host]?.includes(' ') ? 1 : 2, 'no', 'one');
  },
};

/**
 * How to turn off each database's background work, keyed by profile name. MongoDB and etcd need no entry, because they
 * are restored as new clusters and run no scheduled jobs.
 */
export const QUIET: ReadonlyMap<string | undefined, Quiet> = new Map(
  Object.entries({
    postgresql,
    patroni: postgresql,
    mariadb,
    'mariadb-galera': mariadb,
    mysql,
    'mysql-group-replication': mysql,
    redis,
  }),
);

const postgresqlCopy = {
  ...postgresqlWithout(JOBS),
  toResume: `reset ${JOBS.join(' or ')} with ALTER SYSTEM, and restart`,
};
const mariadbCopy = { ...mariadb, toResume: 'set event_scheduler to ON in its configuration' };
const mysqlCopy = { ...mysql, toResume: 'run SET PERSIST event_scheduler = ON' };

/** A copy has no scheduled jobs either, which could purge the rows that it was made for. Its members still replicate. */
export const COPY_QUIET: typeof QUIET = new Map(
  Object.entries({
    postgresql: postgresqlCopy,
    patroni: postgresqlCopy,
    mariadb: mariadbCopy,
    'mariadb-galera': mariadbCopy,
    mysql: mysqlCopy,
    'mysql-group-replication': mysqlCopy,
  }),
);
