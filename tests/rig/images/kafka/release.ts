import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fromMaven, writeFiles } from '../maven.ts';

const TOOLS = {
  topics: 'org.apache.kafka.tools.TopicCommand',
  cluster: 'org.apache.kafka.tools.ClusterTool',
  features: 'org.apache.kafka.tools.FeatureCommand',
  'metadata-quorum': 'org.apache.kafka.tools.MetadataQuorumCommand',
  'reassign-partitions': 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
  'leader-election': 'org.apache.kafka.tools.LeaderElectionCommand',
  'producer-perf-test': 'org.apache.kafka.tools.ProducerPerformance',
  // Only Kafka 3 needs this tool, and Kafka 4 has it in another package.
  'broker-api-versions': 'kafka.admin.BrokerApiVersionsCommand',
  configs: 'kafka.admin.ConfigCommand',
  storage: 'kafka.tools.StorageTool',
};

const logging = (level: string, target: string) =>
  `Configuration:
  Appenders: { Console: { name: out, target: ${target} } }
  Loggers: { Root: { level: ${level}, AppenderRef: { ref: out } } }
`;
const script = (name: string) => readFileSync(join(import.meta.dirname, name), 'utf8');
const launcher = (main: string, before = '') =>
  `#!/bin/bash\n${before}exec "$(dirname "$0")/kafka-run-class.sh" ${main} "$@"\n`;

/** The entrypoint of a Kafka installation (bin, config and libs) made from the jars on Maven Central; null without Maven. */
export function kafkaRelease(version: string): string | null {
  const jars = fromMaven(`kafka-${version}`, [
    `org.apache.kafka:kafka_2.13:${version}`,
    `org.apache.kafka:kafka-tools:${version}`,
    'org.apache.logging.log4j:log4j-slf4j-impl:2.25.3',
  ]);
  if (jars === null) return null;
  const home = dirname(jars);
  const files = {
    'bin/entrypoint.sh': script('entrypoint.sh'),
    'bin/kafka-run-class.sh': script('run-class.sh'),
    'bin/share-classes.sh': script('../share-classes.sh'),
    'bin/kafka-server-start.sh': launcher(
      'kafka.Kafka',
      'export KAFKA_LOG4J_OPTS=-Dlog4j2.configurationFile=$(dirname "$0")/../config/log4j2.yaml\n',
    ),
    ...Object.fromEntries(Object.entries(TOOLS).map(([name, main]) => [`bin/kafka-${name}.sh`, launcher(main)])),
    'config/log4j2.yaml': logging('INFO', 'SYSTEM_OUT'),
    'config/tools-log4j2.yaml': logging('WARN', 'SYSTEM_ERR'),
  };
  writeFiles(home, files);
  return join(home, 'bin', 'entrypoint.sh');
}

export const LEAN_JVM = {
  KAFKA_JVM_PERFORMANCE_OPTS: '-XX:+UseSerialGC -XX:TieredStopAtLevel=1',
};

/** A container command that turns the KAFKA_* variables into settings, except for those of KRaft. */
export const START_WITH_ZOOKEEPER = [
  'sh',
  '-c',
  String.raw`env | sed -nE '/CONTROLLER_|_ROLES=|_OPTS=/d; s/^KAFKA_([^=]*)/\L\1/p' |
  sed -E ':more; s/^([^=_]*)_/\1./; t more' >/tmp/server.properties
exec kafka-server-start.sh /tmp/server.properties`,
];
