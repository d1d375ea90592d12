import { expect } from 'vitest';
import { cassandraRelease, LEAN_JVM } from '../rig/images/cassandra/release.ts';
import { describeFaults } from '../rig/trials/fault-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { retry } from '../rig/waiting.ts';
import { adapterOf } from '../rig/writer.ts';

const SET = 'cassandra-a';
const LAST = `${SET}-3`;
const ROWS = 400;
const THROTTLE = 'nodetool setstreamthroughput 1';

const ringOf = (t: TrialSet, pod: string) => t.sh(pod, 'nodetool status');

describeFaults({
  profile: 'cassandra',
  set: SET,
  images: [imageOf('cassandra:5.0.6', cassandraRelease('5.0.8'), { env: LEAN_JVM })],
  adapt({ kind, metadata, data, spec }) {
    if (kind === 'DataPolicy') Object.assign(spec, { observeSeconds: 20, connection: { timeoutSeconds: 60 } });
    if (kind === 'ConfigMap') Object.assign(data, { CASSANDRA_SEEDS: `${SET}-0.cassandra`, MAX_HEAP_SIZE: '384M' });
    if (kind === 'StatefulSet') spec.replicas = metadata.name === SET ? 3 : 0;
  },
  sizes: [3, 4],
  members: 4,
  directions: ['up', 'down'],
  // With one replica, each range that moves is the only copy.
  async prepare(t) {
    const env = { HOSTS: 'cassandra' };
    await t.writer.startIdle({ adapter: adapterOf('cassandra'), packages: ['cassandra-driver@4.8.0'], env });
    const execute = (statement: string) => retry('a statement runs', () => t.writer.call('execute', statement));
    await execute(
      "CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
    );
    await execute('CREATE TABLE IF NOT EXISTS shop.orders (n int PRIMARY KEY, bytes blob)');
    const random = () => crypto.getRandomValues(Buffer.alloc(60_000)).toString('hex');
    for (let n = 0; n < ROWS; n++) await execute(`INSERT INTO shop.orders (n, bytes) VALUES (${n}, 0x${random()})`);
    for (const { metadata } of await t.pods()) await t.sh(metadata.name, 'nodetool flush');
  },
  async before(t) {
    for (const { metadata } of await t.pods()) await t.sh(metadata.name, THROTTLE);
  },
  async moving(t) {
    const streams = await t.sh(LAST, `${THROTTLE}; nodetool netstats`);
    const [, what, address] = /^(Bootstrap|Unbootstrap) \S+\s+\/([\d.]+)/m.exec(streams) ?? [];
    const peer = (await t.pods()).find(({ status }) => status.podIP === address)?.metadata.name;
    if (what === undefined || peer === undefined || !(await t.isReady(peer))) return undefined;
    return what === 'Bootstrap' ? { from: peer, to: LAST, what } : { from: LAST, to: peer, what };
  },
  hasNoticed: async (t, _, witness) => /^D[NLJ] /m.test(await ringOf(t, witness)),
  async expectData(t) {
    expect(await t.writer.call('readAll')).toHaveLength(ROWS);
  },
});
