// Pairs of configurations that differ in one setting. The drill is told neither which is which, nor what to look for.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';

const examples = join(import.meta.dirname, '../../examples');

/** One server with a claim at /data, behind a ClusterIP Service. */
export function server({ image, port, command, args, env = {} }) {
  const labels = { app: 'db' };
  const container = {
    ...{ name: 'db', image, command, args },
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    readinessProbe: { tcpSocket: { port }, periodSeconds: 1 },
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '512Mi' } } };
  const securityContext = { runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec: { selector: labels, ports: [{ port }] } },
    {
      ...{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' } },
      spec: {
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: { enableServiceLinks: false, securityContext, containers: [container] },
        },
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
      },
    },
  ];
}

export const postgres = (...settings) =>
  server({
    ...{ image: 'postgres:15', port: 5432, args: ['-clisten_addresses=*', ...settings.map((each) => `-c${each}`)] },
    env: { PGDATA: '/data/pg', POSTGRES_PASSWORD: 'secret', POSTGRES_INITDB_ARGS: '--no-sync' },
  });

export const redis = (...args) =>
  server({
    image: 'redis:7',
    port: 6379,
    command: ['redis-server', '--dir', '/data', '--protected-mode', 'no', ...args],
  });

const MARIADB = `set -e
set -- --no-defaults --datadir=/data/db --innodb-log-file-size=8M --innodb-buffer-pool-size=16M "$@"
[ -d /data/db ] || mariadb-install-db "$@" --skip-test-db --auth-root-authentication-method=normal
exec mariadbd "$@" --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid --skip-name-resolve`;
const mariadb = (...args) => server({ image: 'mariadb', port: 3306, command: ['sh', '-c', MARIADB, 'sh'], args });

const etcd = (...args) =>
  server({
    ...{ image: 'quay.io/coreos/etcd:v3.5.21', port: 2379 },
    args: [
      '--data-dir=/data/etcd',
      '--listen-client-urls=http://0.0.0.0:2379',
      '--advertise-client-urls=http://db:2379',
      ...args,
    ],
  });

/** examples/redis with three members, and Sentinels that react sooner. */
function sentinel() {
  const text = readFileSync(join(examples, 'redis/redis.yaml'), 'utf8')
    .replace('replicas: 5', 'replicas: 3')
    .replace('down-after-milliseconds main 10000', 'down-after-milliseconds main 3000');
  return parseAllDocuments(text)
    .map((document) => document.toJS())
    .filter(({ kind }) => kind !== 'DataPolicy');
}

const ONE_CUT = ['--scenario', 'power-cut', '--warm-up', '2s', '--max-recovery', '60s'];
/** A cut loses nothing if it happens to follow a periodic sync. */
const TWO_CUTS = [...ONE_CUT, '--repeat', '2'];
/** PostgreSQL flushes asynchronous commits every 200 ms, and about two cuts in five come just after a flush. */
const FIVE_CUTS = [...ONE_CUT, '--repeat', '5'];
const PARTITION = ['--scenario', 'partition leader'];

/** An unsafe configuration names its safe counterpart, and the setting that the report must name. */
export const CONFIGURATIONS = {
  'postgres-default': { objects: postgres(), flags: TWO_CUTS },
  'postgres-fsync-off': {
    objects: postgres('fsync=off'),
    flags: ONE_CUT,
    safe: 'postgres-default',
    setting: 'fsync',
  },
  'postgres-async-commit': {
    ...{ objects: postgres('synchronous_commit=off'), flags: FIVE_CUTS },
    ...{ safe: 'postgres-default', setting: 'synchronous_commit' },
  },
  'redis-always': { objects: redis('--appendonly', 'yes', '--appendfsync', 'always'), flags: TWO_CUTS },
  'redis-everysec': {
    objects: redis('--appendonly', 'yes'),
    flags: TWO_CUTS,
    safe: 'redis-always',
    setting: 'appendfsync',
  },
  'redis-snapshots': { objects: redis(), flags: ONE_CUT, safe: 'redis-always', setting: 'appendonly' },
  'redis-no-fsync': {
    ...{ objects: redis('--appendonly', 'yes', '--appendfsync', 'no'), flags: ONE_CUT },
    ...{ safe: 'redis-always', setting: 'appendfsync' },
  },
  'mariadb-default': { objects: mariadb(), flags: TWO_CUTS },
  ...Object.fromEntries(
    [0, 2].map((value) => [
      `mariadb-flush-${value}`,
      {
        ...{ objects: mariadb(`--innodb-flush-log-at-trx-commit=${value}`), flags: TWO_CUTS },
        ...{ safe: 'mariadb-default', setting: 'innodb_flush_log_at_trx_commit' },
      },
    ]),
  ),
  'etcd-default': { objects: etcd(), flags: TWO_CUTS },
  'etcd-no-fsync': {
    objects: etcd('--unsafe-no-fsync'),
    flags: ONE_CUT,
    safe: 'etcd-default',
    setting: 'unsafe-no-fsync',
  },
  'sentinel-wait': {
    objects: sentinel(),
    flags: [...PARTITION, '--rate', '20', '--workload', join(examples, 'drills/redis-wait.yaml')],
  },
  'sentinel-async': { objects: sentinel(), flags: PARTITION, safe: 'sentinel-wait', setting: 'min-replicas-max-lag' },
};
