// Compiles the program that backs up Kafka (src/operations/databases/kafka/backup/java). The result is committed, because Kafka's
// images have no compiler. Needs JDK 17 or later, and Maven unless the path of kafka-clients.jar is given:
//   node tools/build-kafka-program.mjs [JAR]
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { KAFKA_PROGRAM, kafkaSourceHash, kafkaSources } from './kafka-program-sources.mjs';

const VERSION = '4.1.2';
const cwd = mkdtempSync(join(tmpdir(), 'perdure-javac-'));
const run = (program, ...args) => execFileSync(program, args, { cwd, stdio: 'inherit' });
try {
  const [given] = process.argv.slice(2);
  if (!given)
    run(
      'mvn',
      '-q',
      'dependency:copy',
      `-Dartifact=org.apache.kafka:kafka-clients:${VERSION}`,
      `-DoutputDirectory=${cwd}`,
    );
  const clients = given ? resolve(given) : `kafka-clients-${VERSION}.jar`;
  run('javac', '--release', '11', '-g:none', '-Xlint:-removal', '-cp', clients, '-d', '.', ...kafkaSources());
  const classes = readdirSync(cwd)
    .filter((name) => name.endsWith('.class'))
    .sort();
  run('jar', '--create', '--no-manifest', '--date=2000-01-01T00:00:00Z', '--file=program.jar', ...classes);
  writeFileSync(KAFKA_PROGRAM, `${kafkaSourceHash()}\n${readFileSync(join(cwd, 'program.jar'), 'base64')}\n`);
} finally {
  rmSync(cwd, { recursive: true });
}
