// Stand-ins for Bitnami's images. They have the same paths, and read the variables that the charts set.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { zookeeperImage } from '../../rig/databases/zookeeper.ts';
import { cassandraRelease, LEAN_JVM as LEAN_CASSANDRA } from '../../rig/images/cassandra/release.ts';
import { LEAN_JVM as LEAN_KAFKA } from '../../rig/images/kafka/release.ts';
import { fromMaven } from '../../rig/images/maven.ts';
import { type Build, script } from './index.ts';
import { addJava, asInstructions } from './jvm.ts';

const ENTRYPOINT = '#!/bin/sh\nexec "$@"\n';
const launcher = (command: string) => `#!/bin/sh\nexec ${command} "$@"\n`;

/** The classes of the tools in Kafka 3.4. */
const KAFKA_TOOLS = {
  topics: 'kafka.admin.TopicCommand',
  'reassign-partitions': 'kafka.admin.ReassignPartitionsCommand',
  'leader-election': 'kafka.admin.LeaderElectionCommand',
  'broker-api-versions': 'kafka.admin.BrokerApiVersionsCommand',
};
const KAFKA_LOGGING = `log4j.rootLogger=WARN,out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.SimpleLayout
`;

export const buildBitnamiKafka: Build = (files) => {
  const home = '/opt/bitnami/kafka';
  const jars = fromMaven('kafka-3.4.0', ['org.apache.kafka:kafka_2.13:3.4.0', 'org.slf4j:slf4j-reload4j:1.7.36']);
  addJava(files);
  cpSync(jars, join(files.path, home, 'libs'), { recursive: true });
  files.directory(`${home}/config`, 0o777);
  files.write(`${home}/config/log4j.properties`, KAFKA_LOGGING);
  files.write(`${home}/bin/kafka-run-class.sh`, script('../../rig/images/kafka/run-class.sh'), 0o755);
  files.write(`${home}/bin/share-classes.sh`, script('../../rig/images/share-classes.sh'), 0o755);
  for (const [name, main] of Object.entries(KAFKA_TOOLS))
    files.write(`${home}/bin/kafka-${name}.sh`, launcher(`${home}/bin/kafka-run-class.sh ${main}`), 0o755);
  files.write('/entrypoint.sh', ENTRYPOINT, 0o755);
  files.write('/run.sh', script('bitnami-kafka.sh'), 0o755);
  return asInstructions(LEAN_KAFKA);
};

export const buildBitnamiZookeeper: Build = (files) => {
  const home = '/opt/bitnami/zookeeper';
  addJava(files);
  cpSync(join(zookeeperImage('3.8.4').command[0], '../..'), join(files.path, home), { recursive: true });
  files.directory(`${home}/conf`, 0o777);
  // The chart's probes run `nc -w SECONDS HOST PORT`.
  files.write('/usr/bin/nc', '#!/bin/bash\nexec 3<>"/dev/tcp/$3/$4" && head -c 4 >&3 && cat <&3\n', 0o755);
  files.write('/entrypoint.sh', ENTRYPOINT, 0o755);
  files.write('/run.sh', script('bitnami-zookeeper.sh'), 0o755);
  return [];
};

export const buildBitnamiCassandra: Build = (files) => {
  const home = '/opt/cassandra';
  addJava(files);
  cpSync(join(cassandraRelease('5.0.6'), '../..'), join(files.path, home), { recursive: true });
  const server = script('../../rig/images/cassandra/entrypoint.sh')
    .replace('/tmp/cassandra', '/opt/bitnami/cassandra/conf')
    .replace('/var/lib/cassandra', '/bitnami/cassandra/data')
    .replace('hostname -i', 'hostname');
  files.write(`${home}/bin/entrypoint.sh`, server, 0o755);
  files.write('/usr/bin/nodetool', launcher(`${home}/bin/nodetool`), 0o755);
  files.write('/opt/bitnami/scripts/cassandra/entrypoint.sh', ENTRYPOINT, 0o755);
  files.write('/opt/bitnami/scripts/cassandra/run.sh', launcher(`${home}/bin/entrypoint.sh`), 0o755);
  return asInstructions({ ...LEAN_CASSANDRA, JVM_OPTS: '-XX:+UseSerialGC -XX:TieredStopAtLevel=1' });
};
