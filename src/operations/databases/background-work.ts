// The background work that a database starts by itself, such as scheduled jobs, and how a restore test turns it off.
import type { BackupProfile } from './backup-profile.ts';
import postgresqlTarget from './postgresql/target.sh?raw' with { type: 'text' };
import { ROWS, shell } from './shell/script.ts';

interface Quiet {
  /** Replacements to apply to the restored set's commands, variables and configuration. */
  readonly rewrite: NonNullable<BackupProfile['rewrite']>;
  /** Edits a command's argument list, for an option whose values are separate arguments: `--replicaof HOST PORT`. */
  readonly editArguments?: (words: readonly string[]) => readonly string[];
  /** Runs on the restored files, before the server starts. */
  readonly command?: readonly string[];
}

const onFiles = (...scripts: readonly string[]): readonly string[] =>
  shell(['set -e; LOCATIONS=$1', ROWS, ...scripts], '{locations}');

/** Matches a literal value or a reference to a variable. */
const VALUE = String.raw`(?:\$\([^()]*\)|\$\{[^{}]*\}|\$?[\w.-]+)`;

/**
 * Setting the parameters in `WORKERS` to 0 stops subscriptions, pg_cron and TimescaleDB's jobs. Archiving and standby
 * mode are not listed, because every restore turns them off.
 */
const WORKERS = ['max_logical_replication_workers', 'cron.launch_active_jobs', 'timescaledb.max_background_workers'];
const postgresql: Quiet = {
  // Rewrite the parameters on the command line too, because they would override the values written to
  // postgresql.auto.conf.
  rewrite: [{ match: `(?<=(?:${WORKERS.join('|')})=["']?)${VALUE}`, to: '0' }],
  command: onFiles(
    postgresqlTarget,
    `grep -q '^9\\.' "$PGDATA/PG_VERSION" || printf '%s = 0\\n' ${WORKERS.join(' ')} >>"$PGDATA/postgresql.auto.conf"`,
  ),
};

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
 * A persisted option that turns off MySQL's event scheduler, which is on by default. MySQL reads persisted static
 * options as if they came last on its command line, so they override other settings. The timestamp is large because
 * MySQL rejects an entry whose timestamp is too small.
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
 * Keyed by profile name. MongoDB and etcd need no entry, because they are restored as new clusters and run no scheduled
 * jobs.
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
