import { join } from 'node:path';
import { expect } from 'vitest';
import { signalServer } from '../rig/host/signal.ts';
import { kafkaRelease, LEAN_JVM } from '../rig/images/kafka/release.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial, imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';

const [OLD, NEW] = ['4.0.2', '4.1.2'];
const image = (version: string) => `apache/kafka:${version}`;

const tool = (t: TrialSet, name: string, args: string, input = '') =>
  t.sh('kafka-0', `cat | kafka-${name}.sh --bootstrap-server localhost:9092 ${args}`, input);
const describeTopics = (t: TrialSet, topics = 'orders|ballast') => tool(t, 'topics', `--describe --topic '${topics}'`);
const assignment = async (t: TrialSet, topics?: string) =>
  [...(await describeTopics(t, topics)).matchAll(/Topic: (\S+)\tPartition: (\d+).*?\tReplicas: (\S+)/g)]
    .map(([, topic, index, replicas]) => `${topic}-${index}=${replicas}`)
    .sort();
const throttle = async (t: TrialSet, change: string) => {
  for (const id of [2, 100]) await tool(t, 'configs', `--alter --entity-type brokers --entity-name ${id} ${change}`);
};

const ASSIGNMENT = ['ballast-0=101,0,1', 'orders-0=100,0,1', 'orders-1=0,1,2', 'orders-2=1,2,101'];

describeTrial({
  profile: 'kafka',
  folder: 'kafka',
  set: 'kafka-broker',
  images: [OLD, NEW].map((version) => imageOf(image(version), kafkaRelease(version), { env: LEAN_JVM })),
  adapt({ kind, metadata, data, spec }) {
    if (kind === 'ConfigMap') data.KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS = '4';
    if (kind === 'StatefulSet' && metadata.name === 'kafka-broker') spec.replicas = 1;
  },
  version: OLD,
  upgrade: { image: image(NEW), version: NEW },
  olderImage: image('3.9.1'),
  client: {
    adapter: join(import.meta.dirname, '../rig/writers/clients/kafka.mjs'),
    packages: ['kafkajs@2.2.4'],
    env: { BROKERS: 'kafka-0.kafka:9092,kafka-1.kafka:9092,kafka-2.kafka:9092' },
  },
  async prepare(t) {
    await tool(t, 'topics', '--create --topic orders --replica-assignment 100:0:1,0:1:2,1:2:100');
  },
  facts(members) {
    expect(members.map(({ role }) => role).sort()).toEqual(['follower', 'follower', 'leader', null]);
    expect(new Set(members.map(({ format }) => format))).toEqual(new Set(['4.0-IV3']));
  },
  unsafe: {
    // A frozen broker stays Ready, because the kernel accepts the probe's connection.
    async make(t) {
      await signalServer(t, 'kafka-broker-0', 'java', 'SIGSTOP');
      await soon(() => describeTopics(t, 'orders')).not.toMatch(/Isr: \S*100/);
      return 'kafka-0';
    },
    code: 'KafkaMinInSync',
    undo: (t) => signalServer(t, 'kafka-broker-0', 'java', 'SIGCONT'),
  },
  // One partition is copied so slowly that its reassignment must be cancelled. The others complete, and must be moved back.
  async beforeScaleDown(t) {
    await t.scale(2);
    await t.settled();
    const move = JSON.stringify({ version: 1, partitions: [{ topic: 'orders', partition: 2, replicas: [1, 2, 101] }] });
    await tool(t, 'reassign-partitions', '--execute --reassignment-json-file /dev/stdin', move);
    const slow = "--config 'follower.replication.throttled.replicas=*'";
    await tool(t, 'topics', `--create --topic ballast --replica-assignment 101:0:1 ${slow}`);
    const records = '--num-records 20000 --record-size 1000 --throughput -1';
    await t.sh(
      'kafka-0',
      `kafka-producer-perf-test.sh --topic ballast ${records} --producer-props bootstrap.servers=localhost:9092`,
    );
    await throttle(t, '--add-config follower.replication.throttled.rate=1000');
    expect(await assignment(t)).toEqual(ASSIGNMENT);
  },
  async halfway(t) {
    const now = await assignment(t);
    return (
      now.some((each) => /^ballast-0=101,\d+,0,1$/.test(each)) &&
      now.some((each) => /^orders-2=1,2,(0|100)$/.test(each))
    );
  },
  async afterTakeBack(t) {
    expect(await assignment(t)).toEqual(ASSIGNMENT);
    await throttle(t, '--delete-config follower.replication.throttled.rate');
  },
  async afterScaleDown(t) {
    for (const partition of await assignment(t, '.*')) expect(partition).toMatch(/=(?!.*101)\d+,\d+,\d+$/);
    const brokers = await t.sh('kafka-0', 'kafka-cluster.sh list-endpoints -b localhost:9092 --include-fenced-brokers');
    expect(brokers.match(/^\d+/gm).sort()).toEqual(['0', '1', '100', '2']);
  },
  extra: {
    async 'holds the scale-down of a voter of a static quorum'(t) {
      await t.scale(2, 'kafka');
      await soon(async () => JSON.stringify(await t.db.status())).toContain('KafkaStaticVoter');
      await soon(async () => (await t.db.status()).phase).toBe('Held');
      expect(await t.db.pods()).toHaveLength(4);
      await t.scale(3, 'kafka');
      await t.settled();
    },
    async 'refuses the previous version once metadata.version is raised'(t) {
      await tool(t, 'features', 'upgrade --release-version 4.1');
      expect((await t.setImage(image(OLD), 'kafka')).slice(0, 2)).toEqual(['DataPolicy', 'ImageFormatMismatch']);
    },
  },
});
