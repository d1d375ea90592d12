import { expect } from 'vitest';
import { kafkaRelease, LEAN_JVM } from '../rig/images/kafka/release.ts';
import { describeScaling } from '../rig/trials/scale-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { adapterOf } from '../rig/writer.ts';

const tool = (t: TrialSet, name: string, args: string) =>
  t.sh('kafka-0', `kafka-${name}.sh --bootstrap-server localhost:9092 ${args}`);

const FETCH_TIMEOUT_MS = 15_000;
const FOUNDERS = [0, 1, 2].map((id) => `${id}@kafka-${id}.kafka:9093:c2FtcGxlLWRpcmVjdG9ye${'AQg'[id]}`);
/** Formats the storage for a dynamic quorum, which the official image's entrypoint does not do. */
const START = String.raw`env | sed -nE '/_OPTS=/d; s/^KAFKA_([^=]*)/\L\1/p' | sed -E ':more; s/^([^=_]*)_/\1./; t more' >/tmp/server.properties
if [ "$ORDINAL" -lt 3 ]; then quorum=--initial-controllers=${FOUNDERS}; else quorum=--no-initial-controllers; fi
[ -e "$KAFKA_LOG_DIRS/meta.properties" ] || kafka-storage.sh format -t "$CLUSTER_ID" -c /tmp/server.properties $quorum || exit
exec kafka-server-start.sh /tmp/server.properties`;

describeScaling({
  profile: 'kafka',
  images: [imageOf('apache/kafka:4.0.2', kafkaRelease('4.1.2'), { env: LEAN_JVM })],
  adapt({ kind, metadata, data, spec }) {
    if (kind === 'DataPolicy') Object.assign(spec, { observeSeconds: 15, connection: { timeoutSeconds: 180 } });
    if (kind === 'ConfigMap') {
      delete data.KAFKA_CONTROLLER_QUORUM_VOTERS;
      data.KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS = [0, 1, 2].map((id) => `kafka-${id}.kafka:9093`).join();
      data.KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS = '2';
      // Five JVMs and their tools share a few cores.
      data.KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS = `${FETCH_TIMEOUT_MS}`;
      data.KAFKA_BROKER_SESSION_TIMEOUT_MS = '30000';
    }
    if (kind !== 'StatefulSet' || metadata.name !== 'kafka') return;
    const [container] = spec.template.spec.containers;
    container.command = ['sh', '-c', START];
    container.env.find(({ name }) => name === 'KAFKA_ADVERTISED_LISTENERS').value +=
      ',CONTROLLER://$(POD_NAME).kafka:9093';
  },
  client: {
    adapter: adapterOf('kafka'),
    packages: ['kafkajs@2.2.4'],
    env: { BROKERS: 'kafka-0.kafka:9092,kafka-1.kafka:9092,kafka-2.kafka:9092' },
  },
  async prepare(t) {
    await tool(t, 'topics', '--create --topic orders --partitions 10');
    const records = '--num-records 20000 --record-size 1000 --throughput -1';
    const settings = 'bootstrap.servers=localhost:9092 partitioner.adaptive.partitioning.enable=false';
    await t.sh('kafka-0', `kafka-producer-perf-test.sh --topic orders ${records} --producer-props ${settings}`);
  },
  sizes: [3, 5],
  async members(t) {
    expect(await tool(t, 'configs', '--describe --entity-type brokers')).not.toContain('throttled');
    const quorum = await tool(t, 'metadata-quorum', 'describe --replication');
    return [...quorum.matchAll(/^(\d+)\s.*(Leader|Follower)\s*$/gm)].map(([, id]) => `kafka-${id}`);
  },
  hasQuorum: (t) => t.writer.call('hasQuorum', FETCH_TIMEOUT_MS),
  async loads(t) {
    const kibibytes = 'du -ck $KAFKA_LOG_DIRS/orders-*[0-9] | tail -n 1 | cut -f 1';
    return Promise.all((await t.pods()).map(async ({ metadata }) => Number(await t.sh(metadata.name, kibibytes))));
  },
});
