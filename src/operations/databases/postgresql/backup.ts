import { REPLICATION_ROLE } from '../account-driver.ts';
import type { BackupProfile } from '../backup-profile.ts';
import { assign, FLUSH, ROWS, shell } from '../shell/script.ts';
import adoptPassword from './adopt-password.sh?raw' with { type: 'text' };
import amcheck from './amcheck.sh?raw' with { type: 'text' };
import amcheckSql from './amcheck.sql?raw' with { type: 'text' };
import changeRoles from './change-roles.sh?raw' with { type: 'text' };
import copy from './copy.sh?raw' with { type: 'text' };
import count from './count.sh?raw' with { type: 'text' };
import countSql from './count.sql?raw' with { type: 'text' };
import detach from './detach.sh?raw' with { type: 'text' };
import digestSql from './digest.sql?raw' with { type: 'text' };
import durableWrite from './durable-write.sh?raw' with { type: 'text' };
import { SETTINGS } from './failover/settings.ts';
import hasFollowed from './has-followed.sh?raw' with { type: 'text' };
import holdSql from './hold.sql?raw' with { type: 'text' };
import { CONVENTIONS } from './images.ts';
import keepWalSql from './keep-wal.sql?raw' with { type: 'text' };
import limitWal from './limit-wal.sh?raw' with { type: 'text' };
import load from './load.sh?raw' with { type: 'text' };
import loadUnlogged from './load-unlogged.sh?raw' with { type: 'text' };
import loadUnloggedSql from './load-unlogged.sql?raw' with { type: 'text' };
import loadWal from './load-wal.sh?raw' with { type: 'text' };
import { LOGIN } from './login.ts';
import { READ_LOGINS, WRITE_LOGINS } from './logins.ts';
import markSql from './mark.sql?raw' with { type: 'text' };
import programs from './programs.sh?raw' with { type: 'text' };
import readSettings from './read-settings.sh?raw' with { type: 'text' };
import recover from './recover.sh?raw' with { type: 'text' };
import recoverSql from './recover.sql?raw' with { type: 'text' };
import recoveryTarget from './recovery-target.sh?raw' with { type: 'text' };
import refuseLinks from './refuse-links.sh?raw' with { type: 'text' };
import repmgr from './repmgr.sh?raw' with { type: 'text' };
import repmgrSql from './repmgr.sql?raw' with { type: 'text' };
import save from './save.sh?raw' with { type: 'text' };
import saveSql from './save.sql?raw' with { type: 'text' };
import saveUnloggedSql from './save-unlogged.sql?raw' with { type: 'text' };
import saveWal from './save-wal.sh?raw' with { type: 'text' };
import schemasSql from './schemas.sql?raw' with { type: 'text' };
import singleUser from './single-user.sh?raw' with { type: 'text' };
import smallRowsSql from './small-rows.sql?raw' with { type: 'text' };
import source from './source.sh?raw' with { type: 'text' };
import startSql from './start-backup.sql?raw' with { type: 'text' };
import stopSql from './stop-backup.sql?raw' with { type: 'text' };
import stoppedControl from './stopped-control.sh?raw' with { type: 'text' };
import strictPagesSql from './strict-pages.sql?raw' with { type: 'text' };
import survey from './survey.sh?raw' with { type: 'text' };
import surveyDatabaseSql from './survey-database.sql?raw' with { type: 'text' };
import surveyServerSql from './survey-server.sql?raw' with { type: 'text' };
import target from './target.sh?raw' with { type: 'text' };
import unreplayable from './unreplayable.sh?raw' with { type: 'text' };
import verifyFiles from './verify-files.sh?raw' with { type: 'text' };
import walEnd from './wal-end.sh?raw' with { type: 'text' };
import { walKeepSize } from './wal-keep-size.ts';
import writeSettings from './write-settings.sh?raw' with { type: 'text' };

/** Builds a command that runs in the container of the running server. */
export const inServer = (scripts: readonly string[], ...args: readonly string[]): readonly string[] =>
  shell(['set -e', ROWS, ...LOGIN, source, programs, ...scripts], ...args);

/** SQL that sets psql's variable `schemas`, the search path for the functions of indexes. */
export const SCHEMAS_SQL: string = schemasSql;

/** Builds a command that runs a psql script in each database of the running server. */
export const inEachDatabase = (script: string): readonly string[] =>
  inServer([assign('SCRIPT', script), 'in_each_database run_sql "$SCRIPT"']);

/** Builds a command that runs on the restored files. */
const onFiles = (scripts: readonly string[], ...args: readonly string[]): readonly string[] =>
  shell(['set -e; LOCATIONS=$1; shift', ROWS, target, ...scripts], '{locations}', ...args);

/** Moves stdin to descriptor 3, so that the login commands do not consume the input that Perdure sends. */
const KEEP_INPUT = 'exec 3<&0 </dev/null; set -e';

const QUERY = `PGOPTIONS="$PGOPTIONS -c default_transaction_read_only=on -c search_path=\\"\\$user\\",public"
printf '%s\\n' "$1" | sql -d "\${2:-postgres}"`;

/** The backup leaves these directories empty, because the server recreates their contents. */
const EMPTY = 'pg_dynshmem pg_notify pg_replslot pg_serial pg_snapshots pg_stat_tmp pg_subtrans pg_tblspc pg_wal';
const SKIPPED = 'postmaster.pid postmaster.opts backup_label backup_manifest tablespace_map';
const COPY = assign('PERDURE_COPY', [assign('EMPTY', EMPTY), assign('SKIPPED', SKIPPED), copy].join('\n'));

const inBackupMode = (script: string): string =>
  [
    assign('SAVE_SQL', keepWalSql + script.replace('@start@', () => startSql).replace('@stop@', () => stopSql)),
    refuseLinks,
    limitWal,
  ].join('\n');

const recovery = (action: 'promote' | 'shutdown'): readonly string[] =>
  onFiles(
    [
      programs,
      CONVENTIONS,
      assign('ACTION', action),
      assign('RECOVER_SQL', recoverSql),
      recoveryTarget,
      detach,
      singleUser,
      recover,
      assign('REPMGR_SQL', repmgrSql),
      repmgr,
    ],
    '{term}',
    '{at}',
    '{settings}',
  );

const onRoles = (...scripts: readonly string[]): readonly string[] =>
  onFiles([programs, CONVENTIONS, singleUser, changeRoles, ...scripts], '', '', '{settings}');

const withSmallRows = (sql: string): string => sql.replace('@small@', () => `\n${smallRowsSql}`);

/** Before PostgreSQL 13, the member's own server recovers the files, which would empty the loaded tables. */
const SAVE_UNLOGGED = `[ "\${major%%.*}" -ge 13 ] || { echo 'that needs PostgreSQL 13 or later' >&2; exit 1; }
{ errors=$(in_each_database run_sql "$UNLOGGED_SQL" 2>&1 >&3) && exit; } 3>&1
case $errors in *'division by zero'*) errors='a row is larger than 4 MiB, or refers to a logged table' ;; esac
printf '%s\\n' "$errors" >&2
exit 1`;

/** pg_basebackup writes the control file last. */
const UNLESS_EMPTY = '[ -e "$PGDATA/global/pg_control" ] || exit 0';

const login = (password: string, user: string, defaultUser: string) => ({
  passwords: [password],
  users: [user],
  defaultUser,
});

/** Physical backups of PostgreSQL, with or without Patroni. */
export const postgresqlBackup: BackupProfile = {
  verbatim: true,
  survey: inServer([
    CONVENTIONS,
    assign('SERVER_SQL', surveyServerSql),
    assign('DATABASE_SQL', surveyDatabaseSql),
    survey,
  ]),
  state: inServer([`sql -d postgres -c "select 'state', txid_current_snapshot()"`]),
  save: inServer([inBackupMode(saveSql), COPY, save]),
  volatile: {
    save: inServer([assign('UNLOGGED_SQL', withSmallRows(saveUnloggedSql)), SAVE_UNLOGGED]),
    load: onRoles(assign('UNLOGGED_SQL', loadUnloggedSql), loadUnlogged),
  },
  files: {
    hold: shell([KEEP_INPUT, ROWS, ...LOGIN, source, inBackupMode(holdSql), 'keeping_wal']),
    rest: inServer([COPY, 'sh -c "$PERDURE_COPY" sh rest "$1"'], '{state}'),
    exceptRoles: ['wal', 'marker'],
    exclude: { data: `${EMPTY} ${SKIPPED}`.split(' ') },
    excludeNames: ['pgsql_tmp*', 'pg_internal.init*'],
  },
  count: inServer(
    [
      'STATE=$1 CHECKSUMS=$2',
      CONVENTIONS,
      assign('COUNT_SQL', strictPagesSql + schemasSql + withSmallRows(countSql)),
      count,
    ],
    '{state}',
    '{checksums}',
  ),
  load: onFiles([FLUSH, load]),
  recover: recovery('promote'),
  archivesItself: ({ archive_mode: mode = 'off' }) => mode !== 'off',
  adoptPassword: onRoles(assign('REPLICATION_ROLE', REPLICATION_ROLE), adoptPassword),
  logins: {
    read: inServer(READ_LOGINS),
    write: onRoles(...WRITE_LOGINS),
  },
  accounts: [
    login('PATRONI_SUPERUSER_PASSWORD', 'PATRONI_SUPERUSER_USERNAME', 'postgres'),
    login('PATRONI_REPLICATION_PASSWORD', 'PATRONI_REPLICATION_USERNAME', 'replicator'),
    login('PATRONI_REWIND_PASSWORD', 'PATRONI_REWIND_USERNAME', 'rewind_user'),
    login('PGPASSWORD_SUPERUSER', 'PGUSER_SUPERUSER', 'postgres'),
    login('PGPASSWORD_STANDBY', 'PGUSER_STANDBY', 'standby'),
    login('PGPASSWORD_ADMIN', 'PGUSER_ADMIN', 'admin'),
    login('POSTGRES_REPLICATION_PASSWORD', 'POSTGRES_REPLICATION_USER', 'repl_user'),
    login('POSTGRESQL_REPLICATION_PASSWORD', 'POSTGRESQL_REPLICATION_USER', 'repl_user'),
    login('REPLICATION_PASSWORD', 'REPLICATION_USER', REPLICATION_ROLE),
    login('REPMGR_PASSWORD', 'REPMGR_USERNAME', 'repmgr'),
  ],
  read: inServer(['pg_dumpall -w']),
  checks: [
    { name: 'pg_verifybackup', stage: 'files', command: onFiles([programs, verifyFiles]) },
    {
      name: 'amcheck',
      stage: 'server',
      command: inServer([assign('AMCHECK_SQL', strictPagesSql + schemasSql + amcheckSql), amcheck]),
    },
  ],
  durableWrite: inServer([durableWrite]),
  query: inServer([QUERY], '{query}', '{database}'),
  log: {
    mark: inServer([assign('MARK_SQL', markSql), `printf '%s\\n' "$MARK_SQL" | sql -d postgres`]),
    save: inServer(['size=', saveWal], '{fromTerm}', '{from}', '{term}', '{to}'),
    load: onFiles([loadWal]),
    digest: inServer(
      [assign('DIGEST_SQL', digestSql), `printf '%s\\n' "$DIGEST_SQL" | sql -d postgres -v marked="$1" -v to="$2"`],
      '{marked}',
      '{to}',
    ),
    keptBy: 'wal_keep_size',
    needs: walKeepSize(inServer),
    unreplayable: inServer(['LOCATIONS=$1; shift', unreplayable], '{locations}', '{from}', '{term}', '{to}', '{since}'),
    batches: { room: onFiles([`echo $(($(stat -f -c '%a * %S' "$PGDATA/pg_wal/")))`]), replay: recovery('shutdown') },
    settings: {
      read: inServer([assign('SETTINGS_SQL', SETTINGS), readSettings]),
      directory: inServer(['pwd']),
      write: onFiles([writeSettings]),
    },
    stopped: {
      follows: onFiles([UNLESS_EMPTY, programs, stoppedControl, hasFollowed], '{term}'),
      end: onFiles([programs, stoppedControl, walEnd]),
      save: onFiles([programs, stoppedControl, saveWal], '{fromTerm}', '{from}', '{term}', '{to}'),
    },
  },
  // A restore turns off archive_mode in postgresql.auto.conf, but the server's command line would override that file.
  // So rewrite the setting on the command line too, even if its value is a variable such as $(ARCHIVE_MODE).
  rewrite: [{ match: String.raw`(archive[_-]mode=["']?)(?:\$\([^()]*\)|\$\{[^{}]*\}|\$?\w+)`, to: '$1off' }],
};
