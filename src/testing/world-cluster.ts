import { systemClock } from '../base/clock.ts';
import type { Target } from '../client/client.ts';
import type { KubeObject } from '../schema/object.ts';
import { operationsClient } from '../simulator/backup/client.ts';
import { SimulatedContainers } from '../simulator/backup/containers.ts';
import { MemoryBackupStore } from '../simulator/backup/memory-store.ts';
import { VirtualClock } from '../simulator/time/virtual-clock.ts';
import { World } from '../simulator/world/world.ts';
import { apply, manifestsOf } from './apply.ts';
import { calledFrom } from './called-from.ts';
import { cordon, type DrainOptions, drain } from './drain.ts';
import { Endpoint } from './endpoint.ts';
import { explainSubject } from './explain.ts';
import { cutLink, podHandle } from './faults.ts';
import { Pace, WakingClock } from './pace.ts';
import { Pump } from './pump.ts';
import type { TestCluster, TestClusterOptions } from './test-cluster.ts';
import type { TimeFlow } from './time-flow.ts';
import { Traffic } from './traffic.ts';
import { Truth } from './truth.ts';
import { waitFor } from './wait-for.ts';

const WAIT_MS = 600_000;
const REAL_WAIT_MS = 10_000;
const READY_MS = 60_000;
/** One minute of cluster time per second. */
const SPEED = 60;

/** Whether pods can be created and all nodes are ready to run them. */
function isUsable(world: World, nodes: number): boolean {
  const usable = [...world.history.all('core/nodes').values()].filter(({ spec }) => (spec?.taints ?? []).length === 0);
  return usable.length === nodes && world.history.now('core/serviceaccounts/default/default') !== null;
}

/** A cluster's clock, the driver that advances it, and the endpoint for external clients. */
interface Time {
  readonly clock: VirtualClock;
  readonly endpoint: Endpoint | null;
  /** Creates the driver that advances the clock. Called once the cluster is usable. */
  flow(): Promise<TimeFlow>;
}

/** Virtual time that advances only while a call is awaited. */
function still(): Time {
  const clock = new VirtualClock();
  return { clock, endpoint: null, flow: async () => new Pump(clock) };
}

/**
 * Creates a clock that advances automatically, because external clients cannot advance it. The clock starts one minute
 * in the past, so that the cluster can boot in virtual time. After the boot, the clock catches up with real time.
 */
async function passing(speed: number, listen: boolean): Promise<Time> {
  if (!(speed >= 1 && speed <= Number.MAX_SAFE_INTEGER))
    throw new RangeError(`startCluster: speed ${speed} is below 1`);
  const traffic = new Traffic();
  const endpoint = await Endpoint.make(traffic, listen);
  const clock = new WakingClock(systemClock.now() - READY_MS);
  return {
    clock,
    endpoint,
    async flow() {
      await endpoint.settled();
      await clock.run(systemClock.now());
      return new Pace(clock, traffic, speed);
    },
  };
}

function timeOf({ clock = 'virtual', listen = false, speed = SPEED }: TestClusterOptions): Time | Promise<Time> {
  if (clock === 'real') return passing(1, listen);
  if (clock === 'fast') return passing(speed, listen);
  if (listen) {
    throw new Error(
      "startCluster: listen needs clock: 'fast' or 'real': with 'virtual', time does not advance for clients outside this process",
    );
  }
  return still();
}

/** Starts a test cluster on the simulator's World. The network never fails unless the test cuts it. */
export async function startWorldCluster(options: TestClusterOptions): Promise<TestCluster> {
  const time = await timeOf(options);
  const { clock, endpoint } = time;
  const zones = options.zones ?? [];
  const nodes = Array.from({ length: options.nodes ?? 1 }, (_, index) => ({
    name: `node-${index + 1}`,
    ...(zones.length === 0 ? {} : { zone: zones[index % zones.length]! }),
  }));
  const world = await World.start({
    seed: options.seed ?? 1,
    nodes,
    controllerManagers: 1,
    events: true,
    everyKind: true,
    clock,
    ...(endpoint === null ? {} : { outside: endpoint }),
    ...(options.gates === undefined ? {} : { gates: options.gates }),
  });
  if (endpoint !== null) endpoint.nodes = world.agents;
  const truth = new Truth(world);
  await clock.run(clock.now() + READY_MS, () => isUsable(world, nodes.length));
  const flow = await time.flow();
  const client = flow.client(world.client);
  const defaultWaitMs = options.clock === 'real' ? REAL_WAIT_MS : WAIT_MS;
  const drainLocated = calledFrom((node: string, drainOptions: DrainOptions) =>
    flow.settle(drain(world.client, clock, node, drainOptions)),
  );
  const containers = new SimulatedContainers(world.client, clock);
  const operations = {
    client: operationsClient(world.client, containers),
    clock,
    random: world.random.fork('operations'),
  };
  return {
    client,
    kubeconfig: endpoint?.kubeconfig ?? null,
    now: () => clock.now(),
    // Parse first: parsing takes real time, during which virtual time must not advance.
    apply: calledFrom(async (manifests: Parameters<TestCluster['apply']>[0]) => {
      const read = await manifestsOf(manifests);
      return flow.settle(apply(world.client, clock, read));
    }),
    waitFor: calledFrom(
      (target: Target, name: string, condition: (object: KubeObject) => boolean, timeoutMs: number = defaultWaitMs) =>
        flow.settle(waitFor(world.client, clock, target, name, condition, timeoutMs)),
    ) as TestCluster['waitFor'],
    drain(node, drainOptions = {}) {
      const done = drainLocated(node, drainOptions);
      // Avoids an unhandled rejection for a background drain. The caller sees the error only if it awaits the promise.
      done.catch(() => {});
      return done;
    },
    uncordon: (node) => flow.settle(cordon(world.client, node, false)),
    explain: (subject, namespace = 'default') => flow.settle(explainSubject(world.client, clock, subject, namespace)),
    operate: (run) => flow.settle(run(operations)),
    store: new MemoryBackupStore(),
    doubles: truth.doubles,
    advance: (ms) => flow.settle(new Promise<void>((resolve) => void clock.setTimer(ms, resolve))),
    node: (name) => {
      const machine = world.machines.get(name);
      if (machine === undefined) {
        throw new Error(`node "${name}" not found. Available: ${[...world.machines.keys()].join(', ')}`);
      }
      return {
        name,
        crash: () => machine.crash(),
        shutDown: (graceMs = 30_000) => flow.settle(machine.shutDown(graceMs)),
        boot: () => machine.boot(),
        partition: (direction = 'both') => cutLink(machine.link, direction),
        killAgent: () => world.supervisor.holdDown(`kubelet/${name}`, Number.POSITIVE_INFINITY),
        restartAgent: () => {
          world.supervisor.release(`kubelet/${name}`);
          machine.killAgent();
          machine.startAgent();
        },
        running: () => truth.runningOn(name),
      };
    },
    pod: (name, namespace = 'default') => ({
      ...podHandle(client, namespace, name),
      lastExit: () => truth.lastExit(namespace, name),
      rows: async () => (await flow.settle(containers.member(namespace, name))).rows,
    }),
    controlPlane: {
      restartControllers: () => {
        for (const manager of world.managers) {
          manager.kill();
          manager.start();
        }
      },
      restartServer: () => {
        world.server.kill();
        void world.server.start();
      },
      partition: (direction = 'both') => cutLink(world.managers[0]!.link, direction),
    },
    async stop() {
      flow.stop();
      world.stop();
      await endpoint?.settled();
    },
  };
}
