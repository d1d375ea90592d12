// The upgrades that upgrade.test.ts runs. Each crosses a release series.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { selfSigned } from '../rig/certificates.ts';
import { readManifests } from '../rig/database.ts';
import { cassandraBackupTrial } from '../rig/databases/cassandra-backup.ts';
import { mongoImage } from '../rig/databases/mongodb.ts';
import { adaptToHost, CREATE_TABLE, clientOf, mariadbImage, mysqlImage, sql } from '../rig/databases/mysql.ts';
import { rabbitmqImage } from '../rig/databases/rabbitmq.ts';
import { searchBackupTrial } from '../rig/databases/search-backup.ts';
import { zookeeperImage } from '../rig/databases/zookeeper.ts';
import { fromDebian } from '../rig/images/debian-images.ts';
import { etcdPrograms } from '../rig/images/etcd-images.ts';
import { kafkaRelease, LEAN_JVM } from '../rig/images/kafka/release.ts';
import { fromConda } from '../rig/images/releases.ts';
import { ELASTICSEARCH, elasticsearchImage, opensearchImage } from '../rig/images/search-releases.ts';
import { root } from '../rig/paths.ts';
import { imageOf } from '../rig/trials/trial.ts';
import { adapterOf } from '../rig/writer.ts';
import { cassandra } from '../troubles/databases/cassandra.ts';
import { lines, PASSWORD } from '../troubles/databases/common.ts';
import { etcd } from '../troubles/databases/etcd.ts';
import { galera } from '../troubles/databases/galera.ts';
import { kafka } from '../troubles/databases/kafka.ts';
import { mongodb } from '../troubles/databases/mongodb.ts';
import { mariadb, mysql } from '../troubles/databases/mysql.ts';
import { opensearch } from '../troubles/databases/opensearch.ts';
import { patroni } from '../troubles/databases/postgresql.ts';
import { rabbitmq } from '../troubles/databases/rabbitmq.ts';
import { redis } from '../troubles/databases/redis.ts';
import { redisCluster } from '../troubles/databases/redis-cluster.ts';
import { sentinels } from '../troubles/databases/sentinel.ts';
import { zookeeper } from '../troubles/databases/zookeeper.ts';
import type { Subject } from '../troubles/subject.ts';

export interface UpgradePath {
  readonly subject: Partial<Subject>;
  /** An image's name, up to its version. */
  readonly prefix: string;
  readonly from: string;
  readonly to: string;
  /** The entry of images.yaml for a version: null if the host cannot provide it, and undefined if it is built in. */
  install(image: string, version: string): object | null | undefined;
  /** The root file system of the new version, if it is imported instead; null if the host cannot provide it. */
  archive?(): string | null;
  /** For `perdure upgrade`. */
  readonly flags?: readonly string[];
  /** The StatefulSets, in the order of their upgrades. Default: the subject's, last first. */
  readonly sets?: readonly string[];
  /** What the members report afterwards, besides their version. */
  readonly format?: string;
}

const ofConda = (name: string) => (image: string, version: string) =>
  imageOf(image, fromConda(`${name}=${version}`, name));
const REDIS = { prefix: 'redis:', from: '7.2.8', to: '7.4.0', install: ofConda('redis-server') };
const MYSQL = { prefix: 'mysql:', from: '9.5.0', to: '9.6.0', install: (_, version) => mysqlImage(version) };

const MARIADB = {
  ...{ prefix: 'mariadb:', from: '10.11.19', to: '11.8.10' },
  install: (image: string, version: string) =>
    version === MARIADB.from ? mariadbImage() && { ...mariadbImage(), match: image } : undefined,
  archive: () => fromDebian('trixie', ['mariadb-server', 'mariadb-client-compat', 'mariadb-server-compat', 'mawk']),
};

function etcdImage(image: string, version: string) {
  const programs = version.startsWith('3.4') ? [fromConda(`etcd=${version}`, 'etcd')] : etcdPrograms(version);
  return programs.includes(null) ? null : imageOf(image, programs[0], { path: programs.map((each) => dirname(each)) });
}

const ETCD = { prefix: 'quay.io/coreos/etcd:v', install: etcdImage };
const SECURE = 'etcd-secure';
const secureHosts = [0, 1, 2].map((ordinal) => `${SECURE}-${ordinal}.${SECURE}`);
const tls = selfSigned([...secureHosts, SECURE]);
const etcdSecure = {
  ...{ name: SECURE, sets: { [SECURE]: 3 } },
  example: () => [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: SECURE }, stringData: { ...tls, password: PASSWORD } },
    ...readManifests(join(root, 'examples', SECURE, `${SECURE}.yaml`)),
  ],
  client: { ...etcd.client, env: { HOST: secureHosts.join(), CERT: tls['tls.crt'], KEY: tls['tls.key'], PASSWORD } },
  async prepare(s) {
    const etcdctl =
      'etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key';
    await s.exec(`${SECURE}-0`, ['sh', '-ec', `${etcdctl} user add root:${PASSWORD}; ${etcdctl} auth enable`]);
  },
  read: (s, pod) => s.writer.call('readAll', `${pod}.${SECURE}`),
};

/** The OpenSearch cluster of the trouble matrix with the other server, and so without TLS and passwords. */
const elasticsearch = {
  ...opensearch,
  ...{ name: 'elasticsearch', sets: { elasticsearch: 3 } },
  example: () => searchBackupTrial('elasticsearch', '7.17.29').manifests(),
  adapt({ kind, spec }) {
    if (kind !== 'StatefulSet') return;
    const [container] = spec.template.spec.containers;
    const others = container.env.filter(({ name }) => !/^(xpack|ELASTIC_)/.test(name));
    container.env = [...others, { name: 'xpack.security.enabled', value: 'false' }];
  },
  client: { ...opensearch.client, env: { HOSTS: opensearch.client.env.HOSTS.replaceAll('open', 'elastic') } },
};

const PATRONI = {
  ...{ prefix: 'example/patroni:', from: '15.18', to: '17.10', format: '17' },
  install: (image: string, version: string) =>
    existsSync('/usr/bin/patroni')
      ? imageOf(image, fromConda(`postgresql=${version}`, 'postgres'), { command: ['/usr/bin/patroni'] })
      : null,
};

const GROUP = 'mysql-group-replication';
const groupReplication = {
  ...{ name: GROUP, example: GROUP, sets: { [GROUP]: 3 }, adapt: adaptToHost, client: clientOf(GROUP), slow: true },
  prepare: (s) => sql(s.kube, `${GROUP}-0`, CREATE_TABLE),
  read: async (s, pod) => lines(await sql(s.kube, pod, 'SELECT n FROM trial.numbers')),
};

const LEDGER = 'ledger-store';
const ledgerStore = {
  ...{ name: LEDGER, example: LEDGER, sets: { [LEDGER]: 3 } },
  adapt({ kind, spec }) {
    if (kind === 'StatefulSet') spec.template.spec.containers[0].env = [{ name: 'LEDGER_HAND_OVER', value: 'true' }];
  },
  client: {
    adapter: adapterOf(LEDGER),
    packages: [],
    env: { HOSTS: [0, 1, 2].map((ordinal) => `${LEDGER}-${ordinal}.${LEDGER}`).join() },
  },
  read: (s, pod) => s.writer.call('readAll', `${pod}.${LEDGER}`),
};

export const UPGRADE_PATHS: Readonly<Record<string, UpgradePath>> = {
  redis: { subject: redis, ...REDIS },
  'redis-sentinel': { subject: sentinels, ...REDIS, sets: ['redis-data', 'redis-sentinel'] },
  'redis-cluster': {
    ...{ subject: redisCluster, prefix: 'valkey/valkey:', from: '9.0.3', to: '9.1.0' },
    install: ofConda('valkey-server'),
  },
  patroni: { subject: patroni, ...PATRONI },
  mysql: { subject: mysql, ...MYSQL, format: '9.6' },
  mariadb: { subject: mariadb, ...MARIADB },
  'mariadb-galera': { subject: galera, ...MARIADB },
  [GROUP]: { subject: groupReplication, ...MYSQL },
  mongodb: {
    // With the example's own start script, which adds the members again after a restore.
    subject: { ...mongodb, adapt: undefined, prepare: undefined },
    ...{ prefix: 'mongo:', from: '7.0.34', to: '8.0.23', format: '8.0' },
    install: (_, version) => mongoImage(version),
  },
  etcd: { subject: etcd, ...ETCD, from: '3.4.16', to: '3.5.21' },
  [SECURE]: { subject: etcdSecure, ...ETCD, from: '3.5.32', to: '3.6.4' },
  zookeeper: {
    ...{ subject: zookeeper, prefix: 'zookeeper:', from: '3.8.4', to: '3.9.3' },
    install: (_, version) => zookeeperImage(version),
  },
  kafka: {
    ...{ subject: kafka, prefix: 'apache/kafka:', from: '3.9.1', to: '4.1.2', format: '4.1-IV1' },
    install: (image, version) => imageOf(image, kafkaRelease(version), { env: LEAN_JVM }),
  },
  rabbitmq: {
    ...{ subject: rabbitmq, prefix: 'rabbitmq:', from: '3.13.7', to: '4.2.5' },
    install: (_, version) => rabbitmqImage(version, { RABBITMQ_CTL_ERL_ARGS: '+S 1:1 +sbwt none' }),
  },
  cassandra: {
    ...{ subject: cassandra, prefix: 'cassandra:', from: '4.1.10', to: '5.0.8' },
    install: (_, version) => cassandraBackupTrial(version).image,
  },
  opensearch: {
    ...{ subject: opensearch, prefix: 'opensearchproject/opensearch:', from: '2.19.1', to: '3.5.0' },
    install: (_, version) => opensearchImage(version),
  },
  elasticsearch: {
    ...{ subject: elasticsearch, prefix: `${ELASTICSEARCH}:`, from: '7.17.29', to: '8.19.4' },
    install: (_, version) => elasticsearchImage(version),
    // This distribution has no deprecation API, and the release dates are always left to the user.
    flags: ['--accept=unchecked-prerequisite'],
  },
  [LEDGER]: { subject: ledgerStore, prefix: 'example/ledger-store:', from: '2.8.1', to: '2.9.0', install() {} },
};
