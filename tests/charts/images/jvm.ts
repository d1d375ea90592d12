// Stand-ins for the official images of ZooKeeper and Kafka. Like those, they have a Java runtime and no compiler.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { kafkaRelease, LEAN_JVM } from '../../rig/images/kafka/release.ts';
import { fromMaven } from '../../rig/images/maven.ts';
import { KEPT } from '../../rig/images/releases.ts';
import type { RootFilesystem } from '../../rig/images/root-filesystem.ts';
import type { Build } from './index.ts';

const MODULES = 'java.se,jdk.unsupported,jdk.management.agent,jdk.security.auth,jdk.crypto.ec,jdk.zipfs,jdk.naming.rmi';

export const asInstructions = (env: object) => Object.entries(env).map(([name, value]) => `ENV ${name}="${value}"`);

export function addJava(files: RootFilesystem): void {
  const runtime = join(KEPT, 'chart-images', 'jre');
  if (!existsSync(runtime)) {
    execFileSync('jlink', ['--add-modules', MODULES, '--no-header-files', '--no-man-pages', '--output', runtime]);
    execFileSync(join(runtime, 'bin/java'), ['-Xshare:dump']);
  }
  cpSync(runtime, join(files.path, 'opt/java'), { recursive: true, dereference: true });
  files.addLibrariesOf(['bin/java', 'lib/server/libjvm.so'].map((path) => join(runtime, path)));
  files.write('/usr/bin/java', '#!/bin/sh\nexec /opt/java/bin/java "$@"\n', 0o755);
}

export const buildZookeeper: Build = (files) => {
  const jars = fromMaven('zookeeper-metrics-3.9.3', [
    'org.apache.zookeeper:zookeeper-prometheus-metrics:3.9.3',
    'org.eclipse.jetty:jetty-servlet:9.4.56.v20240826',
    'com.fasterxml.jackson.core:jackson-databind:2.15.2',
    'io.dropwizard.metrics:metrics-core:4.1.12.1',
    'org.xerial.snappy:snappy-java:1.1.10.5',
  ]);
  addJava(files);
  cpSync(jars, join(files.path, 'opt/zookeeper/lib'), { recursive: true });
  files.write('/conf/logback.xml', '<configuration><root level="OFF"/></configuration>');
  const java = `java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '/conf:/opt/zookeeper/lib/*'`;
  const server = `${java} org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg`;
  files.write('/usr/bin/zkServer.sh', `#!/bin/sh\nexec ${server}\n`, 0o755);
  files.write(
    '/docker-entrypoint.sh',
    '#!/bin/sh\n[ -f /data/myid ] || echo "$ZOO_MY_ID" >/data/myid\nexec "$@"\n',
    0o755,
  );
  return ['ENV ZOO_CONF_DIR=/conf', 'ENV ZOO_DATA_DIR=/data', 'ENV ZOO_DATA_LOG_DIR=/datalog'];
};

export const buildKafka: Build = (files) => {
  addJava(files);
  cpSync(join(kafkaRelease('4.1.2'), '../..'), join(files.path, 'opt/kafka'), { recursive: true });
  return asInstructions(LEAN_JVM);
};
