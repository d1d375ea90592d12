import { join } from 'node:path';
import { readManifests } from '../../rig/database.ts';
import { srvr, zookeeperImage } from '../../rig/databases/zookeeper.ts';
import { kafkaRelease, LEAN_JVM, START_WITH_ZOOKEEPER } from '../../rig/images/kafka/release.ts';
import { root } from '../../rig/paths.ts';
import { imageOf } from '../../rig/trials/trial.ts';
import { until } from '../../rig/waiting.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { kafka, leavesIsr, refusesWritesAfter } from './kafka.ts';

const SERVERS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];

/** Cuts a broker off from everything. The broker keeps its old metadata, and so believes that it still leads. */
async function isolate(s: Stage, member: string) {
  await s.faults.partition(member, [...SERVERS, 'writer', ...s.members.filter((name) => name !== member)]);
  await leavesIsr(s, member);
  return { member };
}

/** Four brokers in two StatefulSets, and three ZooKeeper servers. */
export const kafkaWithZooKeeper: Subject = {
  ...kafka,
  name: 'kafka-zookeeper',
  example: () => ['zookeeper', 'kafka'].flatMap((name) => readManifests(join(root, `examples/${name}/${name}.yaml`))),
  actions: ['backup'],
  image: 'apache/kafka:3.9.1',
  install: () => [imageOf(kafkaWithZooKeeper.image, kafkaRelease('3.9.1'), { env: LEAN_JVM }), zookeeperImage('3.8.4')],
  adapt(object) {
    const { kind, metadata, data, spec } = object;
    const container = spec?.template?.spec.containers[0];
    if (metadata.name === 'zookeeper') {
      if (container) container.image = 'zookeeper:3.8.4';
      return;
    }
    kafka.adapt(object);
    if (kind === 'ConfigMap')
      Object.assign(data, {
        KAFKA_ZOOKEEPER_CONNECT: SERVERS.map((name) => `${name}.zookeeper:2181`).join(),
        KAFKA_ZOOKEEPER_CONNECTION_TIMEOUT_MS: '120000',
      });
    if (container === undefined) return;
    container.command = START_WITH_ZOOKEEPER;
    container.env = container.env.filter(({ name }) => name !== 'KAFKA_PROCESS_ROLES');
    container.env.find(({ name }) => name === 'KAFKA_LISTENERS').value = 'PLAINTEXT://:9092';
  },
  troubles: {
    ...kafka.troubles,
    'stopped-link': (s, { last }) => isolate(s, last),
    'two-leaders': (s, { leader }) => isolate(s, leader),
    'read-only': refusesWritesAfter((s, { last }) => isolate(s, last)),
    // ZooKeeper has no quorum, so the brokers have no controller.
    async 'no-leader'(s) {
      await s.faults.partition(SERVERS[0], SERVERS.slice(1));
      await s.faults.partition(SERVERS[1], SERVERS.slice(2));
      for (const name of SERVERS)
        await until(`${name} has left the quorum`, async () => (await srvr(s, name)).includes('not currently serving'));
      return { writes: 'unreliable', unreadable: true, backupRefusal: /ZooKeeper/ };
    },
  },
};
