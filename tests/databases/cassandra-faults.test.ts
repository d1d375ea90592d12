// PERDURE_CASSANDRA runs it on another release, such as 4.1.10.
import { expect } from 'vitest';
import { cassandraImage } from '../rig/databases/cassandra-backup.ts';
import { describeFaults } from '../rig/trials/fault-trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { retry } from '../rig/waiting.ts';
import { adapterOf } from '../rig/writer.ts';

const VERSION = process.env.PERDURE_CASSANDRA ?? '5.0.8';
const SET = 'cassandra-a';
/** The first node is never hit. */
const WITNESS = `${SET}-0`;
const PEER = `${SET}-1`;
const LAST = `${SET}-2`;
const LARGE_ROWS = 300;
const SETTINGS = `stream_throughput_outbound: 32KiB/s
streaming_keep_alive_period: 2s
internode_tcp_user_timeout: 5s
phi_convict_threshold: 5
allocate_tokens_for_local_replication_factor: 1`;
const OPTIONS = '-Dcassandra.ring_delay_ms=6000';
const written: number[] = [];
let isGrowing: boolean;
let departures = 0;

const execute = (t: TrialSet, statement: string) =>
  retry('a statement runs', () => t.writer.call('execute', statement));
/** The test reads the logs, because each run of nodetool costs a second of CPU time. */
const logOf = (t: TrialSet, pod: string) => t.kube.ok(['logs', pod]);

async function write(t: TrialSet, rows: number, bytes: number) {
  for (let row = 0; row < rows; row++) {
    const value = crypto.getRandomValues(Buffer.alloc(bytes)).toString('hex');
    await execute(t, `INSERT INTO shop.orders (n, bytes) VALUES (${written.length}, 0x${value})`);
    written.push(written.length);
  }
  // The commit log is synced only every ten seconds.
  for (const { metadata } of await t.pods()) await t.exec(metadata.name, ['sync', '-f', '/var/lib/cassandra']);
}

const departuresSeen = async (t: TrialSet): Promise<number> =>
  (await logOf(t, WITNESS)).split('Removing tokens').length - 1;

/** A joining node accepts clients only once it is in the ring. */
const hasLanded = async (t: TrialSet): Promise<boolean> =>
  isGrowing ? t.isReady(LAST) : (await departuresSeen(t)) > departures;

async function isUp(t: TrialSet, pod: string): Promise<boolean> {
  const changes = (await logOf(t, WITNESS)).matchAll(new RegExp(`/${await t.address(pod)}:7000 is now (\\w+)`, 'g'));
  return [...changes].at(-1)?.[1] === 'UP';
}

describeFaults({
  profile: 'cassandra',
  variant: VERSION,
  set: SET,
  images: [cassandraImage(VERSION, OPTIONS)],
  adapt({ kind, metadata, data, spec }) {
    if (kind === 'DataPolicy') Object.assign(spec, { observeSeconds: 12, connection: { timeoutSeconds: 30 } });
    if (kind === 'ConfigMap')
      Object.assign(data, {
        CASSANDRA_SEEDS: `${WITNESS}.cassandra`,
        MAX_HEAP_SIZE: '384M',
        SHARED_CLASSES: '/var/lib/cassandra',
        MORE_SETTINGS: SETTINGS,
      });
    if (kind !== 'StatefulSet') return;
    spec.replicas = metadata.name === SET ? 2 : 0;
    spec.template.spec.containers[0].image = `cassandra:${VERSION}`;
  },
  sizes: [2, 3],
  members: 3,
  directions: ['up', 'down'],
  // With one replica, each range that moves is the only copy.
  async prepare(t) {
    const env = { HOSTS: 'cassandra' };
    await t.writer.startIdle({ adapter: adapterOf('cassandra'), packages: ['cassandra-driver@4.8.0'], env });
    const replication = "WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}";
    await execute(t, `ALTER KEYSPACE system_distributed ${replication}`);
    await execute(t, `CREATE KEYSPACE IF NOT EXISTS shop ${replication}`);
    await execute(t, 'CREATE TABLE IF NOT EXISTS shop.orders (n int PRIMARY KEY, bytes blob)');
    await write(t, LARGE_ROWS, 60_000);
  },
  // The first node's streams finish early, so that a failed bootstrap leaves a record of its progress.
  async before(t, direction) {
    isGrowing = direction === 'up';
    departures = await departuresSeen(t);
    await t.sh(WITNESS, 'nodetool setstreamthroughput 0');
  },
  // An attempt that skipped the ranges of an earlier one would lose these rows.
  after: (t) => write(t, 20, 1),
  async hurry(t) {
    for (const pod of [PEER, LAST]) await t.sh(pod, 'nodetool setstreamthroughput 0');
  },
  async moving(t) {
    if (!(await t.isReady(PEER))) return undefined;
    const log = await logOf(t, PEER);
    const [, what] = [...log.matchAll(/Stream #([\w-]+) ID#\d+\] Prepare completed/g)].at(-1) ?? [];
    // One end may not have noticed yet that the other has forgotten an attempt.
    const isOpen =
      what !== undefined && !log.includes(`${what}] Session with`) && (await logOf(t, LAST)).includes(what);
    if (!isOpen || !(await isUp(t, PEER)) || !(await isUp(t, LAST))) return undefined;
    return isGrowing ? { from: PEER, to: LAST, what } : { from: LAST, to: PEER, what };
  },
  hasLanded,
  isUnfinished: async (t) => !(await hasLanded(t)),
  hasNoticed: async (t, victim) => !(await isUp(t, victim)),
  async expectData(t) {
    expect((await t.writer.call('readAll')).toSorted((a, b) => a - b)).toEqual(written);
  },
});
