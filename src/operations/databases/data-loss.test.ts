import { describe, expect, it } from 'vitest';
import { NOTHING_OBSERVED } from '../base/observed.ts';
import { set } from '../base/testing/objects.ts';
import { World } from '../base/world.ts';
import { dataLossOf } from './data-loss.ts';

interface Layout {
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string | object>>;
  readonly envFrom?: readonly object[];
  readonly workingDir?: string;
  /** Fields of the claim's mount. */
  readonly mount?: object;
  /** One file from a ConfigMap: its path and text. Without text, the ConfigMap is not in the input. */
  readonly file?: readonly [path: string, text?: string];
  readonly emptyDir?: string;
}

/** `safe`, or the storage and path of the loss, followed by the kind of its caveat. */
function verdict(
  image: string,
  claimAt: string | null,
  { env = {}, mount, file, emptyDir, ...rest }: Layout = {},
): string {
  const container = {
    name: 'db',
    image,
    ...rest,
    env: Object.entries(env).map(([name, value]) =>
      typeof value === 'string' ? { name, value } : { name, valueFrom: value },
    ),
    volumeMounts: [
      ...(claimAt === null ? [] : [{ name: 'data', mountPath: claimAt, ...mount }]),
      ...(file === undefined ? [] : [{ name: 'config', mountPath: file[0], subPath: 'file' }]),
      ...(emptyDir === undefined ? [] : [{ name: 'scratch', mountPath: emptyDir }]),
    ],
  };
  const volumes = [
    { name: 'config', configMap: { name: 'config' } },
    { name: 'scratch', emptyDir: {} },
  ];
  const metadata = { name: 'config', namespace: 'shop' };
  const beside =
    file?.[1] === undefined ? [] : [{ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { file: file[1] } }];
  const loss = dataLossOf(
    set({ spec: { template: { spec: { containers: [container], volumes } } } }),
    new World({ ...NOTHING_OBSERVED, beside }, 0),
  );
  return loss === null
    ? 'safe'
    : [loss.storage, loss.path, loss.caveat && `?${loss.caveat.kind}`].filter(Boolean).join(' ');
}

type Row = readonly [image: string, claimAt: string | null, layout: Layout, expected: string];
const table = (rows: readonly Row[]): void => {
  it.each(rows)('%s with its claim at %s and %j: %s', (image, claimAt, layout, expected) => {
    expect(verdict(image, claimAt, layout)).toBe(expected);
  });
};

const PG = '/var/lib/postgresql';
const sh = (script: string): Layout => ({ command: ['sh', '-c', script] });
const field = (fieldPath: string) => ({ fieldRef: { fieldPath } });

describe("an image's default directory", () =>
  table([
    ['postgres:16.4', `${PG}/data/`, { mount: { subPath: 'pg' } }, 'safe'],
    ['postgres:16.4', PG, {}, `image-volume ${PG}/data`],
    ['postgres:16.4', `${PG}/data/pgdata`, {}, `container ${PG}/data`],
    ['postgres:16.4', `${PG}/data2`, {}, `container ${PG}/data`],
    ['postgres:18.1', PG, {}, 'safe'],
    ['postgres:18.1', `${PG}/data`, {}, `container ${PG}/18/docker`],
    ['postgres:alpine', `${PG}/data`, {}, `container ${PG}/18/docker`],
    ['pgvector/pgvector:pg16', PG, {}, `image-volume ${PG}/data`],
    ['postgis/postgis:17-3.5', PG, {}, `image-volume ${PG}/data`],
    ['timescale/timescaledb:2.18.0-pg17', `${PG}/data`, {}, 'safe'],
    ['mongo:8.0', '/data', {}, 'image-volume /data/db'],
    ['mongo:8.0', '/data/db', { args: ['--configsvr'] }, 'container /data/configdb'],
    ['mysql:8.4', '/var/lib/mysql/data', {}, 'container /var/lib/mysql'],
    ['redis:7.4', '/var/lib/redis', {}, 'container /data'],
    ['redis:7.4', '/var/lib/redis', { workingDir: '/var/lib/redis' }, 'safe'],
    ['zookeeper:3.9', '/data', {}, 'container /datalog'],
    ['rabbitmq:4.1', '/var/lib/rabbitmq/mnesia', {}, 'safe'],
    ['cassandra:5.0', '/var/lib/cassandra/data', {}, 'container /var/lib/cassandra/commitlog'],
    ['quay.io/coreos/etcd:v3.6.1', '/var/lib/etcd', {}, 'container /default.etcd'],
    ['confluentinc/cp-kafka:7.9.0', '/var/lib/kafka', {}, 'image-volume /var/lib/kafka/data'],
    [
      'apache/kafka:4.0.0',
      '/var/lib/kafka/data',
      { env: { KAFKA_PROCESS_ROLES: 'broker' } },
      'container /tmp/kafka-logs',
    ],
    ['influxdb:2.7', '/var/lib/influxdb', {}, 'container /var/lib/influxdb2'],
    [
      'postgres:16.4',
      `${PG}/data`,
      { emptyDir: `${PG}/data/pg`, env: { PGDATA: `${PG}/data/pg` } },
      `ephemeral-volume ${PG}/data/pg`,
    ],
    [
      'postgres:16.4',
      `${PG}/data`,
      { mount: { subPathExpr: '$(ID)' }, env: { ID: field('metadata.uid') } },
      `per-pod-path ${PG}/data`,
    ],
    ['postgres:16.4', `${PG}/data`, { mount: { subPathExpr: '$(ID)' }, env: { ID: field('metadata.name') } }, 'safe'],
  ]));

describe('a directory that an option, variable or file sets', () =>
  table([
    ['postgres:16.4', PG, { env: { PGDATA: `${PG}/data/pgdata` } }, `image-volume ${PG}/data/pgdata`],
    ['postgres:16.4', PG, { env: { PGDATA: `${PG}/pgdata` } }, 'safe'],
    ['postgres:16.4', '/pg', { env: { PGDATA: '/pg/../other' } }, 'container /other'],
    ['postgres:16.4', '/pg', { env: { PGDATA: '/pg/a' }, args: ['-D', '/b'] }, 'container /b'],
    ['postgres:16.4', '/pg', { env: { PGDATA: '/pg/a', POSTGRES_INITDB_WALDIR: '/wal' } }, 'container /wal'],
    [
      'postgres:16.4',
      '/pg',
      {
        env: { PGDATA: '/pg/a' },
        args: ['-c', 'config_file=/etc/pg.conf'],
        file: ['/etc/pg.conf', "data_directory = '/b'"],
      },
      'container /b',
    ],
    ['postgres:16.4', '/pg', sh('export PGDATA=/pg/a; exec docker-entrypoint.sh postgres'), 'safe'],
    ['postgres:16.4', '/pg', { ...sh('exec env -i PGDATA="$PGDATA" postgres'), env: { PGDATA: '/pg/a' } }, 'safe'],
    ['redis:7.4', '/data', { args: ['--dir', '/tmp'] }, 'container /tmp'],
    ['redis:7.4', '/data', sh('exec redis-server --dir "$DIR"'), 'unknown ?Variable'],
    ['postgres:16.4', `${PG}/data`, sh('pg_basebackup -U postgres -D /tmp/copy && exec postgres'), 'safe'],
    ['postgres:16.4', '/pg', sh('exec gosu postgres postgres \\\n  -D /other'), 'container /other'],
    [
      'mongo:8.0',
      '/mongo',
      { args: ['-f', '/etc/m.conf'], file: ['/etc/m.conf', 'storage: {dbPath: /mongo}'] },
      'safe',
    ],
    [
      'redis:7.4',
      '/data',
      { args: ['/etc/redis.conf'], file: ['/etc/redis.conf', '# dir /data\ndir /var/lib/redis'] },
      'container /var/lib/redis',
    ],
    ['redis:7.4', '/data', { args: ['/etc/redis.conf'], file: ['/etc/redis.conf', 'dir ./'] }, 'safe'],
    ['redis:7.4', '/data', { file: ['/etc/redis.conf', 'dir /unread'] }, 'safe'],
    ['mysql:8.4', '/var/lib/mysql', { args: ['--datadir=/data'] }, 'container /data'],
    ['mariadb:11.4', '/data', { file: ['/etc/mysql/conf.d/a.cnf', '[mysqld]\ndatadir = /data/db'] }, 'safe'],
    ['mongo:8.0', '/data/db', { command: ['mongod', '--dbpath', '/mongo'] }, 'container /mongo'],
    [
      'mongo:8.0',
      '/mongo',
      { args: ['-f', '/etc/m.conf'], file: ['/etc/m.conf', 'storage:\n  dbPath: /mongo'] },
      'safe',
    ],
    ['quay.io/coreos/etcd:v3.6.1', '/etcd', { command: ['etcd', '--data-dir=/var/etcd'] }, 'container /var/etcd'],
    [
      'quay.io/coreos/etcd:v3.6.1',
      '/etcd',
      { env: { ETCD_DATA_DIR: '/etcd/a' }, args: ['--wal-dir', '/wal'] },
      'container /wal',
    ],
    ['zookeeper:3.9', '/data', { file: ['/conf/zoo.cfg', 'dataDir=/data'] }, 'safe'],
    ['apache/kafka:4.0.0', '/a', { env: { KAFKA_LOG_DIRS: '/a/1,/b/2' } }, 'container /b/2'],
    ['minio/minio:1', '/data', { args: ['server', '/export'] }, 'container /export'],
    [
      'bitnami/rabbitmq:4.1.3',
      '/opt/mnesia',
      { env: { POD: field('metadata.name'), RABBITMQ_MNESIA_DIR: '/opt/mnesia/$(POD)' } },
      'safe',
    ],
    [
      'bitnami/rabbitmq:4.1.3',
      '/opt/mnesia',
      { env: { RABBITMQ_MNESIA_DIR: '/opt/$(POD)' } },
      'unknown /opt/$(POD) ?Variable',
    ],
  ]));

describe('a directory that something unread may set', () =>
  table([
    ['postgres:16.4', PG, { envFrom: [{ secretRef: { name: 'a' } }] }, `image-volume ${PG}/data ?EnvFrom`],
    ['postgres:16.4', '/pg', { envFrom: [{ secretRef: { name: 'a' } }], env: { PGDATA: '/a' } }, 'container /a'],
    ['postgres:16.4', '/pg', { command: ['/scripts/start.sh'] }, `container ${PG}/data ?Script`],
    ['postgres:16.4', '/pg', sh('. /vault/env; exec postgres'), `container ${PG}/data ?Script`],
    ['redis:7.4', '/redis', sh('exec redis-server $OPTIONS'), 'container /data ?Script'],
    [
      'elasticsearch:8.17.0',
      '/es',
      { env: { ES_JAVA_OPTS: '-Des.path.data=/es/data' } },
      'container /usr/share/elasticsearch/data ?Setting',
    ],
    ['registry.example/postgres:16.4', PG, {}, `image-volume ${PG}/data ?Image`],
    ['redis:7.4', '/redis', { args: ['/etc/redis.conf'], file: ['/etc/redis.conf'] }, 'container /data ?ConfigFile'],
    [
      'redis:7.4',
      '/redis',
      { args: ['/etc/redis.conf'], file: ['/etc/redis.conf', 'include /more.conf'] },
      'container /data ?ConfigFile',
    ],
    ['bitnami/postgresql:17.2.0', '/bitnami/postgresql', {}, 'safe'],
    ['bitnami/postgresql:17.2.0', '/data', {}, 'container ?Image'],
    ['percona:8.0', '/data', { env: { DATA: '/data' } }, 'safe'],
  ]));

describe('a container without a persistent volume', () =>
  table([
    ['postgres:16.4', null, { envFrom: [{ secretRef: { name: 'a' } }] }, 'container'],
    ['postgres:16.4', null, sh('while true; do pg_dump -U postgres; done'), 'container ?Script'],
    ['elasticsearch:8.17.0', null, { envFrom: [{ secretRef: { name: 'a' } }] }, 'container ?EnvFrom'],
    ['mongo:8.0', null, { command: ['mongos'] }, 'safe'],
    ['shop:1.0.0', null, {}, 'safe'],
  ]));
