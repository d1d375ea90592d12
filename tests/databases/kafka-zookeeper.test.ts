// Kafka 3 with ZooKeeper: three brokers whose IDs ZooKeeper generates.
import { join } from 'node:path';
import { expect } from 'vitest';
import { perdure } from '../rig/cli.ts';
import { readManifests } from '../rig/database.ts';
import { zookeeperImage } from '../rig/databases/zookeeper.ts';
import { signalServer } from '../rig/host/signal.ts';
import { kafkaRelease, LEAN_JVM } from '../rig/images/kafka/release.ts';
import { install } from '../rig/install.ts';
import { root } from '../rig/paths.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial, imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { adapterOf } from '../rig/writer.ts';

const VERSION = '3.9.1';
const IMAGE = `apache/kafka:${VERSION}`;
const START = `cat >/tmp/server.properties <<END
zookeeper.connect=zookeeper:2181
zookeeper.connection.timeout.ms=120000
listeners=PLAINTEXT://:9092
advertised.listeners=$KAFKA_ADVERTISED_LISTENERS
log.dirs=$KAFKA_LOG_DIRS
log.cleaner.dedupe.buffer.size=4000000
offsets.topic.num.partitions=1
offsets.topic.replication.factor=2
group.initial.rebalance.delay.ms=0
END
exec kafka-server-start.sh /tmp/server.properties`;

const topics = (t: TrialSet, args: string) =>
  t.sh('kafka-0', `kafka-topics.sh --bootstrap-server localhost:9092 ${args}`);
const replicas = async (t: TrialSet) => (await topics(t, '--describe --topic orders')).match(/\tReplicas: \S+/g);
let [ids, assignment] = [[] as string[], [] as string[]];

function singleZooKeeper() {
  const [config, service, , set] = readManifests(join(root, 'examples/zookeeper/zookeeper.yaml'));
  config.data['zoo.cfg'] = config.data['zoo.cfg'].replace(/^server\..*\n/gm, '');
  set.spec.replicas = 1;
  return [config, service, set];
}

describeTrial({
  ...{ profile: 'kafka', variant: 'zookeeper', folder: 'kafka', version: VERSION },
  images: [imageOf(IMAGE, kafkaRelease(VERSION), { env: LEAN_JVM }), zookeeperImage('3.8.4')],
  beforeApply: ({ kube }) => install(kube, singleZooKeeper()),
  adapt({ kind, data, spec }) {
    if (kind === 'ConfigMap') data.KAFKA_HEAP_OPTS = '-Xms128m -Xmx256m';
    if (kind !== 'StatefulSet') return;
    const [container] = spec.template.spec.containers;
    const env = container.env.filter(({ name }) => name !== 'KAFKA_PROCESS_ROLES');
    Object.assign(container, { image: IMAGE, command: ['sh', '-c', START], env });
  },
  client: {
    adapter: adapterOf('kafka'),
    packages: ['kafkajs@2.2.4'],
    env: { BROKERS: 'kafka-0.kafka:9092,kafka-1.kafka:9092' },
  },
  async prepare(t) {
    ids = (await t.facts()).members.map(({ id }) => id);
    await topics(t, `--create --topic orders --replica-assignment ${ids.map((id, n) => `${id}:${ids[(n + 1) % 3]}`)}`);
    assignment = await replicas(t);
  },
  facts(members) {
    expect(ids.toSorted()).toEqual(['1001', '1002', '1003']);
    const facts = { role: null, format: null, mayStop: { value: true }, mayLeave: { value: false } };
    expect(members).toMatchObject([facts, facts, facts]);
  },
  unsafe: {
    async make(t) {
      await signalServer(t, 'kafka-2', 'java', 'SIGSTOP');
      await soon(async () => (await t.facts()).members[2].healthy.why?.reason).toBe('KafkaNotRegistered');
      return 'kafka-0';
    },
    code: 'KafkaLastInSync',
    undo: (t) => signalServer(t, 'kafka-2', 'java', 'SIGCONT'),
  },
  halfway: async (t) => `${await replicas(t)}` !== `${assignment}`,
  afterTakeBack: async (t) => expect(await replicas(t)).toEqual(assignment),
  afterScaleDown: async (t) => expect(await topics(t, '--describe')).not.toMatch(new RegExp(`Replicas: \\S*${ids[2]}`)),
  extra: {
    async 'refuses an upgrade to Kafka 4'({ kube }) {
      const flags = ['--image', 'apache/kafka:4.0.2', '--no-backup', '--kubeconfig', kube.kubeconfig];
      await expect(perdure('upgrade', 'sts/kafka', ...flags)).rejects.toThrow(/migrate it to KRaft/);
    },
    async 'lets no broker stop while ZooKeeper hangs'(t) {
      await signalServer(t, 'zookeeper-0', 'java', 'SIGSTOP');
      const held = { mayStop: { value: false, why: { reason: 'KafkaQueryFailed' } } };
      expect((await t.facts()).members).toMatchObject([held, held]);
      await signalServer(t, 'zookeeper-0', 'java', 'SIGCONT');
    },
  },
});
