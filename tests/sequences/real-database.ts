// PostgreSQL, Redis and MariaDB for generated sequences: how each starts, takes a write and is read by its own client.

const WRITER = (write) => `n=0; while :; do n=$((n + 1)); if ${write} 2>/dev/null; then echo $n; fi; sleep 2; done`;
const tcp = (port) => ({ tcpSocket: { port }, periodSeconds: 1 });
const MARIADB = 'mariadb --no-defaults -NB';

export const ENGINES = {
  postgresql: {
    image: 'postgres:16',
    container: {
      args: [],
      command: [
        'sh',
        '-ec',
        `if [ "$POD" != db-0 ] && [ ! -s "$PGDATA/PG_VERSION" ]; then
           until pg_basebackup -h db-0.db -U writer -D "$PGDATA" -R -N -c fast; do rm -rf "$PGDATA"; sleep 1; done
         fi
         if [ ! -s "$PGDATA/PG_VERSION" ]; then
           printf '%s\\n' "$POSTGRES_PASSWORD" >/dev/shm/password
           initdb -N --locale=C -U postgres --pwfile=/dev/shm/password
           printf '%s\\n' 'host replication all all trust' 'host all writer all trust' 'host all all all md5' >>"$PGDATA/pg_hba.conf"
           pg_ctl start -w -o "-h '' -c fsync=off"
           psql -U postgres -c 'create role writer superuser login' -c 'create table numbers (n int)'
           pg_ctl stop -w
         fi
         chmod 700 "$PGDATA"; exec postgres -h 0.0.0.0 -c shared_buffers=8MB`,
      ],
      readinessProbe: tcp(5432),
    },
    env: [{ name: 'PGDATA', value: '/data/pg' }],
    writer: WRITER('PGCONNECT_TIMEOUT=2 psql -h db-0.db -U writer postgres -qc "insert into numbers values ($n)"'),
    read: ['psql', '-U', 'postgres', '-XAtc', 'select n from numbers'],
  },
  redis: {
    image: 'redis:7.0.15',
    // A snapshot takes longer than the grace period once the action `slow-saves` has run.
    slowSaves: ['sh', '-c', 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli config set rdb-key-save-delay 6000000'],
    container: {
      command: [
        'sh',
        '-c',
        `[ "$POD" = db-0 ] || set -- --replicaof db-0.db 6379
         exec redis-server --dir /data --save '3600 1' --repl-diskless-sync-delay 0 --protected-mode no \
           --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD" --user writer on nopass '~*' +sadd +smembers "$@"`,
      ],
      readinessProbe: tcp(6379),
    },
    writer: WRITER(
      '[ "$(timeout 3 redis-cli -h db-0.db --user writer --pass x --no-auth-warning sadd numbers $n)" = 1 ]',
    ),
    read: ['redis-cli', '--user', 'writer', '--pass', 'x', '--no-auth-warning', '-e', 'smembers', 'numbers'],
  },
  mariadb: {
    image: 'mariadb:10.11.90',
    container: {
      command: [
        'sh',
        '-ec',
        `set -- --no-defaults --datadir=/data/db --innodb-log-file-size=8M --innodb-buffer-pool-size=32M --skip-name-resolve
         if [ ! -d /data/db/mysql ]; then
           mariadb-install-db "$@" --skip-test-db --auth-root-authentication-method=normal
           printf '%s;\\n' 'flush privileges' 'create database shop' 'create table shop.numbers (n int)' 'create user writer' \
             'grant all on shop.* to writer' "delete from mysql.global_priv where user = '' or (user = 'root' and host != 'localhost')" \
             "alter user root@localhost identified by '$MARIADB_ROOT_PASSWORD'" | /usr/sbin/mariadbd "$@" --bootstrap
         fi
         exec /usr/sbin/mariadbd "$@" --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid`,
      ],
      readinessProbe: tcp(3306),
    },
    writer: WRITER(`${MARIADB} --connect-timeout=2 -h db-0.db -u writer -e "insert into shop.numbers values ($n)"`),
    read: ['sh', '-c', `${MARIADB} -S /tmp/mysql.sock -u writer -e 'select n from shop.numbers'`],
  },
};

/** Gives a StatefulSet of the chart the real server. */
export function withServer(set, engine) {
  const { container, env = [] } = ENGINES[engine];
  const { spec } = set.spec.template;
  const [given] = spec.containers;
  const pod = { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } };
  spec.containers = [{ ...given, ...container, env: [...given.env, ...env, pod] }];
  spec.securityContext = { runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
  return set;
}
