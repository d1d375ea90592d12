import type { Container, StatefulSet } from '../base/observed.ts';

/** What is known of a program that keeps data, by the name of its image. */
export interface Database {
  readonly name: string;
  readonly images: RegExp;
  /** Folders below which images of it keep their data; empty where the arguments say. */
  readonly data: readonly string[];
  /** One member takes the writes; the others copy them. */
  readonly leads: boolean;
  /** Nothing goes on without more than half of the members. */
  readonly votes: boolean;
  /** What its members are told about each other stands in arguments or variables that match. */
  readonly peers?: RegExp;
  /** It has nothing to write out when it stops. */
  readonly stopsAtOnce?: true;
  /** It answers probes while it recovers, or has nothing to recover. */
  readonly answersAtOnce?: true;
  /** It also runs without data of its own: a database only where its set has claims. */
  readonly withClaims?: true;
}

const one = { leads: true, votes: false };
const quorum = { leads: true, votes: true };
const equals = { leads: false, votes: false };

const MYSQL_PEERS = /replic|primary|master|slave|wsrep|galera|gtid|server.id|cluster/i;
const light = { stopsAtOnce: true, answersAtOnce: true } as const;

export const DATABASES: readonly Database[] = [
  {
    name: 'PostgreSQL',
    images: /^(postgres|postgresql(-repmgr)?|postgis|timescaledb(-ha)?|pgvector|patroni|spilo-\d+)$/,
    data: ['/var/lib/postgresql', '/home/postgres'],
    ...one,
    peers: /replic|primary|standby|master|slave|patroni|repmgr|basebackup|recovery/i,
  },
  {
    name: 'MySQL',
    images: /^(mysql|mysql-server|percona|percona-server|percona-xtradb-cluster)$/,
    data: ['/var/lib/mysql'],
    ...one,
    peers: MYSQL_PEERS,
  },
  { name: 'MariaDB', images: /^mariadb(-galera)?$/, data: ['/var/lib/mysql'], ...one, peers: MYSQL_PEERS },
  {
    name: 'MongoDB',
    images: /^(mongo|mongodb|mongodb-(community|enterprise)-server|percona-server-mongodb)$/,
    data: ['/data/db'],
    ...quorum,
    peers: /repl|shardsvr|configsvr|\.conf|--config/i,
  },
  {
    name: 'Redis',
    images: /^((redis|valkey)(-cluster)?|keydb|redis-stack(-server)?)$/,
    data: ['/data'],
    ...one,
    peers: /replica|slave|master|sentinel|cluster|\.conf/i,
    answersAtOnce: true,
  },
  { name: 'etcd', images: /^etcd$/, data: [], ...quorum, stopsAtOnce: true },
  {
    name: 'ZooKeeper',
    images: /^(zookeeper|kubernetes-zookeeper|cp-zookeeper)$/,
    data: ['/data', '/datalog', '/var/lib/zookeeper'],
    ...quorum,
    stopsAtOnce: true,
  },
  {
    name: 'Elasticsearch',
    images: /^(elasticsearch|elasticsearch-oss)$/,
    data: ['/usr/share/elasticsearch/data'],
    leads: false,
    votes: true,
  },
  { name: 'OpenSearch', images: /^opensearch$/, data: ['/usr/share/opensearch/data'], leads: false, votes: true },
  {
    name: 'Kafka',
    images: /^(kafka|cp-kafka|cp-server|kafka-native)$/,
    data: ['/var/lib/kafka', '/tmp/kraft-combined-logs', '/tmp/kafka-logs'],
    leads: false,
    votes: true,
  },
  {
    name: 'RabbitMQ',
    images: /^rabbitmq$/,
    data: ['/var/lib/rabbitmq'],
    leads: false,
    votes: true,
  },
  {
    name: 'Cassandra',
    images: /^(cassandra|scylla|dse-server)$/,
    data: ['/var/lib/cassandra', '/cassandra_data', '/var/lib/scylla'],
    ...equals,
  },
  { name: 'CockroachDB', images: /^cockroach$/, data: ['/cockroach'], leads: false, votes: true },
  { name: 'Consul', images: /^consul$/, data: ['/consul/data'], ...quorum, stopsAtOnce: true },
  { name: 'ClickHouse', images: /^(clickhouse|clickhouse-server)$/, data: ['/var/lib/clickhouse'], ...equals },
  { name: 'MinIO', images: /^minio$/, data: [], ...equals, ...light },
  { name: 'ClickHouse Keeper', images: /^clickhouse-keeper$/, data: [], ...quorum, stopsAtOnce: true },
  { name: 'Vault', images: /^vault$/, data: [], ...quorum, ...light, withClaims: true },
  { name: 'NATS', images: /^nats$/, data: [], leads: false, votes: true, withClaims: true },
  { name: 'Qdrant', images: /^qdrant$/, data: ['/qdrant/storage'], ...equals, stopsAtOnce: true },
  { name: 'InfluxDB', images: /^influxdb$/, data: ['/var/lib/influxdb', '/var/lib/influxdb2'], ...equals },
  { name: 'Neo4j', images: /^neo4j$/, data: ['/data'], ...quorum },
  { name: 'CouchDB', images: /^couchdb$/, data: ['/opt/couchdb/data'], ...equals, ...light },
  { name: 'ledger-store', images: /^ledger-store$/, data: ['/var/lib/ledger-store'], ...one },
];

interface ImageName {
  /** Without registry, path, tag and digest. */
  readonly name: string;
  /** Empty when there is none. */
  readonly tag: string;
  readonly digest: boolean;
}

/** `registry:5000/library/postgres:17@sha256:…` → postgres, 17, true. */
export function imageName(image = ''): ImageName {
  const [reference = '', digest] = image.split('@');
  const last = reference.slice(reference.lastIndexOf('/') + 1);
  const colon = last.indexOf(':');
  return {
    name: colon < 0 ? last : last.slice(0, colon),
    tag: colon < 0 ? '' : last.slice(colon + 1),
    digest: digest !== undefined,
  };
}

/** The container of a set that keeps data, and what it is; null when no image is known as a database. */
export function databaseOf(set: StatefulSet): { readonly database: Database; readonly container: Container } | null {
  for (const container of set.spec.template.spec.containers ?? []) {
    const { name } = imageName(container.image);
    const found = DATABASES.find(({ images }) => images.test(name));
    // Images of Kafka bring ZooKeeper too.
    const isKeeper = found?.name === 'Kafka' && /zookeeper/.test(`${container.command} ${container.args}`);
    const database = isKeeper ? DATABASES.find(({ images }) => images.test('zookeeper')) : found;
    if (database?.withClaims && (set.spec.volumeClaimTemplates ?? []).length === 0) continue;
    if (database !== undefined) return { database, container };
  }
  return null;
}
