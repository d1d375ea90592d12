// The disturbances of the soak. None of them is a reason to fail over.
import { setTimeout as pause } from 'node:timers/promises';
import { PODS, STATEFUL_SETS } from '../../src/client/resources.ts';
import type { Fault } from '../../src/cluster/faults/fault.ts';
import { failoverCondition } from '../../src/operations/base/failover.ts';
import type { FaultyCluster } from '../../tests/rig/failover/cluster.ts';
import { type ArmedDatabase, LEADER, STANDBYS } from '../../tests/rig/failover/database.ts';
import { retry, until } from '../../tests/rig/waiting.ts';

const SLOW_IOPS = 30;
/** Longer than the limit for a disk that hangs, and shorter than Kubernetes takes to give up on a node. */
const FAULT_MS = 35_000;
const ROLLOUT_MS = 10 * 60_000;
const END_SHELLS = `for process in /proc/[0-9]*; do
  if [ "$process/ns/mnt" -ef /proc/self/ns/mnt ] && [ "$(tr -d '\\0' < "$process/cmdline")" = sh ]; then
    kill -KILL "$(basename "$process")"
  fi
done; true`;

export interface Stage {
  readonly cluster: FaultyCluster;
  readonly database: ArmedDatabase;
  /** The standby whose turn it is. */
  readonly standby: string;
}

export interface Round {
  readonly name: string;
  /** The leader keeps running and has a standby, so writes must go on. */
  readonly losesStandby?: boolean;
  /** Returns the reasons of the condition CanFailOver that it has seen, if it has looked. */
  run(stage: Stage): Promise<readonly string[] | undefined>;
}

async function restart({ cluster, database }: Stage, member: string): Promise<undefined> {
  const { uid } = (await database.pod(member)).metadata;
  await retry(`the guard lets ${member} go`, () => cluster.client.delete(database.in(PODS), member));
  await until(`${member} is replaced`, async () => (await database.pod(member)).metadata.uid !== uid);
}

async function rollOut({ cluster, database }: Stage): Promise<undefined> {
  const sets = database.in(STATEFUL_SETS);
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
  await cluster.client.patch(sets, 'postgres', 'merge', { spec: { template: { metadata: { annotations } } } });
  const isRolledOut = async (): Promise<boolean> => {
    const { metadata, status } = await cluster.client.get(sets, 'postgres');
    return status.observedGeneration === metadata.generation && status.currentRevision === status.updateRevision;
  };
  await until('the rollout is complete', isRolledOut, ROLLOUT_MS);
}

async function endure({ cluster, database }: Stage, fault: Fault, after?: () => unknown): Promise<readonly string[]> {
  const heal = await cluster.inject(fault);
  await after?.();
  const reasons = new Set<string>();
  for (const end = Date.now() + FAULT_MS; Date.now() < end; await pause(1000))
    reasons.add(failoverCondition(await database.status(), Date.now())?.reason ?? 'none');
  await heal();
  return [...reasons];
}

const nodeOf = async ({ database }: Stage, member: string) => ({ nodes: [await database.nodeOf(member)] });

const slowDown = async (stage: Stage, member: string) =>
  endure(stage, { kind: 'disk-slow', target: await nodeOf(stage, member), iops: SLOW_IOPS });

/** An open exec stream outlasts a `cut-off`, so this ends the operator's kept shell in the leader's container. */
async function cutOffOperator(stage: Stage): Promise<readonly string[]> {
  const { cluster, database } = stage;
  const request = {
    namespace: database.namespace,
    pod: LEADER,
    container: 'postgres',
    command: ['sh', '-c', END_SHELLS],
  };
  const fault: Fault = { kind: 'cut-off', target: await nodeOf(stage, LEADER) };
  const reasons = await endure(stage, fault, () => cluster.observer.exec(request));
  if (reasons.every((reason) => reason === 'Armed')) throw new Error('the operator still reached the leader');
  return reasons;
}

export const standbyFor = (cycle: number): string => STANDBYS[cycle % STANDBYS.length]!;

export const ROUNDS: readonly Round[] = [
  { name: 'slow disk of a standby', run: (stage) => slowDown(stage, stage.standby) },
  {
    name: 'power cut of a standby',
    losesStandby: true,
    run: async (stage) => endure(stage, { kind: 'power-off', target: await nodeOf(stage, stage.standby) }),
  },
  { name: 'operator cut off from the leader', run: cutOffOperator },
  { name: 'restart of the leader', run: (stage) => restart(stage, LEADER) },
  { name: 'slow disk of the leader', run: (stage) => slowDown(stage, LEADER) },
  { name: 'rollout', run: rollOut },
  {
    name: 'partition of a standby',
    losesStandby: true,
    run: async (stage) => endure(stage, { kind: 'partition', target: await nodeOf(stage, stage.standby) }),
  },
  {
    name: 'crash of the leader',
    async run(stage) {
      const heal = await stage.cluster.inject({ kind: 'kill', target: await nodeOf(stage, LEADER) });
      return void (await heal());
    },
  },
  { name: 'restart of a standby', losesStandby: true, run: (stage) => restart(stage, stage.standby) },
];
