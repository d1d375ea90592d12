import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fromMaven, writeFiles } from '../maven.ts';

/** The JDK packages that Cassandra reaches into. */
const OPENED = {
  'java.base': `java.io java.lang java.lang.module java.lang.ref java.lang.reflect java.math java.net java.nio java.util
    java.util.concurrent java.util.concurrent.atomic jdk.internal.loader jdk.internal.math jdk.internal.misc
    jdk.internal.module jdk.internal.ref jdk.internal.reflect jdk.internal.util jdk.internal.util.jar sun.nio.ch`,
  'java.management': 'com.sun.jmx.remote.security',
  'java.management.rmi': 'com.sun.jmx.remote.internal.rmi',
  'java.rmi': 'sun.rmi.registry sun.rmi.server',
  'jdk.management': 'com.sun.management.internal',
};

const logging = (level: string, target: string) => `<configuration>
<appender name="out" class="ch.qos.logback.core.ConsoleAppender"><target>${target}</target>
<encoder><pattern>%date %level %msg%n</pattern></encoder></appender>
<root level="${level}"><appender-ref ref="out"/></root></configuration>\n`;
const script = (name: string) => readFileSync(join(import.meta.dirname, name), 'utf8');

/** The entrypoint of a Cassandra installation made from the jars on Maven Central; null without Maven. It needs Java 17. */
export function cassandraRelease(version: string): string | null {
  const jars = fromMaven(`cassandra-${version}`, [`org.apache.cassandra:cassandra-all:${version}`]);
  if (jars === null) return null;
  writeFiles(dirname(jars), {
    'bin/entrypoint.sh': script('entrypoint.sh'),
    'bin/nodetool': script('nodetool.sh'),
    'bin/share-classes.sh': script('../share-classes.sh'),
    'conf/modules': Object.entries(OPENED)
      .flatMap(([module, names]) => names.split(/\s+/).map((name) => `--add-opens ${module}/${name}=ALL-UNNAMED\n`))
      // Saves CPU time in every start.
      .concat('-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote\n')
      .join(''),
    'conf/logback.xml': logging('INFO', 'System.out'),
    'conf/logback-tools.xml': logging('WARN', 'System.err'),
  });
  return join(dirname(jars), 'bin', 'entrypoint.sh');
}

export const LEAN_JVM = {
  JVM_EXTRA_OPTS: '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dcassandra.ring_delay_ms=10000',
};
