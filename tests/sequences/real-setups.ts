// Four replicated set-ups of two members: their objects, a writer, and scripts for each member's own client.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { root } from '../rig/paths.ts';
import { firstValues, service, statefulSet } from './chart.ts';
import { ENGINES, withServer } from './real-database.ts';

const writing = (write) =>
  `n=0; while :; do n=$((n + 1)); if ${write} >/dev/null 2>&1; then echo $n; fi; sleep 0.5; done`;
const MARIADB = 'mariadb --no-defaults -NB';
const IN_MARIADB = `${MARIADB} -S /tmp/mysql.sock -u writer`;
const PSQL = 'psql -U postgres -XAtq';
const CHURN = 'create table if not exists churn (n int); insert into churn values (1); select pg_switch_wal();';
const RECYCLE_WAL = `for i in 1 2 3 4; do echo '${CHURN} checkpoint;'; done | ${PSQL}`;

/** An example's objects, without its DataPolicy and StorageClass. */
const example = (file, edit = (text) => text) =>
  parseAllDocuments(edit(readFileSync(join(root, 'examples', file), 'utf8')))
    .map((each) => JSON.parse(JSON.stringify(each)))
    .filter(({ kind }) => !['DataPolicy', 'StorageClass'].includes(kind));

/** The chart of the other sequences. `edit` changes the script that starts its server. */
function chart(engine, image, edit) {
  const values = { ...firstValues({ engine, replicas: 2 }), image };
  const set = structuredClone(withServer(statefulSet('db', values, { engine }), engine));
  const { command } = set.spec.template.spec.containers[0];
  // The first files are written without fsync, and must survive a power cut.
  command[2] = edit(command[2]).replace(/exec (postgres|\/usr)/, 'sync -f /data; $&');
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'first' } };
  return [secret, service('db', 'app'), set];
}

/** Each member logs from an empty position, so the replica needs no copy of the primary's first files. */
const MARIADB_REPLICATION = `set -- "$@" --log-bin=log --sync-binlog=1 --sync-master-info=1 --sync-relay-log-info=1 --relay-log-recovery --binlog-expire-logs-seconds=5 --relay-log=relay --server-id=1\${POD#db-}
  printf '%s\\n' "change master to master_host='db-0.db', master_user='writer', master_use_gtid=slave_pos, master_connect_retry=1;" 'start slave;' >/tmp/follow.sql
  if [ "$POD" != db-0 ]; then set -- "$@" --read-only; [ -e /data/db/master.info ] || set -- "$@" --init-file=/tmp/follow.sql; fi
  exec`;

/**
 * `recycle` makes a leader drop the log that it does not have to keep; it runs in every member. `losesAtFailover` means
 * that the database itself may lose acknowledged writes when its leader hangs or dies.
 */
export const SETUPS = {
  postgresql: {
    name: 'db',
    objects: () => chart('postgresql', 'postgres:15', (script) => script.replace('initdb', 'initdb --wal-segsize=1')),
    writer: writing(
      'PGCONNECT_TIMEOUT=2 timeout 5 psql -h db-0.db -U writer postgres -c "insert into numbers values ($n)"',
    ),
    read: ENGINES.postgresql.read,
    recycle: RECYCLE_WAL,
  },
  patroni: {
    name: 'pg',
    objects: () =>
      example('patroni/patroni.yaml', (text) =>
        text
          .replace('synchronous_mode_strict: true', 'synchronous_mode_strict: false')
          .replace('wal_keep_size: 1GB', 'wal_keep_size: 16MB')
          .replace('initdb: [', "initdb: [{ wal-segsize: '1' }, "),
      ),
    writer: writing(
      'PGPASSWORD=change-me PGCONNECT_TIMEOUT=2 timeout 5 psql -h pg-primary -U postgres -c "create table if not exists numbers (n int); insert into numbers values ($n)"',
    ),
    read: ENGINES.postgresql.read,
    recycle: RECYCLE_WAL,
    excuses: { network: 'Patroni keeps its lock in the API server' },
    switchesOver: true,
    // Without the strict mode, a leader that has lost its standby commits alone.
    losesAtFailover: true,
  },
  sentinel: {
    name: 'redis-data',
    // The other set-ups sync each commit. With its default, Redis loses the last second of writes in any power cut.
    objects: () =>
      example('redis-sentinel/redis-sentinel.yaml', (text) =>
        text.replace(/( +)appendonly yes/, '$&\n$1appendfsync always'),
      ),
    // As client libraries do, it asks a Sentinel for the master only after an error.
    writer: `export REDISCLI_AUTH=change-me; n=0; while sleep 0.5; do
      master=$(timeout 2 redis-cli -h redis-sentinel -p 26379 sentinel get-master-addr-by-name main 2>/dev/null | head -n 1)
      while n=$((n + 1)); [ "$(timeout 2 redis-cli -h "$master" sadd numbers $n 2>/dev/null)" = 1 ]; do echo $n; sleep 0.5; done
    done`,
    read: ['redis-cli', '-e', 'smembers', 'numbers'],
    recycle: 'head -c 2000000 /dev/zero | redis-cli -x set churn',
    switchesOver: true,
    losesAtFailover: true,
  },
  mariadb: {
    name: 'db',
    objects: () =>
      chart('mariadb', ENGINES.mariadb.image, (script) =>
        script
          .replace("grant all on shop.* to writer'", "grant all on *.* to writer'")
          .replace(/exec(?= \/usr)/, () => MARIADB_REPLICATION),
      ),
    writer: writing(
      `timeout 5 ${MARIADB} --connect-timeout=2 -h db-0.db -u writer -e "insert into shop.numbers values ($n)"`,
    ),
    read: ENGINES.mariadb.read,
    recycle: `[ "$POD" != db-0 ] || ${IN_MARIADB} -e 'flush logs; do sleep(7); flush logs; do sleep(7); flush logs'`,
  },
};
