import { setTimeout as sleep } from 'node:timers/promises';
import { PODS, STATEFUL_SETS } from '../../../src/client/resources.ts';
import { DATA_POLICIES, type DataPolicy } from '../../../src/operations/base/data-policy.ts';
import { failoverCondition } from '../../../src/operations/base/failover.ts';
import { retry } from '../../../tests/rig/waiting.ts';
import { percentile, waitFor } from '../../load.ts';
import type { Figure, Scenario } from '../../scenario.ts';
import { peakMiB, usage } from '../../server.ts';
import { arm } from './armed.ts';
import { type OperatedCluster, PATIENCE_MS, placeOf, withOperator } from './cluster.ts';

const OTHERS = Number(process.env.PERDURE_BENCH_SETS ?? 10_000);
/** The interval at which the members of an idle policy are queried, so the window has one query of each. */
const IDLE_SECONDS = 60;
const SETTLE_SECONDS = 30;
const REVIEWS_PER_SECOND = 10;
const HANGING = [0, 1, 30];
const CHANGES = 10;
const ARMING_MS = 60_000;

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

const policyOf = ({ client }: OperatedCluster, index: number): Promise<DataPolicy> =>
  client.get({ ...DATA_POLICIES, ...placeOf(index) }, `db-${index}`);

async function start(cluster: OperatedCluster, policies: number): Promise<Figure[]> {
  const ms = await timed(async () => {
    for (let index = 0; index < policies; index++) {
      const isSettled = ({ status }: DataPolicy) => status?.phase === 'Settled' && status.health?.state === 'healthy';
      await waitFor(() => policyOf(cluster, index).then(isSettled), PATIENCE_MS, 200);
    }
  });
  return [
    { name: 'start, until all are healthy', value: ms / 1000, unit: 's' },
    { name: 'start, CPU', value: usage(cluster.operatorPid).cpuSeconds, unit: 's' },
  ];
}

async function untilArmed(cluster: OperatedCluster, index: number): Promise<void> {
  const check = async (): Promise<void> => {
    const condition = failoverCondition((await policyOf(cluster, index)).status ?? {}, Date.now());
    if (condition?.status !== 'True') throw new Error(condition?.message);
  };
  await retry(`db-${index} can fail over`, check, ARMING_MS);
}

/** Arms one database after another. It fails unless the operator finds that all can fail over, also afterwards. */
async function idleArmed(cluster: OperatedCluster, policies: number): Promise<Figure[]> {
  for (let index = 0; index < policies; index++) {
    await arm(cluster.client, placeOf(index).namespace, `db-${index}`);
    await untilArmed(cluster, index);
  }
  const figures = await idle(cluster);
  for (let index = 0; index < policies; index++) await untilArmed(cluster, index);
  return figures;
}

async function idle({ gateway, operatorPid, serverPid }: OperatedCluster): Promise<Figure[]> {
  // Adopting a StatefulSet queues its policy once more, and that backlog outlasts the start.
  await sleep(SETTLE_SECONDS * 1000);
  const totals = (): Figure[] => [
    { name: 'idle, CPU', value: usage(operatorPid).cpuSeconds * 100, unit: '%' },
    { name: 'idle, CPU of the cluster', value: usage(serverPid).cpuSeconds * 100, unit: '%' },
    ...Object.entries(gateway.requests).map(([verb, value]): Figure => ({ name: `idle, ${verb}`, value, unit: '/s' })),
    { name: 'idle, responses', value: gateway.responseBytes / 1000, unit: 'kB/s' },
  ];
  const before = totals();
  await sleep(IDLE_SECONDS * 1000);
  return totals().map((total, i) => ({ ...total, value: (total.value - before[i]!.value) / IDLE_SECONDS }));
}

/** Times dry runs at the API server, over a whole cycle of the operator's routine work. A denial fails the scenario. */
async function reviews({ client }: OperatedCluster, policies: number): Promise<Figure[]> {
  const dryRun = { dryRun: true };
  const evict = (index: number) => {
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: `db-${index}-2` } };
    return client.createSub({ ...PODS, ...placeOf(index) }, eviction.metadata.name, 'eviction', eviction, dryRun);
  };
  const scale = (index: number) =>
    client.patch(
      { ...STATEFUL_SETS, ...placeOf(index) },
      `other-${index}`,
      'merge',
      { spec: { replicas: 1 } },
      '',
      dryRun,
    );
  const kinds = [
    { name: 'eviction of a member', send: (count: number) => evict(count % policies), times: [] as number[] },
    { name: 'update of another set', send: (count: number) => scale(count % OTHERS), times: [] as number[] },
  ];
  for (const endMs = performance.now() + IDLE_SECONDS * 1000; performance.now() < endMs; )
    for (const { send, times } of kinds) {
      const [ms] = await Promise.all([timed(() => send(times.length)), sleep(1000 / REVIEWS_PER_SECOND)]);
      times.push(ms);
    }
  return kinds.flatMap(({ name, times }) =>
    [50, 99].map((rank): Figure => ({ name: `${name}, p${rank}`, value: percentile(times, rank), unit: 'ms' })),
  );
}

async function reviewBuckets({ metricsPort }: OperatedCluster): Promise<{ ms: number; count: number }[]> {
  const text = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  const buckets = [...text.matchAll(/^perdure_operator_review_seconds_bucket\{le="(.+)"\} (\d+)$/gm)];
  return buckets.map(([, bound, count]) => ({ ms: Number(bound) * 1000, count: Number(count) }));
}

/** Adds the operator's own measurement to `reviews`. A percentile is given as the upper bound of its bucket. */
async function webhook(cluster: OperatedCluster, policies: number): Promise<Figure[]> {
  const before = await reviewBuckets(cluster);
  const atClient = await reviews(cluster, policies);
  const added = (await reviewBuckets(cluster)).map(({ ms, count }, i) => ({ ms, count: count - before[i]!.count }));
  const own = [50, 99].map((rank): Figure => {
    const { ms } = added.find(({ count }) => count >= (added.at(-1)!.count * rank) / 100)!;
    return { name: `own time of the webhook, p${rank}, at most`, value: ms, unit: 'ms' };
  });
  return [...atClient, ...own];
}

/** A new spec makes the operator query the members. This times that for healthy sets, just after it began for sets with a hanging member. */
async function hanging(cluster: OperatedCluster): Promise<Figure[]> {
  let next = 0;
  const change = (index: number) =>
    cluster.client.patch({ ...DATA_POLICIES, ...placeOf(index) }, `db-${index}`, 'merge', {
      spec: { observeSeconds: 1 },
    });
  const isObserved = ({ metadata, status }: DataPolicy): boolean => status?.observedGeneration === metadata.generation;
  const observed = (index: number) => waitFor(() => policyOf(cluster, index).then(isObserved), PATIENCE_MS, 5);
  const figures: Figure[] = [];
  for (const count of HANGING) {
    const stuck = Array.from({ length: count }, () => next++);
    for (const index of stuck) cluster.gateway.hanging.add(`db-${index}-1`);
    await Promise.all(stuck.map(change));
    const times: number[] = [];
    for (const index of Array.from({ length: CHANGES }, () => next++))
      times.push(await timed(() => change(index).then(() => observed(index))));
    figures.push({ name: `slowest change, ${count} hanging`, value: Math.max(...times), unit: 'ms' });
  }
  return figures;
}

type Phase = (cluster: OperatedCluster, policies: number) => Promise<Figure[]>;

const scenario = (name: string, policies: number, what: string, phases: readonly Phase[]): Scenario => ({
  name,
  what: `perdure operator with ${policies} DataPolicies beside ${OTHERS} other StatefulSets: ${what}`,
  args: ['--runtime', 'simulated', '--nodes', '0'],
  async run({ pid }) {
    if (pid === 0) return [];
    return withOperator(policies, OTHERS, async (cluster) => {
      const figures: Figure[] = [];
      for (const phase of phases) figures.push(...(await phase(cluster, policies)));
      figures.push({ name: 'peak memory', value: peakMiB(cluster.operatorPid), unit: 'MiB' });
      return figures.map((figure) => ({ ...figure, name: `${name}: ${figure.name}` }));
    });
  },
});

export const operatorScenarios: readonly Scenario[] = [
  scenario('operator', Number(process.env.PERDURE_BENCH_POLICIES ?? 1000), 'idle cost, webhook and hanging members', [
    start,
    idle,
    webhook,
    hanging,
  ]),
  scenario('operator-100', 100, 'idle cost', [start, idle]),
  scenario('operator-100-armed', 100, 'idle cost with failover', [start, idleArmed]),
];
