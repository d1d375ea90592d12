import { attemptWith, type ClientDriver, READ_ONLY } from '../../client-driver.ts';
import { postgresqlAccounts } from '../accounts/index.ts';
import { psql } from '../login.ts';

const ATTEMPT = `PATH=\${PATRONI_POSTGRESQL_BIN_DIR:+$PATRONI_POSTGRESQL_BIN_DIR:}$PATH
unset PGHOSTADDR PGSERVICE PGOPTIONS PGTARGETSESSIONATTRS
export PGHOST="$to_host" PGPORT="$to_port" PGUSER="\${to_user:-postgres}" PGPASSWORD="$to_password" PGPASSFILE=/nonexistent
export PGDATABASE="\${to_database:-postgres}" PGAPPNAME=perdure PGCONNECT_TIMEOUT=5 PGSSLMODE="$1"
report bounded psql -XAtqw -c "select '${READ_ONLY}' || case when pg_is_in_recovery() then 'the server is a standby'
  else 'default_transaction_read_only is on' end where current_setting('transaction_read_only')::bool"`;

const PREAMBLE = /^(psql: error: )?connection to server at .*? failed: /gm;

/** PostgreSQL itself locks no account, but these extensions do, and so can a directory. */
const RESTRICTIONS = `select 'lockable *' where current_setting('shared_preload_libraries') ~ 'credcheck|password_?policy|auth_mon|pg_tle'
or exists (select from pg_hba_file_rules where auth_method in ('ldap', 'pam', 'radius', 'bsd'))
union all select 'expired ' || rolname from pg_roles where rolvaliduntil < now()`;

export const postgresqlClient: ClientDriver = {
  port: 5432,
  triesFromClients: true,
  schemes: /^(jdbc:)?postgres(ql)?(\+\w+)?$/,
  conventions: postgresqlAccounts.conventions,
  databases: ['POSTGRES_DB', 'POSTGRES_DATABASE', 'POSTGRESQL_DATABASE'],
  attempt: async (session, from, attempt) => {
    const error = await attemptWith([ATTEMPT], session, from, attempt, attempt.needsTls ? 'require' : 'prefer');
    return error?.replace(PREAMBLE, '') ?? null;
  },
  restrictions: psql(RESTRICTIONS),
  errors: {
    inconclusive:
      /valid client certificate|certificate authentication|GSSAPI|SSL error|rejects connection for host "[^"]*", user "postgres"/,
    rejected: /authentication failed|no password supplied|pg_hba\.conf|role "[^"]*" does not exist/,
    server: /\b(ERROR|FATAL|PANIC): |server does not support SSL/,
  },
  mayBeUnused: /pg_hba\.conf|database "[^"]*" does not exist/,
  rejectsAddress: /pg_hba\.conf (?:entry|rejects connection) for host "([^"]+)"/,
  refusesWrite: /in a read-only transaction/,
};
