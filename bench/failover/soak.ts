// An armed PostgreSQL under pgbench, through troubles that must cause no failover.
import { setTimeout as pause } from 'node:timers/promises';
import { FaultyCluster } from '../../tests/rig/failover/cluster.ts';
import { ArmedDatabase } from '../../tests/rig/failover/database.ts';
import { programOf } from '../../tests/rig/failover/ledger-writer.ts';
import { start, stdoutOf } from '../../tests/rig/process.ts';
import type { Figure, Scenario } from '../scenario.ts';
import { ROUNDS, standbyFor } from './soak-rounds.ts';

const MINUTES = Number(process.env.PERDURE_BENCH_MINUTES ?? 120);
const { PERDURE_BENCH_TPS: TPS } = process.env;
const SCALE = 10;
const CLIENTS = 8;
const BETWEEN_ROUNDS_MS = 10_000;
const LONGEST_PAUSE_SECONDS = 2;

/** Starts pgbench again whenever it has lost its connections. */
async function load({ env }: ArmedDatabase, signal: AbortSignal): Promise<void> {
  const rate = TPS === undefined ? [] : [`--rate=${TPS}`];
  while (!signal.aborted) {
    const { child, done } = start([programOf('pgbench'), '-n', `--client=${CLIENTS}`, '--time=60', ...rate], { env });
    const stop = (): void => void child.kill('SIGKILL');
    signal.addEventListener('abort', stop);
    if ((await done).code !== 0) await pause(500);
    signal.removeEventListener('abort', stop);
  }
}

async function soak(cluster: FaultyCluster, database: ArmedDatabase): Promise<Figure[]> {
  const began = Date.now();
  const minutes = (): number => (Date.now() - began) / 60_000;
  let failovers = 0;
  let longestPause = 0;
  let count = 0;
  let incomplete = 0;
  for (; minutes() < MINUTES; count++) {
    const round = ROUNDS[count % ROUNDS.length]!;
    await pause(BETWEEN_ROUNDS_MS);
    const since = Date.now();
    const stage = { cluster, database, standby: standbyFor(Math.floor(count / ROUNDS.length)) };
    // On a busy host, the effect of a fault may not be observed in time.
    const reasons = await round.run(stage).catch(async (error: Error) => {
      incomplete++;
      console.error(`           ${round.name} is incomplete: ${error.message}`);
      return void (await cluster.faults.healAll());
    });
    await database.settled();
    const seconds = database.writer.longestPause(since) / 1000;
    if (round.losesStandby) longestPause = Math.max(longestPause, seconds);
    const before = failovers;
    failovers = await database.failovers();
    const { lost } = await database.audit();
    const seen = reasons === undefined ? '' : ` (${reasons.join(', ')})`;
    const totals = `pause ${seconds.toFixed(1)} s; so far ${failovers} failovers, ${lost} lost`;
    console.error(`${minutes().toFixed(1).padStart(5)} min  ${round.name}${seen}: ${totals}`);
    if (failovers > before) console.error(`           ${await database.lastFailover()}`);
  }
  const { acknowledged, lost } = await database.audit();
  const transactions = Number(await database.sql('select count(*) from pgbench_history'));
  if (failovers > 0 || lost > 0 || longestPause >= LONGEST_PAUSE_SECONDS) process.exitCode = 1;
  return [
    { name: 'rounds', value: count, unit: '' },
    { name: 'incomplete rounds', value: incomplete, unit: '' },
    { name: 'transactions of pgbench', value: transactions / (minutes() * 60), unit: '/s' },
    { name: 'failovers', value: failovers, unit: '' },
    { name: 'acknowledged commits of the ledger', value: acknowledged, unit: '' },
    { name: 'lost commits', value: lost, unit: '' },
    { name: 'longest pause after the loss of a standby', value: longestPause, unit: 's' },
  ];
}

export const failoverSoak: Scenario = {
  name: 'failover-soak',
  what: 'an armed PostgreSQL under load and harmless troubles, for PERDURE_BENCH_MINUTES (default 120; needs root; only by name)',
  args: ['--runtime', 'simulated', '--nodes', '0'],
  isOnlyByName: true,
  async run({ pid }) {
    if (pid === 0) return [];
    const cluster = new FaultyCluster();
    const database = new ArmedDatabase(cluster, 'soak', '4Gi');
    const ending = new AbortController();
    const stopClients = (): void => {
      ending.abort();
      database.stop();
    };
    cluster.removeOnSignal(stopClients);
    try {
      await cluster.up();
      await database.start();
      await stdoutOf(start([programOf('pgbench'), '--initialize', `--scale=${SCALE}`], { env: database.env }));
      await database.settled();
      void load(database, ending.signal);
      return await soak(cluster, database);
    } finally {
      stopClients();
      await cluster.remove();
    }
  },
};
