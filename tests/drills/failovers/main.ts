// Fails several databases over together, again and again, and counts the acknowledged commits that they lose.
import { parseArgs } from 'node:util';
import { failoverCondition } from '../../../src/operations/base/failover.ts';
import { FaultyCluster, NODES } from '../../rig/failover/cluster.ts';
import { ArmedDatabase, LEADER } from '../../rig/failover/database.ts';
import { succeeds, until } from '../../rig/waiting.ts';
import { Operator } from './operator.ts';
import { ROUNDS, type Round } from './rounds.ts';

/** A database that takes no writes for this long after the last event counts as stalled. */
const RESUME_MS = 150_000;

const { values } = parseArgs({
  options: {
    failovers: { type: 'string', default: '200' },
    databases: { type: 'string', default: '7' },
    'first-round': { type: 'string', default: '0' },
    only: { type: 'string', default: '' },
    plant: { type: 'string' },
    keep: { type: 'boolean', default: false },
  },
});

const nameOf = ({ kind, step }: Round): string => (step === undefined ? kind : `${kind}, at ${step}`);
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

const rounds = ROUNDS.filter((round) => new RegExp(values.only).test(nameOf(round)));
const cluster = new FaultyCluster();
const operator = new Operator();
const databases = Array.from({ length: Number(values.databases) }, (_, i) => new ArmedDatabase(cluster, `db${i}`));
/** For each kind of round, the pause of each database that has failed over. */
const pauses = new Map<string, number[]>(rounds.map(({ kind }) => [kind, []]));
const totals = { failovers: 0, stalls: 0, acknowledged: 0, lost: 0 };

async function busiestNode() {
  const nodes = await Promise.all(databases.map((database) => database.nodeOf(LEADER)));
  const choices = NODES.map((node) => ({ node, hit: databases.filter((_, index) => nodes[index] === node) }));
  return choices.toSorted((a, b) => b.hit.length - a.hit.length)[0]!;
}

async function audit(): Promise<void> {
  const audits = await Promise.all(databases.map((database) => database.audit()));
  totals.acknowledged = sum(audits.map(({ acknowledged }) => acknowledged));
  totals.lost = sum(audits.map(({ lost }) => lost));
}

async function play(round: Round, turn: number): Promise<void> {
  const { node, hit } = await busiestNode();
  const before = await Promise.all(databases.map((database) => database.failovers()));
  const beside = await Promise.all(hit.map((database) => database.writeBesideLeader()));
  const since = Date.now();
  const untilWriting = async (): Promise<void> => {
    const from = Date.now();
    const stalled = () => hit.filter(({ writer }) => !writer.hasWrittenSince(from));
    await succeeds(until('all take writes', () => stalled().length === 0, RESUME_MS));
    for (const database of stalled()) {
      totals.stalls++;
      const condition = failoverCondition(await database.status(), Date.now());
      console.error(`  ${database.namespace} takes no writes until the fault is healed: ${condition?.message}`);
    }
  };
  const steps = await round.run({ cluster, operator, node, hit, turn, untilWriting });
  // A standby that has acknowledged a lost commit cannot follow the new leader, so its database would never settle.
  await audit();
  if (totals.lost === 0) await Promise.all(databases.map((database) => database.settled()));
  for (const writer of beside) writer.stop();
  const after = await Promise.all(databases.map((database) => database.failovers()));
  await audit();
  const replaced = databases.filter((_, index) => after[index]! > before[index]!);
  const paused = replaced.map(({ writer }) => writer.longestPause(since));
  pauses.get(round.kind)!.push(...paused);
  totals.failovers += replaced.length;
  const outcome = `${replaced.length} of ${hit.length} failed over in ${seconds(Date.now() - since)}`;
  const seen = steps === undefined ? '' : ` (${steps.join(' ')})`;
  console.error(`${nameOf(round)}${seen}: ${outcome}; paused ${paused.map(seconds).join(', ')}`);
  console.error(`  so far ${totals.failovers} failovers, ${totals.lost} of ${totals.acknowledged} commits lost`);
  if (totals.lost === 0) await Promise.all(replaced.map((database) => database.releaseKeptVolumes()));
}

function printSummary(): void {
  const rows = [...pauses].flatMap(([kind, each]) => {
    const sorted = each.toSorted((a, b) => a - b);
    const median = sorted[sorted.length >> 1];
    return median === undefined
      ? []
      : `| ${kind} | ${sorted.length} | ${seconds(median)} | ${seconds(sorted.at(-1)!)} |`;
  });
  console.log(['| Round | Failovers | Median pause | Longest pause |', '|---|--:|--:|--:|', ...rows].join('\n'));
  console.log(`${totals.failovers} failovers lost ${totals.lost} of ${totals.acknowledged} acknowledged commits.`);
  console.log(`${totals.stalls} databases took no writes until the fault was healed.`);
}

function stopClients(): void {
  printSummary();
  operator.stop();
  for (const database of databases) database.stop();
}

cluster.removeOnSignal(stopClients);
try {
  await cluster.up();
  operator.start(cluster);
  await Promise.all(databases.map((database) => database.start()));
  for (
    let turn = Number(values['first-round']);
    totals.failovers < Number(values.failovers) && totals.lost === 0;
    turn++
  )
    await play(rounds[turn % rounds.length]!, turn);
  process.exitCode = totals.lost + totals.stalls === 0 ? 0 : 1;
} finally {
  stopClients();
  if (values.keep) console.error(`The cluster is kept in ${cluster.directory.path}.`);
  else await cluster.remove();
  cluster.disconnect();
}
