// Times `perdure backup` beside each database's own tool. It runs under Vitest, because it starts the servers with the test rig.

import { createWriteStream, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { expect, it, onTestFinished } from 'vitest';
import { imagesFile, startCluster } from '../../tests/rig/cluster.ts';
import { connect, Database, readManifests } from '../../tests/rig/database.ts';
import { cassandraBackupTrial } from '../../tests/rig/databases/cassandra-backup.ts';
import { backUp } from '../../tests/rig/databases/commands.ts';
import { kafkaBackupTrial } from '../../tests/rig/databases/kafka-backup.ts';
import { mongoImage } from '../../tests/rig/databases/mongodb.ts';
import { startSharded } from '../../tests/rig/databases/mongodb-sharded.ts';
import { adaptToHost, mariadbImage, mysqlImage } from '../../tests/rig/databases/mysql.ts';
import { searchBackupTrial } from '../../tests/rig/databases/search-backup.ts';
import { ZOOKEEPER_CLIENT, zookeeperImage } from '../../tests/rig/databases/zookeeper.ts';
import { fromConda } from '../../tests/rig/images/releases.ts';
import { root } from '../../tests/rig/paths.ts';
import { imageOf } from '../../tests/rig/trials/trial.ts';
import { retry, until } from '../../tests/rig/waiting.ts';

const BYTES = Number(process.env.PERDURE_BENCH_GB ?? 1) * 1e9;
const COUNT = Math.round(BYTES / 10_000);
const ROUNDS = 3;

function example(name: string, adapt = (_object) => {}) {
  const objects = readManifests(join(root, 'examples', name, `${name}.yaml`)).filter(
    ({ kind }) => !/DataPolicy|Job/.test(kind),
  );
  for (const object of objects) adapt(object);
  return objects;
}

const ofTrial = ({ image, manifests, client }) => ({ image, objects: manifests(), packages: client.packages });
const MYSQL = { fill: 'mysql', packages: ['mysql2@3.27.0'], flags: ['--physical'] };

/** `tool` is a script that prints one member's backup. */
const SUBJECTS = {
  'redis-cluster': () => ({
    image: imageOf('valkey/valkey:9.1.0', fromConda('valkey-server=9.1.0', 'valkey-server')),
    objects: example('redis-cluster'),
    replicas: 3,
    prepare: `for n in 0 1 2; do valkey-cli -h redis-cluster-$n.redis-cluster CONFIG SET appendonly no save ''; done
      valkey-cli --cluster create redis-cluster-{0,1,2}.redis-cluster:6379 --cluster-yes`,
    ...{ fill: 'redis', packages: ['ioredis@5.8.2'] },
    tool: 'valkey-cli --rdb -',
  }),
  zookeeper: () => ({
    image: zookeeperImage('3.8.4'),
    objects: example('zookeeper', ({ kind, data, spec }) => {
      if (kind === 'ConfigMap') data['zoo.cfg'] = data['zoo.cfg'].replace(/^server\..*\n/gm, '');
      if (kind === 'StatefulSet')
        spec.template.spec.containers[0].env[0].value =
          '-Xmx4g -Dzookeeper.snapCount=1000000 -Dzookeeper.preAllocSize=65536';
    }),
    ...{ fill: 'zookeeper', packages: ZOOKEEPER_CLIENT.packages },
    tool: 'tar -C /data -c version-2',
  }),
  mariadb: () => ({
    ...{ ...MYSQL, image: mariadbImage(), objects: example('mariadb', adaptToHost) },
    tool: 'mariadb-backup --backup --stream=xbstream --target-dir=/tmp -S /tmp/mysql.sock -uroot -pchange-me',
  }),
  mysql: () => ({
    ...{ ...MYSQL, image: mysqlImage('8.4.2'), objects: example('mysql', adaptToHost) },
    prepare: `mysql -S /tmp/mysql.sock -uroot -pchange-me -e "INSTALL PLUGIN clone SONAME 'mysql_clone.so'"`,
    tool: `mysql -S /tmp/mysql.sock -uroot -pchange-me -e "CLONE LOCAL DATA DIRECTORY = '/var/lib/mysql/copy'"
      tar -C /var/lib/mysql -c copy; rm -r /var/lib/mysql/copy`,
  }),
  kafka: () => ({
    ...ofTrial(kafkaBackupTrial('4.1.2', 1)),
    fill: 'kafka',
    tool: `printf '%s\\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN "sasl.jaas.config=$KAFKA_LISTENER_NAME_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG" >/tmp/login
      kafka-run-class.sh org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server localhost:9092 --consumer.config /tmp/login \\
        --topic filler --from-beginning --max-messages ${COUNT}`,
  }),
  cassandra: () => ({
    ...ofTrial(cassandraBackupTrial('5.0.8')),
    fill: 'cassandra',
    tool: `nodetool snapshot -t own >&2; cd /var/lib/cassandra/data
      tar -c */*/snapshots/own; nodetool clearsnapshot -t own >&2`,
  }),
  opensearch: () => ({
    ...ofTrial(searchBackupTrial('opensearch', '3.5.0')),
    fill: 'search',
    tool: `call() { curl -fsS -X "$1" -H content-type:application/json "localhost:9200/_snapshot/own$2" -d "$3" >&2; }
      call PUT '' '{"type": "fs", "settings": {"location": "/snapshots/own"}}'
      call PUT '/all?wait_for_completion=true'; call DELETE
      tar -C /snapshots -c own; rm -r /snapshots/own`,
  }),
};

async function secondsOf(action: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await action();
  return (performance.now() - start) / 1000;
}

/** Stores the tool's output as Perdure stores its own: compressed in the pod, sent through the API server, and synced. */
async function runTool(db: Database, tool: string, store: string, names?: string[]): Promise<void> {
  const pods = (await db.pods()).filter(({ metadata }) => names?.includes(metadata.name) ?? true);
  const sizes = pods.map(async ({ metadata: { name: pod, namespace }, spec }) => {
    const output = createWriteStream(join(store, pod), { flush: true });
    const command = ['bash', '-eo', 'pipefail', '-c', `{ ${tool}; } | zstd -1`];
    await db.api.exec({ namespace, pod, container: spec.containers[0].name, command }, { output });
    await finished(output.end());
    return statSync(output.path).size;
  });
  expect((await Promise.all(sizes)).reduce((sum, size) => sum + size)).toBeGreaterThan(BYTES / 2);
}

async function databaseFor(name: string, image: object): Promise<Database> {
  const cluster = await startCluster({ images: imagesFile(`bench-${name}`, [image]) });
  onTestFinished(() => cluster.remove());
  const db = new Database(cluster, await connect(cluster), { namespace: 'source', policy: '', set: name });
  return db;
}

/** Prints the ratio of the medians. `pods` run the tool; the default is all members. */
async function compare(db: Database, tool: string, flags: string[], pods?: string[]) {
  const name = db.set;
  const ways = {
    tool: (store: string) => runTool(db, tool, store, pods),
    perdure: (store: string) => backUp(db.kube, `sts/${name}`, store, ...flags),
  };
  const times = { tool: [], perdure: [] };
  for (let round = 0; round < ROUNDS; round++)
    for (const [way, run] of Object.entries(ways)) {
      const store = mkdtempSync(join(tmpdir(), 'perdure-bench-'));
      times[way].push(await secondsOf(() => run(store)).finally(() => rmSync(store, { recursive: true })));
    }
  const [other, own] = Object.values(times).map((all) => all.sort((a, b) => a - b)[Math.floor(ROUNDS / 2)]);
  console.log(`${name}: ${own.toFixed(1)} s, its own tool ${other.toFixed(1)} s, ${(own / other).toFixed(2)}×`);
}

it.each(Object.entries(SUBJECTS))('backup of %s', async (name, subjectOf) => {
  const { image, objects, replicas = 1, prepare = ':', fill, packages, flags = [], tool } = subjectOf();
  const db = await databaseFor(name, image);
  const { spec } = objects.find(({ kind, metadata }) => kind === 'StatefulSet' && metadata.name === name);
  spec.replicas = replicas;
  spec.template.spec.containers[0].image = image.match;
  spec.volumeClaimTemplates[0].spec.resources.requests.storage = '100Gi';
  await db.kube.ok(['create', 'namespace', 'source']);
  await db.kube.apply(...objects);
  await db.writer.startIdle({ adapter: join(import.meta.dirname, 'fill.mjs'), packages });
  await until('it is Ready', async () => (await db.changing()).length === 0);
  await db.exec(`${name}-0`, ['bash', '-ec', prepare]);
  await retry('it is filled', () => db.writer.call('once', fill, COUNT, `${name}-0.${spec.serviceName}`), 600_000);
  await compare(db, tool, flags);
});

it('backup of sharded MongoDB', async () => {
  const image = mongoImage('8.0.23');
  const db = await databaseFor('router', image);
  await startSharded(db, image.match);
  await db.writer.call('shardBallast', COUNT);
  for (let first = 0; first < COUNT; first += 500) await db.writer.call('addBallast', first, 500);
  await compare(db, 'mongodump --archive --quiet -u root -p "$MONGO_INITDB_ROOT_PASSWORD"', [], ['router-0']);
});
