// Small servers, and what their own clients do to them. `lock` stays open in its session.
import { once } from 'node:events';
import { connect } from 'node:net';
import { message } from '../../../src/operations/databases/mongodb/backup/oplog.ts';
import { fromJson } from '../../../src/operations/databases/mongodb/stand-in/extended-json.ts';
import { mongoImage, mongoPrograms } from '../../rig/databases/mongodb.ts';
import { mariadbImage } from '../../rig/databases/mysql.ts';

const MONGODB = '8.0.23';
const listens = (port: number) => ({ tcpSocket: { port }, periodSeconds: 1 });
const MARIADB = `set -- --no-defaults --datadir=/data/db --innodb-log-file-size=64M --innodb-buffer-pool-size=16M --key-buffer-size=1M --skip-name-resolve
[ -d /data/db/mysql ] || mariadb-install-db "$@" --skip-test-db --auth-root-authentication-method=normal
printf '%s;\\n' 'create user if not exists client' 'grant all on *.* to client' >/tmp/init.sql
exec /usr/sbin/mariadbd "$@" --log-bin=binlog --binlog-format=ROW --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid \
  --max-allowed-packet=64M --init-file=/tmp/init.sql`;

/** mongosh takes far longer to evaluate a line than the server takes to answer. */
function mongoSocket(host: string) {
  const socket = connect({ host, port: 27017, noDelay: true });
  return {
    async ask(): Promise<void> {
      socket.write(message(fromJson({ ping: 1, $db: 'admin' })));
      await once(socket, 'data');
    },
    end: () => socket.destroy(),
  };
}

const MONGOD = {
  limit: '256Mi',
  hasLog: true,
  images: () => [mongoImage(MONGODB)],
  container: {
    image: `mongo:${MONGODB}`,
    command: ['mongod', '--dbpath=/data', '--replSet=rs', '--bind_ip_all', '--wiredTigerCacheSizeGB=0.25'],
    readinessProbe: listens(27017),
  },
  client: (host: string) => [mongoPrograms(MONGODB)[2], '--quiet', `--host=${host}`],
  timedClient: mongoSocket,
  ping: "db.hello().ok && 'answ' + 'ered'",
  // The document is the largest that the small cache takes.
  seed: `rs.initiate({ _id: 'rs', members: [{ _id: 0, host: 'localhost' }] }); while (!db.hello().isWritablePrimary) sleep(100)
for (let tens = 1600000; db.files.countDocuments() === 0; tens -= 100000) try { db.files.insertOne({ body: '0123456789'.repeat(tens) }) } catch {}`,
  write: 'db.orders.insertOne({})',
  lock: "var session = db.getMongo().startSession(); session.startTransaction(); session.getDatabase('test').createCollection('events')",
};

export const SUBJECTS = {
  postgresql: {
    limit: '256Mi',
    hasLog: true,
    container: {
      image: 'postgres',
      args: ['-cwal_keep_size=256MB', '-cshared_buffers=32MB'],
      env: { PGDATA: '/data/pg', POSTGRES_HOST_AUTH_METHOD: 'trust' },
      readinessProbe: listens(5432),
    },
    client: (host: string) => ['psql', '-XAtq', '-Upostgres', `-h${host}`],
    ping: "select 'answered';",
    seed: `create table files as select convert_to(repeat('0123456789', 4000000), 'UTF8') body; create table orders (id int);
      create table events (id int) partition by hash (id);
      select format('create table e%s partition of events for values with (modulus 100, remainder %1$s)', generate_series(0, 99)) \\gexec`,
    write: 'insert into orders values (1);',
    lock: 'begin; alter table events add x int;',
    statusIfLocked: 2,
  },
  mariadb: {
    limit: '256Mi',
    hasLog: true,
    images: () => [mariadbImage()],
    container: { image: 'mariadb', command: ['sh', '-ec', MARIADB], readinessProbe: listens(3306) },
    client: (host: string) => ['mariadb', '--no-defaults', '-NBn', '-uclient', `-h${host}`],
    ping: "select 'answered';",
    seed: `create database shop; use shop; create table files (id int primary key, body longblob); create table events (id int);
      insert into files values (1, repeat('0123456789', 4000000));`,
    write: 'insert into shop.events values (1);',
    // MariaDB commits a schema change at once, so this takes its lock.
    lock: 'lock tables shop.events write;',
    statusIfLocked: 1,
  },
  redis: {
    limit: '256Mi',
    container: { image: 'redis', args: ['--dir', '/data', '--protected-mode', 'no'], readinessProbe: listens(6379) },
    client: (host: string) => ['redis-cli', '-h', host],
    ping: 'ECHO answered',
    seed: `SETRANGE file 40000000 x
EVAL "for i = 1, 500000 do redis.call('XADD', 'events', '*', 'order', i) end" 0`,
    write: 'SET order 1',
    lock: 'WATCH order',
  },
  // mongosh does not fit beside this server, or beside its restored copy.
  mongodb: { ...MONGOD, isRestored: true, excuses: { quota: 'the loader needs 512Mi' } },
  // Here mongosh and mongodump fit beside the server.
  'mongodb-roomy': { ...MONGOD, limit: '1Gi' },
};
