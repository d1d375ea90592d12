import { dirname, join } from 'node:path';
import type { Database } from '../database.ts';
import { fromMaven, writeFiles } from '../images/maven.ts';
import { imageOf } from '../trials/trial.ts';
import { adapterOf } from '../writer.ts';

/** Small log files and frequent snapshots, so that a test meets several of each. */
const SERVER = `#!/bin/sh
exec java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dzookeeper.preAllocSize=1024 -Dzookeeper.snapCount=200 $JVMFLAGS \\
  -cp "\${0%/*}/../conf:\${0%/*}/../libs/*" org.apache.zookeeper.server.quorum.QuorumPeerMain "$2"
`;
const LOGGING = `<configuration>
<appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %m %ex{1}%n</pattern></encoder></appender>
<root level="WARN"><appender-ref ref="out"/></root>
</configuration>`;

/** An image with the jars from Maven Central, and no AdminServer. */
export function zookeeperImage(version: string) {
  const jars = fromMaven(`zookeeper-server-${version}`, [
    `org.apache.zookeeper:zookeeper:${version}`,
    'io.dropwizard.metrics:metrics-core:4.1.12.1',
    'org.xerial.snappy:snappy-java:1.1.10.5',
  ]);
  if (jars === null) return null;
  writeFiles(dirname(jars), { 'bin/zkServer.sh': SERVER, 'conf/logback.xml': LOGGING });
  return imageOf(`zookeeper:${version}`, join(jars, '../bin/zkServer.sh'));
}

export const ZOOKEEPER_CLIENT = { adapter: adapterOf('zookeeper'), packages: ['node-zookeeper-client@1.1.3'] };

export const srvr = (db: Database, pod: string) =>
  db.exec(pod, ['timeout', '10', 'bash', '-c', 'exec 3<>/dev/tcp/127.0.0.1/2181; printf srvr >&3; cat <&3']);
