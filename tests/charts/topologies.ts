// The clustered databases, each with the values that select its topology. A comment explains every other value.

import { join } from 'node:path';
import { declaration, rabbitmqImage } from '../rig/databases/rabbitmq.ts';
import { ZOOKEEPER_CLIENT } from '../rig/databases/zookeeper.ts';
import { adapterOf } from '../rig/writer.ts';
import { keyAndCertificate, tlsSecret } from './certificate.ts';
import { buildBitnamiCassandra, buildBitnamiKafka, buildBitnamiZookeeper } from './images/bitnami.ts';
import { buildGalera, buildRedis } from './images/index.ts';
import { buildKafka, buildZookeeper } from './images/jvm.ts';
import { elasticsearchEntry, opensearchEntry } from './images/search.ts';
import type { Release } from './release.ts';
import { SUBJECTS, type Subject, type Values } from './subjects.ts';

export interface Topology extends Subject {
  /** Why a scale-down is held, and how the user follows the advice. */
  readonly hold?: { readonly reason: RegExp; remedy?(release: Release, leaving: string): Promise<unknown> };
  /** Why the backup is refused with the default values, and the objects and values that follow the advice. */
  readonly refusal?: { readonly advice: RegExp; readonly objects: readonly object[]; readonly values: Values };
  /** Its online backup has no messages. */
  readonly restoresEmpty?: boolean;
}

const hosts = (chart: string, port = '') => [0, 1, 2].map((n) => `db-${chart}-${n}.db-${chart}-headless${port}`).join();

const SEARCH = {
  adapter: join(import.meta.dirname, 'clients/search.mjs'),
  packages: [],
  intervalMs: 250,
  refusal: {
    advice: /Mount one ReadWriteMany volume in every member, and set path\.repo/,
    objects: [
      {
        ...{ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'shared' } },
        ...{ provisioner: 'perdure.dev/local', parameters: { scope: 'cluster' } },
      },
      {
        ...{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'snapshots' } },
        spec: {
          storageClassName: 'shared',
          accessModes: ['ReadWriteMany'],
          resources: { requests: { storage: '1Gi' } },
        },
      },
    ],
    values: {
      'extraVolumes[0].name': 'snapshots',
      'extraVolumes[0].persistentVolumeClaim.claimName': 'snapshots',
      'extraVolumeMounts[0].name': 'snapshots',
      'extraVolumeMounts[0].mountPath': '/snapshots',
      'extraEnvs[0].name': 'path.repo',
      'extraEnvs[0].value': '/snapshots',
      'podAnnotations.backup\\.velero\\.io/backup-volumes-excludes': 'snapshots',
    },
  },
};

export const TOPOLOGIES: Readonly<Record<string, Topology>> = {
  sentinel: SUBJECTS.sentinel,
  'redis-tls': {
    ...SUBJECTS.sentinel,
    values: { ...SUBJECTS.sentinel.values, 'tls.enabled': 'true', 'tls.existingSecret': 'tls' },
    entries: undefined,
    builds: { redis: buildRedis },
    objects: () => [tlsSecret('tls')],
    env: (password) => ({ ...SUBJECTS.sentinel.env(password), PEM: keyAndCertificate() }),
  },
  'redis-cluster': {
    ...SUBJECTS.redis,
    // Three shards are the minimum, so the seventh member is the one that can leave.
    values: { architecture: 'cluster', replicaCount: '7', clusterReplicaCount: '1' },
    env: (PASSWORD) => ({ CLUSTER: 'db-redis', PASSWORD }),
  },
  zookeeper: {
    chart: 'zookeeper',
    build: buildZookeeper,
    ...ZOOKEEPER_CLIENT,
    env: () => ({ HOSTS: hosts('zookeeper') }),
  },
  galera: {
    ...SUBJECTS.mariadb,
    values: { 'galera.enabled': 'true' },
    build: buildGalera,
    // The chart has no readiness probe, so its members are Ready before they have joined.
    prepare: `for n in 1 2 0; do
        until MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb -h db-mariadb-$n.db-mariadb-headless -uroot -e 'SHOW STATUS' | grep -q Synced; do sleep 1; done
      done
      ${SUBJECTS.mariadb.prepare}`,
  },
  rabbitmq: {
    chart: 'rabbitmq',
    values: { replicaCount: '3', 'peerDiscoveryK8sPlugin.enabled': 'true' },
    entries() {
      const image = rabbitmqImage('4.2.5', {
        RABBITMQ_CONFIG_FILE: '/etc/rabbitmq/rabbitmq.conf',
        RABBITMQ_ENABLED_PLUGINS_FILE: '/etc/rabbitmq/enabled_plugins',
        RABBITMQ_LOG_BASE: '/var/log/rabbitmq',
        RABBITMQ_CTL_ERL_ARGS: '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none',
      });
      return [{ ...image, match: 'rabbitmq', args: ['rabbitmq-server'] }];
    },
    passwordKey: 'password',
    prepare: `rabbitmqctl eval '${declaration('numbers', 'quorum')}'; rabbitmqctl eval '${declaration('log', 'stream')}'`,
    adapter: adapterOf('rabbitmq'),
    packages: ['amqplib@0.10.9'],
    env: (PASSWORD) => ({ HOST: 'db-rabbitmq', PASSWORD }),
    restoresEmpty: true,
    hold: {
      reason: /is declared with 3 replicas/,
      remedy: (release, leaving) =>
        release.exec(leaving, [
          'sh',
          '-c',
          'rabbitmq-queues shrink $RABBITMQ_NODENAME && rabbitmq-streams delete_replica log $RABBITMQ_NODENAME',
        ]),
    },
  },
  kafka: {
    chart: 'kafka',
    build: buildKafka,
    passwordKey: 'client-password',
    adapter: adapterOf('kafka'),
    packages: ['kafkajs@2.2.4'],
    env: (PASSWORD) => ({ BROKERS: hosts('kafka', ':9092'), PASSWORD, CREATES_TOPIC: 'true' }),
    // Every member is a voter of a static quorum, and has a replica of each partition.
    hold: { reason: /voter|replica/ },
  },
  opensearch: {
    ...SEARCH,
    chart: 'opensearch',
    set: 'opensearch-cluster-master',
    entries: () => [opensearchEntry()],
    env: () => ({ URL: 'http://opensearch-cluster-master:9200' }),
  },
  elasticsearch: {
    ...SEARCH,
    chart: 'elasticsearch',
    set: 'elasticsearch-master',
    values: {
      // Without this value, the chart generates a new password in every upgrade.
      'secret.password': 'change-me',
      // This privileged container would change a kernel setting of the host.
      'sysctlInitContainer.enabled': 'false',
    },
    entries: () => [elasticsearchEntry()],
    env: () => ({ URL: 'https://elasticsearch-master:9200', PASSWORD: 'change-me', NODE_TLS_REJECT_UNAUTHORIZED: '0' }),
  },
  'kafka-zookeeper': {
    chart: 'kafka-zookeeper',
    set: 'db-kafka',
    values: {
      ...{ replicaCount: '3', defaultReplicationFactor: '2', offsetsTopicReplicationFactor: '2' },
      // On a small host, three brokers may need more than the default 30 s to start.
      'livenessProbe.failureThreshold': '30',
    },
    builds: { 'bitnami/kafka': buildBitnamiKafka, 'bitnami/zookeeper': buildBitnamiZookeeper },
    adapter: adapterOf('kafka'),
    packages: ['kafkajs@2.2.4'],
    intervalMs: 250,
    env: () => ({ BROKERS: 'db-kafka:9092', CREATES_TOPIC: 'true' }),
  },
  cassandra: {
    chart: 'cassandra',
    // Each probe starts a JVM, which is too costly every 10 s on a small host.
    values: { replicaCount: '2', 'readinessProbe.periodSeconds': '30' },
    build: buildBitnamiCassandra,
    adapter: join(import.meta.dirname, 'clients/cassandra.mjs'),
    packages: ['cassandra-driver@4.8.0'],
    intervalMs: 250,
    env: () => ({ HOST: 'db-cassandra' }),
    hold: { reason: /system_(distributed|traces)/, remedy: ({ writer }) => writer.call('forward', 'lowerReplication') },
  },
};
