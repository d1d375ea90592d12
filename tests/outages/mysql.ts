import type { Database } from '../rig/database.ts';
import { mariadbImage, mysqlImage } from '../rig/databases/mysql.ts';
import { retry, succeeds, until } from '../rig/waiting.ts';
import { down, hold, PEM, renew, type Server, sh, single, together, withoutFiles } from './server.ts';

const SOCKET = '--socket=/tmp/mysql.sock';
const client = (user: string) => `mysql --no-defaults ${SOCKET} -N -u${user}`;
const sql = (db: Database, statements: string) => sh(db, client('root'), statements);
const clients = (count: number, user: string) => async (db: Database) =>
  hold(db, `until ${client(user)}; do read -t 1; [ $? != 1 ] || break; done`, { count });

const FILES = '--no-defaults --datadir=/data/db --innodb-buffer-pool-size=32M --innodb-use-native-aio=OFF';
const OPTIONS = `${FILES} ${SOCKET} --max-connections=10 --innodb-lock-wait-timeout=600 --ssl-cert=${PEM} --ssl-key=${PEM}`;
const SEED = `CREATE USER app@localhost; CREATE USER few@localhost WITH MAX_USER_CONNECTIONS 1;
CREATE DATABASE d; CREATE TABLE d.t (n INT PRIMARY KEY); INSERT INTO d.t VALUES (1);
CREATE TABLE d.broken (n INT PRIMARY KEY) ENGINE = MyISAM; INSERT INTO d.broken VALUES (1), (2)`;
const prepare = (db: Database) => retry('it starts', () => sql(db, SEED));

const blocked = (statements: string) => async (db: Database) => {
  const blocker = hold(db, client('root'), { statements: 'BEGIN; UPDATE d.t SET n = n + 1;' });
  await until('it is locked', () => sql(db, 'SELECT 1 FROM information_schema.innodb_trx WHERE trx_rows_modified'));
  return together(blocker, hold(db, client('root'), { statements }));
};

const common = (reload: string, metadataBlocker?: RegExp): Pick<Server, 'load' | 'provocations'> => ({
  load: `mariadb-slap --no-defaults ${SOCKET} -uroot --create-schema=d -c 6 --number-of-queries=3000 -q 'UPDATE t SET n = n + 1'`,
  provocations: {
    'ordinary-slots': ['ConnectionsExhausted', clients(10, 'app')],
    'user-limit': ['ConnectionLimitReached', clients(1, 'few'), /user few/],
    'all-slots': ['ConnectionsExhausted', clients(11, 'root'), /Too many connections/],
    'row-lock': ['LockWaits', blocked("UPDATE d.t SET n = LENGTH('private');"), /user root, Sleep.*KILL \d/],
    'expiring-certificate': ['CertificateExpiring', (db) => renew(db, 1).then(() => sql(db, reload))],
    'metadata-lock': ['LockWaits', blocked('ALTER TABLE d.t ADD private INT;'), metadataBlocker],
    // MySQL does not load an expired certificate, so this one has 30 s left.
    'expired-certificate': ['CertificateExpired', (db) => renew(db, 30 / 86_400).then(() => sql(db, reload))],
    corruption: [
      'CorruptionLogged',
      async (db) => {
        await sql(db, 'FLUSH TABLES');
        await sh(db, 'truncate -s 1024 /data/db/d/broken.MYI');
        await succeeds(sql(db, 'CHECK TABLE d.broken; SELECT * FROM d.broken'));
      },
    ],
    'open-files': ['OpenFilesExhausted', (db) => withoutFiles(db, 3306)],
    down,
  },
});

export const mariadb: Server = {
  images: () => [mariadbImage()],
  install: single(
    'mariadb:10.11.19',
    3306,
    `mariadb-install-db ${FILES} --auth-root-authentication-method=normal --skip-test-db >/dev/null\nmariadbd ${OPTIONS}`,
    prepare,
  ),
  ...common('FLUSH SSL'),
};

export const mysql: Server = {
  images: () => [mysqlImage('9.6.0')],
  install: single(
    'mysql:9.6.0',
    3306,
    `mysqld ${FILES} --initialize-insecure\nmysqld ${OPTIONS} --mysqlx=OFF`,
    prepare,
  ),
  ...common('ALTER INSTANCE RELOAD TLS', /user root, Sleep/),
};
