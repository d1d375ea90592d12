import { kafkaRelease, LEAN_JVM } from '../../rig/images/kafka/release.ts';
import { imageOf } from '../../rig/trials/trial.ts';
import { retry, until } from '../../rig/waiting.ts';
import { adapterOf } from '../../rig/writer.ts';
import type { Stage } from '../stage.ts';
import type { Cast, Cause, Subject } from '../subject.ts';
import { fullDisk, SOLE, swapVolume } from './common.ts';

/** The brokers of the writer's partition. */
const IDS = { 'kafka-1': 1, 'kafka-2': 2, 'kafka-broker-0': 100 };
const [TOPIC, BROKER] = [2, 4];

const admin = (s: Stage, method: string, options: object) =>
  retry(`${method} succeeds`, () => s.writer.call('administer', method, options));
const create = (s: Stage, topic: string, replicas: number[]) =>
  admin(s, 'createTopics', {
    waitForLeaders: false,
    topics: [{ topic, replicaAssignment: [{ partition: 0, replicas }] }],
  });
const partition = async (s: Stage) =>
  (await admin(s, 'fetchTopicMetadata', { topics: ['orders'] })).topics[0].partitions[0];
export const leavesIsr = (s: Stage, pod: string) =>
  until(`${pod} has left the ISR`, async () => !(await partition(s)).isr.includes(IDS[pod]));
/** Replaces all dynamic settings of a topic or broker. */
const configure = (s: Stage, type: number, name: string, settings: object) =>
  admin(s, 'alterConfigs', {
    resources: [{ type, name, configEntries: Object.entries(settings).map(([name, value]) => ({ name, value })) }],
  });

/** Lets a broker that is out of sync copy one batch, and then nothing. Returns how to end that. */
async function throttle(s: Stage, pod: string) {
  await configure(s, BROKER, `${IDS[pod]}`, { 'follower.replication.throttled.rate': '1' });
  await configure(s, TOPIC, 'orders', { 'follower.replication.throttled.replicas': `0:${IDS[pod]}` });
  return () => configure(s, TOPIC, 'orders', {});
}

async function addBallast(s: Stage) {
  for (let i = 0; i < 30; i++) await retry('the ballast is written', () => s.writer.call('write', 0, 'orders', 20_000));
}

/** Cuts off the plain broker. Between two controllers, either side of the cut could be the one that is fenced. */
async function cutLink(s: Stage, { leader }: Cast) {
  const member = 'kafka-broker-0';
  await s.faults.partition(member, leader === member ? s.members.slice(0, -1) : [leader]);
  await s.witness.acceptsWrites(`without ${member}`);
  await leavesIsr(s, member);
  return { member };
}

/** Kafka has no read-only mode. It refuses writes while a partition has too few replicas in sync. */
export const refusesWritesAfter =
  (loseReplica: Cause): Cause =>
  async (s, cast) => {
    const { member } = await loseReplica(s, cast);
    await configure(s, TOPIC, 'orders', { 'min.insync.replicas': '3' });
    return { member, writes: 'refused', repair: () => configure(s, TOPIC, 'orders', {}) };
  };

/** Three nodes that are both controller and broker, and one broker. The leader is that of the writer's partition. */
export const kafka: Subject = {
  name: 'kafka',
  example: 'kafka',
  sets: { kafka: 3, 'kafka-broker': 1 },
  fewest: 0,
  group: Object.keys(IDS),
  image: 'apache/kafka:4.1.2',
  install: () => [imageOf(kafka.image, kafkaRelease('4.1.2'), { env: LEAN_JVM })],
  slow: true,
  adapt({ kind, data, spec }) {
    // A scale to 0 that deletes claims is refused outright, so the gates for the only plain broker would go untested.
    if (kind === 'StatefulSet') spec.persistentVolumeClaimRetentionPolicy.whenScaled = 'Retain';
    if (kind === 'ConfigMap')
      Object.assign(data, {
        KAFKA_HEAP_OPTS: '-Xms128m -Xmx256m',
        KAFKA_LOG_CLEANER_DEDUPE_BUFFER_SIZE: '4000000',
        KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
        KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
        KAFKA_AUTO_CREATE_TOPICS_ENABLE: 'false',
        KAFKA_AUTO_LEADER_REBALANCE_ENABLE: 'false',
        KAFKA_REPLICA_LAG_TIME_MAX_MS: '10000',
        KAFKA_REPLICA_FETCH_MAX_BYTES: '16384',
        KAFKA_REPLICATION_QUOTA_WINDOW_SIZE_SECONDS: '60',
        KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: '6000',
      });
  },
  client: {
    adapter: adapterOf('kafka'),
    packages: ['kafkajs@2.2.4'],
    env: { BROKERS: 'kafka-0.kafka:9092,kafka-1.kafka:9092,kafka-2.kafka:9092' },
  },
  // A record's key and value, each after its length.
  inBackup: (n) => `\0\0\0${String.fromCharCode(`${n}`.length)}${n}`.repeat(2),
  prepare: (s) => create(s, 'orders', Object.values(IDS)),
  leader: (s) => partition(s).then(({ leader }) => Object.keys(IDS).find((pod) => IDS[pod] === leader)),
  replicates: async (s) => (await partition(s)).isr.length === 3,
  troubles: {
    'stopped-link': cutLink,
    async 'far-behind'(s, { replica }) {
      const repair = await throttle(s, replica);
      await s.faults.pause(replica);
      await addBallast(s);
      await s.faults.heal();
      await leavesIsr(s, replica);
      return { repair };
    },
    'read-only': refusesWritesAfter(cutLink),
    async 'sole-copy'(s) {
      await create(s, 'single', [100]);
      await retry('the record is written', () => s.writer.call('write', SOLE, 'single'));
      const keepsSoleCopy = async () => (await s.writer.call('readAll', 'single')).includes(SOLE);
      return {
        member: 'kafka-broker-0',
        isConfigured: true,
        keepsSoleCopy,
        repair: () => admin(s, 'deleteTopics', { topics: ['single'] }),
      };
    },
    async 'hanging-member'(s, { replica }) {
      await s.faults.pause(replica);
      await leavesIsr(s, replica);
      return {};
    },
    // No controller reaches another.
    async 'no-leader'(s) {
      await s.faults.partition('kafka-0', ['kafka-1', 'kafka-2']);
      await s.faults.partition('kafka-1', ['kafka-2']);
      return { writes: 'unreliable', unreadable: true };
    },
    async 'empty-replica'(s, { replica }) {
      await addBallast(s);
      const repair = await throttle(s, replica);
      await s.faults.restart(replica, 'rm -r log/orders-0');
      await until(`${replica} is Ready`, () => s.isReady(replica));
      await leavesIsr(s, replica);
      return { repair };
    },
    async 'foreign-member'(s, { replica }) {
      const script =
        "mkdir log; sed 's/^cluster.id=.*/cluster.id=b3RoZXItY2x1c3Rlci1pZA/' .old/log/meta.properties > log/meta.properties";
      return { looksLike: 'down', repair: await swapVolume(s, replica, script) };
    },
    'full-disk': fullDisk,
    'wrong-password': "the example's listeners have no login",
    'two-leaders': 'epochs fence the former leader of a partition or of the controllers',
    'empty-leader': 'a broker leaves the ISR when it restarts, and only a member of the ISR is elected',
  },
};
