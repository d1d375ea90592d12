import { expect } from 'vitest';
import { kafkaRelease, LEAN_JVM } from '../rig/images/kafka/release.ts';
import { describeFaults } from '../rig/trials/fault-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { retry, succeeds } from '../rig/waiting.ts';
import { adapterOf } from '../rig/writer.ts';

/** With these sizes, the new broker's share is one partition of each topic. */
const TOPICS = {
  single: { replicationFactor: 1, numPartitions: 1, records: 150 },
  double: { replicationFactor: 2, numPartitions: 3, records: 300 },
};
const RECORD_BYTES = 400_000;
const BROKERS = { 0: 'kafka-0', 100: 'kafka-broker-0', 101: 'kafka-broker-1' };
const partitionBytes = new Map<string, number>();
/** The faults hit this topic's moves first. */
let watchedTopic: keyof typeof TOPICS;

const admin = (t: TrialSet, method: string, options?: unknown) => t.writer.call('administer', method, options);
const tool = (t: TrialSet, name: string, args: string) =>
  t.sh('kafka-0', `kafka-${name}.sh --bootstrap-server localhost:9092 ${args}`);

async function partitionsOf(t: TrialSet) {
  const { topics } = await admin(t, 'fetchTopicMetadata', { topics: Object.keys(TOPICS) });
  return topics.flatMap(({ name, partitions }) => partitions.map((each) => ({ ...each, topic: name })));
}

describeFaults({
  profile: 'kafka',
  set: 'kafka-broker',
  images: [imageOf('apache/kafka:4.0.2', kafkaRelease('4.1.2'), { env: LEAN_JVM })],
  adapt({ kind, metadata, data, spec }) {
    if (kind === 'DataPolicy') {
      Object.assign(spec, { observeSeconds: 20, connection: { timeoutSeconds: 90 } });
      spec.scaleUp.maxMiBPerSecond = 1;
    }
    if (kind === 'StatefulSet') spec.replicas = 1;
    if (kind !== 'ConfigMap' || metadata.name !== 'kafka') return;
    Object.assign(data, {
      KAFKA_CONTROLLER_QUORUM_VOTERS: '0@kafka-0.kafka:9093',
      KAFKA_BROKER_SESSION_TIMEOUT_MS: '6000',
      KAFKA_BROKER_HEARTBEAT_INTERVAL_MS: '1000',
      KAFKA_MIN_INSYNC_REPLICAS: '1',
      KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '2',
      KAFKA_HEAP_OPTS: '-Xms64m -Xmx320m',
    });
  },
  sizes: [1, 2],
  members: 3,
  directions: ['up', 'down'],
  async prepare(t) {
    const env = { BROKERS: 'kafka-0.kafka:9092,kafka-broker-0.kafka:9092' };
    await t.writer.startIdle({ adapter: adapterOf('kafka'), packages: ['kafkajs@2.2.4'], env });
    for (const [topic, { records, ...layout }] of Object.entries(TOPICS)) {
      const topics = [{ topic, ...layout }];
      await retry('the topic exists', () => admin(t, 'createTopics', { topics }));
      for (let n = 0; n < records; n++) await retry('a write', () => t.writer.call('write', n, topic, RECORD_BYTES));
      for (const { partition, high } of await admin(t, 'fetchTopicOffsets', topic))
        partitionBytes.set(`${topic}-${partition}`, high * RECORD_BYTES);
    }
  },
  // Only a scale-up is throttled by the policy, and it refuses to start beside another throttle.
  async before(t, direction) {
    watchedTopic = direction === 'up' ? 'double' : 'single';
    const change = (setting: string, value: string) =>
      direction === 'down' ? `--add-config '${setting}=${value}'` : `--delete-config ${setting}`;
    const isThrottled = (await tool(t, 'configs', '--describe --entity-type brokers')).includes('throttled');
    if (direction === 'up' && !isThrottled) return;
    for (const topic of Object.keys(TOPICS))
      await tool(t, 'configs', `--alter --topic ${topic} ${change('follower.replication.throttled.replicas', '*')}`);
    for (const id of [0, 100])
      await tool(t, 'configs', `--alter --broker ${id} ${change('follower.replication.throttled.rate', '500000')}`);
  },
  async moving(t) {
    const { brokers } = await admin(t, 'describeCluster');
    const { topics } = await admin(t, 'listPartitionReassignments', {});
    const areReady = await Promise.all(Object.values(BROKERS).map(t.isReady));
    if (brokers.length < areReady.length || areReady.includes(false)) return undefined;
    const moves = topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partition, replicas, addingReplicas: [to] }) => ({
        from: BROKERS[replicas[replicas.indexOf(to) - 1]],
        to: BROKERS[to],
        what: `${name}-${partition}`,
      })),
    );
    const copying = moves.filter(({ to, what }) => to !== undefined && !what.startsWith('__'));
    return copying.find(({ what }) => what.startsWith(watchedTopic)) ?? copying[0];
  },
  async isUnfinished(t, { from, what }, survivor) {
    const bytes = Number(await t.sh(survivor, `cat /var/lib/kafka/data/log/${what}/*.log | wc -c`));
    return survivor === from ? bytes > 0 : bytes < partitionBytes.get(what);
  },
  // The new replica can be elected from here on, although Perdure has not synced it yet.
  async hasLanded(t, { to, what }) {
    const { isr } = (await partitionsOf(t)).find(({ topic, partitionId }) => `${topic}-${partitionId}` === what);
    return isr.some((id) => BROKERS[id] === to);
  },
  // The client fails if a partition has no leader, or the only controller is gone.
  async hasNoticed(t, victim) {
    if (victim === 'kafka-0') return !(await succeeds(admin(t, 'listPartitionReassignments', {})));
    const { brokers } = await admin(t, 'describeCluster').catch(() => ({ brokers: [] }));
    return !brokers.some(({ nodeId }) => BROKERS[nodeId] === victim);
  },
  async expectData(t) {
    expect(await tool(t, 'configs', '--describe --entity-type brokers')).not.toContain('log.flush');
    for (const { topic, replicas, isr } of await partitionsOf(t))
      expect([replicas.length, isr.length]).toEqual(Array(2).fill(TOPICS[topic].replicationFactor));
    for (const [topic, { records }] of Object.entries(TOPICS))
      expect(new Set(await t.writer.call('readAll', topic)).size).toBe(records);
  },
});
