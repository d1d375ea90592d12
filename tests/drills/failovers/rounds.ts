// The faults of the drill. Each hits the node that has the most leaders, and leaves nothing broken.
import { setTimeout as pause } from 'node:timers/promises';
import { NODES as NODE_OBJECTS } from '../../../src/client/resources.ts';
import { type FaultyCluster, NODES } from '../../rig/failover/cluster.ts';
import { type ArmedDatabase, STANDBYS } from '../../rig/failover/database.ts';
import type { Operator } from './operator.ts';
import { STEPS, type Step, untilStep } from './steps.ts';

const SECOND_FAULT_MS = 10_000;
/** How long an old leader stays alive beside the new one. */
const OVERLAP_MS = 5000;

export interface Stage {
  readonly cluster: FaultyCluster;
  readonly operator: Operator;
  readonly node: string;
  /** The databases whose leader is on that node. */
  readonly hit: readonly ArmedDatabase[];
  /** Counts the rounds. */
  readonly turn: number;
  /** Waits for a limited time until each of them takes writes again. */
  untilWriting(): Promise<void>;
}

export interface Round {
  readonly kind: string;
  readonly step?: Step;
  /** Returns the step of each database at the time of the second event, if the round has one. */
  run(stage: Stage): Promise<readonly string[] | undefined>;
}

const powerOff = ({ cluster }: Stage, node: string) => cluster.inject({ kind: 'power-off', target: { nodes: [node] } });
const partition = ({ cluster }: Stage, node: string) =>
  cluster.inject({ kind: 'partition', target: { nodes: [node] } });

const plain = (kind: string, begin: typeof powerOff): Round => ({
  kind,
  async run(stage) {
    const heal = await begin(stage, stage.node);
    await stage.untilWriting();
    await heal();
    return undefined;
  },
});

/** Keeps a fault on the leaders' node until writes resume, and does something else at a step of the promotion. */
const interrupted = (kind: string, begin: typeof powerOff, step: Step, act: (stage: Stage) => unknown): Round => ({
  kind,
  step,
  async run(stage) {
    const heal = await begin(stage, stage.node);
    const steps = await untilStep(stage.cluster, stage.hit, step);
    await act(stage);
    await stage.untilWriting();
    await heal();
    return steps;
  },
});

const healing = (step: Step): Round => ({
  kind: 'partition heals',
  step,
  async run(stage) {
    const heal = await partition(stage, stage.node);
    const steps = await untilStep(stage.cluster, stage.hit, step);
    await heal();
    return steps;
  },
});

/** The standbys can reach the old leader again, and no agent stops it. Only the fence keeps it from committing. */
const healingForPods = (step: Step): Round => ({
  kind: 'partition heals, except for the kubelet',
  step,
  async run(stage) {
    const { cluster, node, hit } = stage;
    const target = { nodes: [node] };
    const from = { nodes: NODES.filter((each) => each !== node) };
    const healAgent = await cluster.inject({ kind: 'cut-off', target });
    const healPods = await cluster.inject({ kind: 'partition', target, from });
    const steps = await untilStep(cluster, hit, step);
    await healPods();
    await stage.untilWriting();
    await pause(OVERLAP_MS);
    await healAgent();
    return steps;
  },
});

async function cutStandby(stage: Stage, standby: string): Promise<void> {
  const others = NODES.filter((each) => each !== stage.node);
  // The pod of the standby that takes over may be gone.
  const node = (await stage.hit[0]!.nodeOf(standby).catch(() => undefined)) ?? others[0]!;
  const heal = await powerOff(stage, node);
  await pause(SECOND_FAULT_MS);
  await heal();
}

/** A control plane that was killed forgets its faults, so this one is healed through the Node's annotation. */
async function lastingPowerOff(stage: Stage, node: string): Promise<() => Promise<unknown>> {
  await powerOff(stage, node);
  const patch = { metadata: { annotations: { 'perdure.dev/failure': null } } };
  return () => stage.cluster.client.patch(NODE_OBJECTS, node, 'merge', patch);
}

/** The pods go on running. Their Services and DNS go with the process, and a power cut outlasts it. */
async function killControlPlane({ cluster }: Stage): Promise<void> {
  process.kill(cluster.pid, 'SIGKILL');
  await pause(SECOND_FAULT_MS);
  await cluster.up();
}

const applyAll = ({ hit }: Stage, annotations: Record<string, string>) =>
  Promise.all(hit.map((database) => database.apply(annotations)));

const atStep = (step: Step, index: number): readonly Round[] => [
  healingForPods(step),
  healing(step),
  interrupted('a standby loses power too', partition, step, (stage) => cutStandby(stage, STANDBYS[index % 2]!)),
  interrupted('operator killed', partition, step, ({ operator }) => operator.kill()),
  interrupted('API server killed', lastingPowerOff, step, killControlPlane),
  interrupted('sync', index % 2 === 0 ? partition : powerOff, step, (stage) =>
    applyAll(stage, index % 2 === 0 ? {} : { 'checksum/config': String(stage.turn) }),
  ),
];

export const ROUNDS: readonly Round[] = STEPS.flatMap((step, index) => [
  index % 2 === 0 ? plain('power cut', powerOff) : plain('partition', partition),
  ...atStep(step, index),
]);
