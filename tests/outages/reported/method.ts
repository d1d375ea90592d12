// Troubles that each part of the method must find, and healthy databases in which it must find nothing.
import { execFileSync } from 'node:child_process';
import { PERSISTENT_VOLUMES } from '../../../src/client/resources.ts';
import { fromSecret, type Outage, PASSWORD, type Scene } from '../../troubles/scene.ts';
import { etcdOf } from './etcd.ts';
import { changePassword, client, MARIADB } from './mariadb.ts';
import { POSTGRESQL, query, sql } from './postgresql.ts';
import { cli, REDIS } from './redis.ts';

export const METHOD_OUTAGES: Record<string, Outage> = {
  'a changed Secret': {
    says: /^clients cannot log in .* Secret db: .*password authentication failed/,
    cause: (scene) => scene.start(POSTGRESQL).then(() => changePassword(scene)),
  },
  'a name server that is down': {
    says: /^cluster DNS does not work in db-0 and db-1/,
    cause(scene) {
      const dnsConfig = { nameservers: ['127.0.0.1'], searches: ['own.svc.cluster.local', 'svc.cluster.local'] };
      return scene.start({ ...REDIS, replicas: 2, pod: { dnsPolicy: 'None', dnsConfig } });
    },
  },
  'a read-only volume': {
    says: /^db-0 cannot use claim data-db-0 at \/data: Read-only file system/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      const { spec } = await scene.kube.json(['get', 'pvc', 'data-db-0']);
      const { local, hostPath } = (await scene.api.get(PERSISTENT_VOLUMES, spec.volumeName)).spec;
      // The volume is a loop device, on which ext4 acts as after an I/O error.
      execFileSync('mount', ['-o', 'remount,abort', (local ?? hostPath).path]);
    },
  },
  'an account that is read-only': {
    says: /^clients cannot write through .* as app from pod app: default_transaction_read_only is on$/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      await sql(scene, `create role app login password '${PASSWORD}'`);
      await sql(scene, 'alter role app set default_transaction_read_only = on');
      const DATABASE_URL = `postgres://app:${PASSWORD}@db:5432/postgres`;
      await scene.runApplication('psql $DATABASE_URL -c "create table t ()"', /read-only/, { DATABASE_URL });
    },
  },
  "a client's address that is blocked": {
    says: /^clients cannot log in .* from pod app: .*is blocked because of many connection errors/,
    async cause(scene) {
      // The server counts a host's errors only if it resolves names.
      await scene.start({
        ...MARIADB,
        start: MARIADB.start.replace('--skip-name-resolve  ', '--max-connect-errors=2 '),
      });
      const abort = '(exec 3<>/dev/tcp/db/3306; read -rn1 <&3)';
      const script = `for n in 1 2 3; do ${abort}; done; ${client(`-uapp -p${PASSWORD}`)}`;
      await scene.runApplication(script, /is blocked/, { DB_HOST: 'db', DB_USER: 'app', DB_PASSWORD: PASSWORD });
    },
  },
  'a password that has expired': {
    says: /its password has expired/,
    cause: (scene) => scene.start(POSTGRESQL).then(() => sql(scene, "alter role postgres valid until '2020-01-01'")),
  },
  'a library that the next start lacks': {
    says: /lacks pg_stat_statments of shared_preload_libraries/,
    shows: /db-0 +leader .* no +\d+s/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      await sql(scene, 'alter system set shared_preload_libraries = auto_explain, pg_stat_statments');
    },
  },
  "a table's file that is gone": {
    says: /found corrupt data/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      await sql(scene, 'create table t as select 1');
      await sql(scene, 'checkpoint');
      const file = await sql(scene, "select pg_relation_filepath('t')");
      await scene.sh(`rm $PGDATA/${file}; ! psql -h /tmp -U postgres -c 'table t'`);
    },
  },
  'append-only files that are gone': {
    says: /^the append-only files of db-0 are missing/,
    async cause(scene) {
      await scene.start(REDIS);
      await scene.sh(`${cli('SET key 1')}; rm -r /data/appendonlydir`);
    },
  },
  'a client that requires TLS': {
    says: /from pod app: server does not support SSL/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      const DATABASE_URL = `postgres://postgres:${PASSWORD}@db/postgres?sslmode=require`;
      await scene.runApplication('psql $DATABASE_URL -c "select 1"', /SSL/, { DATABASE_URL });
    },
  },
  'a database number that Redis lacks': {
    says: /with the account of pod app: ERR DB index is out of range/,
    async cause(scene) {
      await scene.start(REDIS);
      await scene.runApplication(cli('SELECT 20'), /out of range/, { REDIS_URL: `redis://:${PASSWORD}@db:6379/20` });
    },
  },
  'a maxmemory that a restart would lower': {
    says: /^db-0 cannot be stopped safely now: .*maxmemory/,
    isRisk: true,
    async cause(scene) {
      await scene.start({ ...REDIS, start: REDIS.start.replace('--dir', '--maxmemory 3mb --dir') });
      await scene.sh(`${cli('CONFIG SET maxmemory 0')}; ${cli('SETRANGE key 8000000 x')}`);
    },
  },
  'a MEMORY table that the fix would empty': {
    says: /^mariadb is a floating tag/,
    shows: /delete the pods[^[]*\[risk:\s+a\s+restart\s+of\s+db-0\s+empties\s+its\s+MEMORY\s+tables:\s+shop\.carts/,
    isRisk: true,
    async cause(scene) {
      await scene.start(MARIADB);
      const statements = 'CREATE TABLE carts (n int) ENGINE=MEMORY; INSERT INTO carts VALUES (1)';
      await scene.untilRuns(`mariadb --no-defaults -h db -uapp -p${PASSWORD} shop -e '${statements}'`);
      const spec = {
        updateStrategy: { type: 'OnDelete', rollingUpdate: null },
        template: { metadata: { annotations: { release: '2' } } },
      };
      await scene.kube.ok(['patch', 'sts', 'db', '-p', JSON.stringify({ spec })]);
      await scene.kube.ok(['wait', 'sts/db', '--for=jsonpath={.status.observedGeneration}=2']);
    },
  },
  'a server that listens only on loopback': {
    says: /^clients cannot connect to .*Connection refused/,
    cause: (scene) => scene.start({ ...POSTGRESQL, start: POSTGRESQL.start.replace("-h '*'", '') }),
  },
};

/** Each resolves while its load goes on. */
export const HEALTHY: Record<string, (scene: Scene) => Promise<unknown>> = {
  async PostgreSQL(scene) {
    // This common probe makes the server log a FATAL error each time.
    await scene.start({ ...POSTGRESQL, probe: 'pg_isready -h /tmp -U nobody' });
    await sql(scene, 'create table t (n int primary key)');
    await scene.sh('pgbench -h /tmp -U postgres -iq');
    const load = `${query('insert into t values (1)')}; PGPASSWORD=${PASSWORD} pgbench -h db -U postgres -nc 3 -t 10`;
    await scene.runApplication(load, /^tps/, { DATABASE_URL: `postgres://postgres:${PASSWORD}@db:5432/postgres` });
  },
  async Redis(scene) {
    await scene.start({ ...REDIS, probe: 'redis-cli PING' });
    const load = `${cli('EVALSHA 0 0')}; redis-benchmark -h db -a $REDIS_PASSWORD -q -c 5 -n 200 -t set`;
    await scene.runApplication(load, /per second/, { REDIS_HOST: 'db', REDIS_PASSWORD: fromSecret('db') });
  },
  async MariaDB(scene) {
    await scene.start({ ...MARIADB, probe: 'mariadb-admin --no-defaults -S /tmp/mysql.sock -uroot ping' });
    await scene.runApplication(client(`-uapp -p${PASSWORD}`), /^4711/);
  },
  async etcd(scene) {
    await scene.start(etcdOf(3));
    await scene.runApplication('etcdctl --endpoints db:2379 put key 1', /^OK/);
  },
};
