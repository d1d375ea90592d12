import { existsSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { Operated } from '../rig/databases/operated.ts';
import { imagesOf } from '../rig/images/releases.ts';
import { install, makeRoomToScale } from '../rig/install.ts';
import { has } from '../rig/process.ts';
import { soon } from '../rig/soon.ts';

const JETTY = ['server', 'servlet', 'security', 'util', 'http', 'io'].map((part) => `jetty9-${part}`);
const JARS = ['zookeeper', ...JETTY, 'servlet-api', 'jackson-databind', 'jackson-core', 'jackson-annotations'].map(
  (name) => `/usr/share/java/${name}.jar`,
);

/** Debian's programs, for the profiles that no example has. */
describe.skipIf(kubectl === undefined)('the profile of', () => {
  let cluster: Cluster;
  let db: Operated;
  beforeAll(async () => {
    cluster = await startCluster({ images: imagesOf('profiles', { mariadb: '/bin/sh', zookeeper: '/bin/sh' }) });
  });
  afterEach(async ({ task }) => {
    await db.tellOf(task);
    await db.kube.ok(['delete', 'sts,datapolicy', db.name, '--cascade=foreground']);
    await db.kube.ok(['delete', 'pvc', '--all']);
  });
  afterAll(() => cluster?.remove());

  async function start(name, replicas, script) {
    db = await Operated.in(cluster, name);
    const labels = { 'app.kubernetes.io/name': name };
    const command = ['sh', '-ec', `cd /data; n=$(hostname | sed 's/.*-//')\n${script}`];
    const containers = [{ name, image: name, command, volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
    const template = { metadata: { labels }, spec: { containers, terminationGracePeriodSeconds: 2 } };
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claim }];
    const items = [
      ['v1', 'Service', { clusterIP: 'None', selector: labels, publishNotReadyAddresses: true }],
      [
        'apps/v1',
        'StatefulSet',
        { serviceName: name, replicas, selector: { matchLabels: labels }, template, volumeClaimTemplates },
      ],
      ['perdure.dev/v1alpha1', 'DataPolicy', { labelRoles: true, observeSeconds: 2 }],
    ].map(([apiVersion, kind, spec]) => ({ apiVersion, kind, metadata: { name }, spec }));
    await install(db.kube, items, {
      restricted: "Debian's MariaDB needs root to create its socket's directory",
      writer: 'it reads the facts of members that are in a known state',
    });
  }
  const run = (ordinal, ...command) => db.kube.ok(['exec', `${db.name}-${ordinal}`, '--', ...command]);
  const refusal = async (ordinal) =>
    (await db.kube.try(['delete', 'pod', `${db.name}-${ordinal}`, '--dry-run=server'])).stderr;

  it.skipIf(!has('redis-server'))('Redis without Sentinel knows a replica that is cut off', async () => {
    await start(
      'redis',
      2,
      'exec redis-server --protected-mode no $([ $n = 0 ] || echo --replicaof redis-0.redis 6379)',
    );
    await soon(() => run(1, 'redis-cli', 'ROLE')).toContain('connected');
    await run(0, 'redis-cli', 'SET', 'a', '1');
    await soon(() => db.facts('role')).toEqual(['leader', 'follower']);
    await soon(() => refusal(0)).toBe('');
    await run(1, 'redis-cli', 'REPLICAOF', '127.0.0.1', '1');
    await run(0, 'redis-cli', 'SET', 'a', '2');
    expect(await refusal(0)).toMatch(/no other member is known to be in sync with it/);
  });

  it.skipIf(!has('redis-server')).each([
    ['exec redis-server --save ""', 'persistence is turned off'],
    ['exec redis-server --dir /tmp', '/tmp is not on a persistent volume'],
    ['exec redis-server --rename-command CONFIG ""', 'whether it persists its data is unknown'],
    ['redis-server; exit', 'whether it persists its data is unknown'],
    ['exec redis-server --save "" --appendonly yes', null],
  ])('Redis knows whether it keeps its data over a restart: %s', async (script, reason) => {
    await start('redis', 1, script);
    await soon(() => db.facts('role')).toEqual(['leader']);
    expect(await refusal(0)).toEqual(reason === null ? '' : expect.stringContaining(reason));
  });

  it.skipIf(!has('mariadb-install-db'))('MariaDB tells what is not applied from what is not received', async () => {
    await start(
      'mariadb',
      2,
      `mkdir -p /run/mysqld
      mariadb-install-db --no-defaults --datadir=/data/db --skip-test-db
      exec /usr/sbin/mariadbd --no-defaults --user=root --datadir=/data/db --log-bin --skip-name-resolve --server-id=1$n`,
    );
    const sql = (ordinal, text) => run(ordinal, 'mariadb', '-e', text);
    await soon(() => db.facts('role')).toEqual(['leader', 'leader']);
    await sql(0, "grant replication slave on *.* to copy identified by 'copy'");
    const source = "master_host='mariadb-0.mariadb', master_user='copy', master_password='copy'";
    await sql(1, `change master to ${source}, master_use_gtid=slave_pos; start slave`);
    await soon(() => db.why()).toMatch(/mariadb-1 follower \? 0 0 \d+\.\d+\.\d+ \d+\.\d+ yes/);
    await sql(1, 'stop slave sql_thread');
    await sql(0, 'create database a; set gtid_domain_id=7; create database b');
    await soon(() => db.why()).toContain('mariadb-1 follower ? 0 2 ');
    // A replica that does not apply what it receives is no copy.
    expect(await refusal(0)).toContain('no other member is known to be in sync');
    await sql(1, 'start slave sql_thread');
    await soon(() => refusal(0)).toBe('');
    await sql(1, 'stop slave io_thread');
    await sql(0, 'create database c');
    await soon(() => db.why()).toContain('mariadb-1 follower ? 1 1 ');
    expect(await refusal(0)).toContain('no other member is known to be in sync');
  });

  it.skipIf(!JARS.every(existsSync))('ZooKeeper counts the voters of the ensemble, not the pods', async () => {
    await start(
      'zookeeper',
      2,
      `echo 1$n > myid
      printf '%s\\n' dataDir=/data clientPort=2181 tickTime=2000 initLimit=20 syncLimit=10 quorumListenOnAllIPs=true > zoo.cfg
      for i in 0 1 2; do echo "server.1$i=zookeeper-$i.zookeeper:2888:3888"; done >> zoo.cfg
      exec java -Xmx64m -XX:TieredStopAtLevel=1 -cp ${JARS.join(':')} org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg`,
    );
    await soon(async () => (await db.facts('role')).sort()).toEqual(['follower', 'leader']);
    expect(await refusal(0)).toContain('2 of 3 voters respond, and the quorum needs all of them');
    await makeRoomToScale(db.kube, 'zookeeper', 3);
    await db.kube.ok(['scale', 'sts/zookeeper', '--replicas=3']);
    await soon(() => db.facts('mayStop')).toEqual([true, true, true]);
    expect(await refusal(0)).toBe('');
  });
});
