import type { Database } from '../rig/database.ts';
import { retry, succeeds, until } from '../rig/waiting.ts';
import { postgresql as subject } from '../troubles/databases/postgresql.ts';
import { down, hold, PEM, renew, type Server, sh, single, together } from './server.ts';

const psql = (user: string, database = 'postgres') => `psql -XAtq -h /tmp -U ${user} -d ${database}`;
const sql = (db: Database, statements: string) => sh(db, `${psql('postgres')} -v ON_ERROR_STOP=1`, statements);
const failing = (statements: string) => (db: Database) => succeeds(sql(db, statements));
const reload = (days: number) => (db: Database) => renew(db, days).then(() => sql(db, 'select pg_reload_conf()'));
const clients = (count: number, user: string, database?: string) => async (db: Database) =>
  hold(db, `until ${psql(user, database)}; do read -t 1; [ $? != 1 ] || break; done`, { count });
const waiter = (db: Database) => hold(db, psql('postgres'), { statements: "select 'private' from t;" });

const START = `initdb --no-sync -k -U postgres -A trust >/dev/null
postgres -k /tmp -N 13 -c ssl=on -c ssl_cert_file=${PEM} -c ssl_key_file=${PEM} -c max_prepared_transactions=1 -c archive_mode=on -c autovacuum=off`;
const SEED = `create role app login; create role few login connection limit 1; create database small connection limit 1;
create table t as select generate_series(1, 300000) n`;

export const postgresql: Server = {
  images: subject.install,
  install: single(subject.image, 5432, START, async (db) => {
    await retry('it starts', () => sql(db, SEED));
    await sh(db, 'pgbench -h /tmp -U postgres -iq');
  }),
  load: 'pgbench -h /tmp -U postgres -n -c 6 -T 5',
  provocations: {
    'most-slots': ['ConnectionsLow', clients(9, 'app')],
    'ordinary-slots': ['ConnectionsExhausted', clients(10, 'app'), /all 10 /],
    'role-limit': ['ConnectionLimitReached', clients(1, 'few'), /role few/],
    'all-slots': ['ConnectionsExhausted', clients(13, 'postgres'), /too many clients/],
    'earlier-rejection': ['ConnectionsRejected', (db) => sql(db, 'select')],
    'database-limit': ['ConnectionLimitReached', clients(1, 'app', 'small'), /database small/],
    'idle-transaction': [
      'LockWaits',
      async (db) => {
        const blocker = hold(db, psql('postgres'), { statements: 'begin; lock t;' });
        await until('it is locked', () => sql(db, "select pid from pg_locks where relation = 't'::regclass"));
        return together(blocker, waiter(db));
      },
      /idle in transaction.*pg_terminate_backend/,
    ],
    'expiring-certificate': ['CertificateExpiring', reload(1)],
    'prepared-transaction': [
      'LockWaits',
      async (db) => {
        await sql(db, "begin; lock t; prepare transaction 'p'");
        return together(() => sql(db, "rollback prepared 'p'"), waiter(db));
      },
      /prepared transaction/,
    ],
    'expired-certificate': ['CertificateExpired', reload(-1)],
    'verifying-client': [
      'CertificateRejected',
      (db) => sh(db, `! psql 'host=127.0.0.1 sslmode=verify-ca sslrootcert=${PEM} user=app'`),
    ],
    'small-shm': [
      'SharedMemoryFull',
      failing(`analyze t; set work_mem = '1GB'; set parallel_setup_cost = 0; set parallel_tuple_cost = 0; set enable_mergejoin = off;
        select count(*) from t a join t b using (n)`),
    ],
    'lock-table': ['LockTableFull', failing('select count(pg_advisory_xact_lock(n)) from t')],
    sequence: ['SequenceExhausted', failing("create sequence s as smallint; select max(nextval('s')) from t")],
    // A second version of ICU is not installed, so the catalog records another.
    'database-collation': [
      'CollationMismatch',
      async (db) => {
        await sql(
          db,
          "create database sorted template template0 encoding 'UTF8' locale_provider icu icu_locale 'en' collation_version '1.0'",
        );
        return () => sql(db, 'alter database sorted refresh collation version');
      },
      /database sorted/,
    ],
    'named-collation': [
      'CollationMismatchLogged',
      (db) =>
        sh(
          db,
          psql('postgres', 'sorted'),
          "create collation old (provider = icu, locale = 'en', version = '1.0'); select 'a' < 'b' collate old",
        ),
    ],
    corruption: [
      'CorruptionLogged',
      async (db) => {
        const file = await sql(db, "create table broken (n int); select pg_relation_filepath('broken')");
        await sh(db, `yes | head -c 8192 >"$PGDATA/${file}"`);
        await succeeds(sql(db, 'table broken'));
      },
    ],
    'open-files': [
      'OpenFilesExhausted',
      failing("copy (select pg_backend_pid()) to program 'prlimit -n3: -p $(cat)'; table pgbench_tellers"),
    ],
    archive: [
      'PostgresArchiveFailing',
      (db) => sql(db, "alter system set archive_command = 'false'; select pg_reload_conf(), pg_switch_wal()"),
    ],
    // Using up the IDs would take hours, so the catalog is backdated.
    wraparound: [
      'TransactionIdsLow',
      (db) => sql(db, "update pg_database set datfrozenxid = '2600000000' where datname = 'small'"),
    ],
    'killed-backend': [
      'ProcessKilled',
      async (db) => {
        await succeeds(sql(db, "copy (select pg_backend_pid()) to program 'kill -9 $(cat)'"));
        await retry('it has recovered', () => sql(db, 'select'));
      },
    ],
    'unused-slot': [
      'SlotRetainsLog',
      async (db) => {
        await sql(db, "select pg_create_physical_replication_slot('unused', true)");
        await sql(db, 'insert into t values (0); select pg_switch_wal();'.repeat(20));
        await sh(db, 'fallocate -l $(($(df -k --output=avail /data | tail -1) - 30000))K /data/ballast');
      },
    ],
    'full-disk': [
      'DiskFull',
      async (db) => {
        await sh(db, '! cat /dev/zero >>/data/ballast');
        return () => sh(db, 'rm /data/ballast');
      },
    ],
    down,
    restart: ['ContainerRestarted', (db) => succeeds(sh(db, 'touch /tmp/exit'))],
  },
};
