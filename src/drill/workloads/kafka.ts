import type { Peer, Session } from '../../operations/databases/driver.ts';
import { Client } from '../../operations/databases/kafka/client.ts';
import SERVER from '../../operations/databases/kafka/server.sh?raw' with { type: 'text' };
import TOOL from '../../operations/databases/kafka/tool.sh?raw' with { type: 'text' };
import { CREDENTIALS, JAVA, shell } from '../../operations/databases/shell/script.ts';
import { ACKNOWLEDGED, isOneOf, printVariables, READ_ENV, SLOW, unknown, variablesIn } from './shared.ts';
import { BATCH_SIZE, type Workload } from './workload.ts';

const TOPIC = 'perdure-drill';
const MAX_REPLICAS = 3;

const run = (session: Session, member: Peer, args: readonly string[], after = ''): Promise<string> =>
  session.exec(member, shell([CREDENTIALS, JAVA, SERVER, TOOL, after], ...args), {
    ...SLOW,
    timeoutMs: 120_000,
    input: '\n',
  });

const LOGIN = `properties=$(properties '' | tr '\\n' '\\037') bin=\${tool%/*} port=\${target##*:}
${printVariables('properties', 'bin', 'port', 'KAFKA_HEAP_OPTS', 'KAFKA_JMX_OPTS', 'KAFKA_JVM_PERFORMANCE_OPTS', 'KAFKA_LOG4J_OPTS', 'LOG_DIR')}`;

/**
 * A script that runs Kafka's verifiable producer. It uses `exec` to replace the shell. If the producer ran as the
 * shell's child, it would keep writing after the drill disconnected from the container.
 */
const PRODUCER = `${READ_ENV}
unset JMX_PORT KAFKA_JMX_PORT KAFKA_OPTS KAFKA_DEBUG KAFKA_GC_LOG_OPTS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
tool=$(PATH=$bin:$PATH; command -v kafka-verifiable-producer.sh || command -v kafka-verifiable-producer) ||
{ echo 'this image has no kafka-verifiable-producer.sh'; exit 1; }
exec "$tool" --topic ${TOPIC} --producer.config /dev/stdin "$@" 2>&1 <<END
$(printf %s "$properties" | tr '\\037' '\\n')
END`;

const valueIn = (line: string): number | undefined => {
  const [, batch, index] = /^(\d+)\.(\d+)$/.exec(line) ?? [];
  return batch === undefined ? undefined : Number(batch) * BATCH_SIZE + Number(index);
};

export const kafka: Workload = {
  singleLeader: false,
  onlyClientPods: true,
  writesPerSecond: 30,
  rules: [
    { setting: 'min.insync.replicas', risk: 'failover', isUnsafe: isOneOf('1'), fix: 'set min.insync.replicas=2' },
    { setting: 'unclean.leader.election.enable', risk: 'failover', isUnsafe: isOneOf('true'), fix: 'set it to false' },
    {
      setting: 'log.flush.interval.messages',
      risk: 'crash',
      isUnsafe: (value) => value !== '1',
      fix: 'Kafka does not sync before it acknowledges; set it to 1 if all brokers can lose power at once',
    },
  ],
  async prepare(session) {
    const brokers = (await Client.of(session)).members(({ isBroker }) => isBroker);
    const [broker] = brokers;
    if (broker === undefined) throw new Error('no broker is running');
    const replicas = String(Math.min(MAX_REPLICAS, brokers.length));
    const create = [
      '--create',
      '--if-not-exists',
      '--topic',
      TOPIC,
      '--partitions',
      '1',
      '--replication-factor',
      replicas,
    ];
    const { port, ...env } = variablesIn(await run(session, broker, ['topics', '--command-config', ...create], LOGIN));
    return { port: Number(port), env };
  },
  client: ({ hosts, port }) => ({
    kind: 'stream',
    command: (batch, rate) => [
      ...['sh', '-c', PRODUCER, 'sh', '--bootstrap-server', hosts.map((host) => `${host}:${port}`).join()],
      ...[
        '--acks',
        '-1',
        '--throughput',
        String(rate),
        '--value-prefix',
        String(batch),
        '--max-messages',
        String(BATCH_SIZE),
      ],
    ],
    reply(line) {
      const [, outcome] = /"name":"producer_send_(success|error)"/.exec(line) ?? [];
      const [, index] = /"value":"\d+\.(\d+)"/.exec(line) ?? [];
      if (outcome === undefined || index === undefined) return undefined;
      return { index: Number(index), ...(outcome === 'success' ? ACKNOWLEDGED : unknown(line)) };
    },
  }),
  async read(session, member) {
    const roles = await session.exec(member, shell([JAVA, SERVER, 'echo "$roles"']), SLOW);
    if (!roles.includes('broker')) return null;
    const offsets = await run(session, member, ['get-offsets', '--command-config', '--topic', TOPIC]);
    const end = Number(new RegExp(`^${TOPIC}:0:(\\d+)$`, 'm').exec(offsets)?.[1]);
    if (Number.isNaN(end)) throw new Error(`the partition's end offset is unknown: ${offsets}`);
    if (end === 0) return [];
    const from = [
      '--topic',
      TOPIC,
      '--partition',
      '0',
      '--offset',
      'earliest',
      '--timeout-ms',
      '30000',
      '--max-messages',
      String(end),
    ];
    const output = await run(session, member, ['console-consumer', '--consumer.config', ...from]);
    const values = output.split('\n').flatMap((line) => valueIn(line) ?? []);
    if (values.length !== end) throw new Error(`the consumer got ${values.length} of ${end} records`);
    return values;
  },
  async settings(session, member) {
    const defaults = {
      'min.insync.replicas': '1',
      'unclean.leader.election.enable': 'false',
      'log.flush.interval.messages': 'unlimited',
    };
    const broker = (await Client.of(session)).members(({ isBroker }) => isBroker)[0] ?? member;
    const script = 'for name; do found=$(setting "$name"); [ -z "$found" ] || echo "@$name=$found"; done';
    return {
      ...defaults,
      ...variablesIn(await session.exec(broker, shell([JAVA, SERVER, script], ...Object.keys(defaults)), SLOW)),
    };
  },
};
