// The clustered databases, each with only the values that select its topology.

import { declaration, rabbitmqImage } from '../rig/databases/rabbitmq.ts';
import { ZOOKEEPER_CLIENT } from '../rig/databases/zookeeper.ts';
import { adapterOf } from '../rig/writer.ts';
import { buildGalera } from './images/index.ts';
import { buildKafka, buildZookeeper } from './images/jvm.ts';
import { SUBJECTS, type Subject } from './subjects.ts';

export interface Topology extends Subject {
  /** Why a scale-down is held, and a shell command for the last member that follows the advice. */
  readonly hold?: { readonly reason: RegExp; readonly remedy?: string };
  /** Its online backup has no messages. */
  readonly restoresEmpty?: boolean;
}

const hosts = (chart: string, port = '') => [0, 1, 2].map((n) => `db-${chart}-${n}.db-${chart}-headless${port}`).join();

export const TOPOLOGIES: Readonly<Record<string, Topology>> = {
  sentinel: SUBJECTS.sentinel,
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
      remedy: 'rabbitmq-queues shrink $RABBITMQ_NODENAME && rabbitmq-streams delete_replica log $RABBITMQ_NODENAME',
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
};
