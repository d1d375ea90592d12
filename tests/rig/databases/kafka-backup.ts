import { join } from 'node:path';
import { expect } from 'vitest';
import { shellQuote } from '../../../src/operations/base/text.ts';
import { program } from '../../../src/operations/databases/kafka/backup/commands.ts';
import { readManifests } from '../database.ts';
import { kafkaRelease, LEAN_JVM } from '../images/kafka/release.ts';
import { root } from '../paths.ts';
import { soon } from '../soon.ts';
import type { BackupTrial, Source } from '../trials/backup-trial.ts';
import { imageOf } from '../trials/trial.ts';
import { adapterOf } from '../writer.ts';
import { restore } from './commands.ts';

const administer = (source: Source, method: string, options?: object) =>
  source.writer.call('administer', method, options);

const example = () => readManifests(join(root, 'examples/kafka/kafka.yaml'));

/** The example, with a login and an authorizer. */
function manifestsOf(image: string, replicas: number) {
  const objects = example().filter(({ kind }) => kind !== 'DataPolicy');
  for (const { kind, data, spec } of objects) {
    if (kind === 'ConfigMap')
      Object.assign(data, {
        KAFKA_CONTROLLER_QUORUM_VOTERS: data.KAFKA_CONTROLLER_QUORUM_VOTERS.split(',').slice(0, replicas).join(),
        KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: '10000',
        KAFKA_HEAP_OPTS: '-Xms256m -Xmx256m',
        KAFKA_LOG_CLEANER_DEDUPE_BUFFER_SIZE: '4000000',
        KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
        KAFKA_DEFAULT_REPLICATION_FACTOR: `${replicas}`,
        KAFKA_MIN_INSYNC_REPLICAS: `${replicas}`,
        KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
        KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: `${replicas}`,
        KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS: '1',
        KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: '1',
        KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
        KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        KAFKA_SUPER_USERS: 'User:admin;User:ANONYMOUS',
        KAFKA_INTER_BROKER_LISTENER_NAME: 'PLAINTEXT',
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
        KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
        KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
        KAFKA_LISTENER_NAME_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG:
          'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="change-me" user_admin="change-me";',
      });
    if (kind !== 'StatefulSet') continue;
    spec.replicas &&= replicas;
    spec.template.spec.terminationGracePeriodSeconds = 1;
    spec.template.spec.containers[0].image = image;
  }
  return objects;
}

/** Needs a cluster that was itself restored, so that its offsets have no gaps. */
async function resumesLoad(source: Source) {
  const run = (script: string) => source.exec('kafka-0', ['sh'], `${script}\n`);
  const [save, load] = [program('save', 'test'), program('load')].map((words) => words.map(shellQuote).join(' '));
  const writes = await source.writer.call('readAll', 'source');
  await run(`${save} </dev/null >/tmp/saved && rm /tmp/perdure-kafka.test.report`);
  await administer(source, 'deleteTopics', { topics: ['orders', 'stamped'], timeout: 30_000 });
  await expect(run(`head -c -800 /tmp/saved | ${load}`)).rejects.toThrow(/EOFException/);
  await run(`${load} </tmp/saved`);
  await source.holds(writes);
  expect(await source.writer.call('readAll', 'source')).toEqual(writes);

  await administer(source, 'deleteTopics', { topics: ['orders'], timeout: 30_000 });
  await administer(source, 'createTopics', { topics: [{ topic: 'orders', numPartitions: 2 }], waitForLeaders: false });
  await expect(run(`${load} </tmp/saved`)).rejects.toThrow(/a client has created or written to topic orders/);
}

async function savesBrokerRetention(source: Source) {
  const BROKER = 4;
  const configure = (...configEntries: object[]) =>
    administer(source, 'alterConfigs', { resources: [{ type: BROKER, name: '0', configEntries }] });
  const save = program('save', 'test').map(shellQuote).join(' ');
  const script = `${save} </dev/null >/tmp/saved && rm /tmp/perdure-kafka.test.report; head -c 200 /tmp/saved | tr -cd '[:print:]'\n`;
  await configure({ name: 'log.retention.ms', value: '-1' });
  await soon(() => source.exec('kafka-0', ['sh'], script), 120_000).toContain('log.retention.ms-1');
  await configure();
}

export function kafkaBackupTrial(version: string, replicas: number): BackupTrial {
  const image = `apache/kafka:${version}`;
  return {
    ...{ profile: 'kafka', folder: 'kafka/backup', version, evidence: 'values' },
    image: imageOf(image, kafkaRelease(version), { env: LEAN_JVM }),
    manifests: () => manifestsOf(image, replicas),
    client: {
      adapter: adapterOf('kafka-values'),
      packages: ['kafkajs@2.2.4'],
      env: { NODES: `${replicas}` },
    },
    async prepare(source) {
      await soon(() => source.writer.call('dump', 'source'), 60_000).toMatchObject({
        next: 'commit22',
        acls: [{ resourceName: 'pay' }],
      });
    },
    litter: (source) => source.sh('mkdir /tmp/perdure-kafka.killed'),
    leftovers: (source) => source.sh("find /tmp -maxdepth 1 -name 'perdure-kafka.*'"),
    // With the example's DataPolicy, the backup also has the StatefulSet that is scaled to zero.
    async otherBackup(source) {
      await source.kube.apply(example().find(({ kind }) => kind === 'DataPolicy'));
      return (await source.backUp()).path;
    },
    troubles: {
      async 'has kept both StatefulSets and the DataPolicy'(source) {
        expect((await source.sets()).map(({ spec }) => spec.replicas)).toEqual([replicas, 0]);
        await source.kube.ok(['delete', 'datapolicy', 'kafka']);
      },
      "resumes an interrupted load, and does not load into a client's topic": resumesLoad,
      'saves the retention of a single broker as the default': savesBrokerRetention,
      async 'is refused if a topic is on disk, but not listed'(source) {
        await source.sh('mkdir $KAFKA_LOG_DIRS/secret-0');
        await source.refuses(/files of secret, but do not list them/);
        await source.sh('rmdir $KAFKA_LOG_DIRS/secret-0');
      },
      async 'is not restored in place once another StatefulSet has a broker'(source) {
        const { path } = await source.backUp();
        await source.scale(1, 'kafka-broker');
        await soon(async () => (await administer(source, 'describeCluster')).brokers).toHaveLength(replicas + 1);
        await expect(restore(source.kube, path, '--in-place')).rejects.toThrow(/also has sts\/kafka-broker/);
      },
      async 'is refused while an open transaction hides later records'(source) {
        await source.writer.call('leaveOpen');
        await source.refuses(/payments-0 cannot be read beyond offset \d+: a transaction is still open/);
      },
    },
  };
}
