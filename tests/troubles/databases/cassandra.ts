import { cassandraBackupTrial } from '../../rig/databases/cassandra-backup.ts';
import { retry, until } from '../../rig/waiting.ts';
import { adapterOf } from '../../rig/writer.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDisk, hangingMember, markOf, SOLE, splitAll, swapVolume } from './common.ts';

const trial = () => cassandraBackupTrial('5.0.8');
const nodetool = (s: Stage, pod: string, ...args: string[]) => s.exec(pod, ['nodetool', ...args]);
const cql = (s: Stage, statement: string) => retry(statement, () => s.writer.call('execute', statement));
const sees = async (s: Stage, pod: string, up: number) =>
  (await nodetool(s, pod, 'status')).match(/^UN/gm)?.length === up;
const repairOf = (s: Stage, pod: string) => () =>
  retry('it is repaired', () => nodetool(s, pod, 'repair', '--full', 'shop'));

/** The table is not compressed, so that the marks can be found in a backup. */
async function create(s: Stage, keyspace: string, replicas: number) {
  await cql(
    s,
    `CREATE KEYSPACE IF NOT EXISTS ${keyspace} WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': ${replicas}}`,
  );
  await cql(
    s,
    `CREATE TABLE IF NOT EXISTS ${keyspace}.orders (n int PRIMARY KEY, mark text) WITH compression = {'enabled': false}`,
  );
}

async function cutOff(s: Stage, pod: string, peer: string) {
  await nodetool(s, pod, 'disablegossip');
  await until(`${pod} is down`, () => sees(s, peer, 2));
  return () => nodetool(s, pod, 'enablegossip');
}

/** Three seed nodes. Cassandra has no leader, so the first node stands in for one. */
export const cassandra: Subject = {
  name: 'cassandra',
  example: () => trial().manifests(),
  sets: { cassandra: 3 },
  image: 'cassandra:5.0.8',
  install: () => [trial().image],
  slow: true,
  actions: ['backup'],
  adapt({ kind, data, spec }) {
    if (kind === 'ConfigMap') data.CASSANDRA_SEEDS = [0, 1, 2].map((n) => `cassandra-${n}.cassandra`).join();
    if (kind === 'StatefulSet') spec.template.spec.containers[0].readinessProbe.tcpSocket.port = 9042;
  },
  client: {
    adapter: adapterOf('cassandra'),
    packages: ['cassandra-driver@4.8.0'],
    env: { HOSTS: 'cassandra', MARKS: 'true' },
  },
  inBackup: markOf,
  prepare: (s) => create(s, 'shop', 3),
  leader: async () => 'cassandra-0',
  replicates: (s) => sees(s, 'cassandra-0', 3),
  troubles: {
    'stopped-link': async (s, { leader, replica }) => ({ repair: await cutOff(s, replica, leader) }),
    // The node is back, but gets no hints for the writes that it missed.
    async 'far-behind'(s, { leader, replica, last }) {
      const onOthers = (command: string) => Promise.all([leader, last].map((pod) => nodetool(s, pod, command)));
      await onOthers('disablehandoff');
      const rejoin = await cutOff(s, replica, leader);
      await s.witness.acceptsWrites(`without ${replica}`);
      await rejoin();
      await until(`${replica} is back`, () => sees(s, leader, 3));
      await onOthers('enablehandoff');
      // A quorum read would repair the node.
      return { writes: 'unreliable', unreadable: true, repair: repairOf(s, replica) };
    },
    'hanging-member': hangingMember,
    'no-leader': splitAll,
    async 'empty-replica'(s, { replica }) {
      await s.faults.restart(replica, 'rm -rf data/shop commitlog/*');
      await until(`${replica} is Ready`, () => s.isReady(replica));
      return { writes: 'unreliable', unreadable: true, repair: repairOf(s, replica) };
    },
    // On an empty volume, the member is a new node, and the ring still lists the former one.
    async 'foreign-member'(s, { replica }) {
      await swapVolume(s, replica);
      await until(`${replica} is Ready`, () => s.isReady(replica));
      return { writes: 'unreliable', unreadable: true, isPermanent: true };
    },
    'full-disk': async (s, cast) => ({ ...(await fullDisk(s, cast)), repair: () => s.faults.restart(cast.leader) }),
    async 'sole-copy'(s) {
      await create(s, 'single', 1);
      await cql(s, `INSERT INTO single.orders (n, mark) VALUES (${SOLE}, '${markOf(SOLE)}')`);
      return { alsoInBackup: [SOLE], repair: () => cql(s, 'DROP KEYSPACE IF EXISTS single') };
    },
    'wrong-password': "the example's JMX port has no login",
    'read-only': 'Cassandra has no read-only mode',
    'two-leaders': 'Cassandra has no leader',
    'empty-leader': 'Cassandra has no leader',
  },
};
