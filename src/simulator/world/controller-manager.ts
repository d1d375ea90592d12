import type { Clock } from '../../base/clock.ts';
import { EventBroadcaster, NO_EVENTS } from '../../client/events.ts';
import { InformerFactory } from '../../client/informer-factory.ts';
import { LeaderElection } from '../../client/leader-election.ts';
import {
  CONTROLLER_REVISIONS,
  CRON_JOBS,
  DEPLOYMENTS,
  JOBS,
  PERSISTENT_VOLUME_CLAIMS,
  POD_DISRUPTION_BUDGETS,
  PODS,
  REPLICA_SETS,
  REPLICATION_CONTROLLERS,
  STATEFUL_SETS,
} from '../../client/resources.ts';
import { makeControllers } from '../../cluster/controllers.ts';
import type { VolumeBackend } from '../../controllers/provisioner/controller.ts';
import type { FeatureGates } from '../../schema/kind.ts';
import { Link } from '../network/link.ts';
import { type Call, NetworkClient } from '../network/network-client.ts';
import type { Caches } from '../observe/caches.ts';
import type { Journal, Seen } from '../observe/journal.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { Outside } from './outside.ts';
import { Program } from './program.ts';
import type { SimulatedServer } from './server.ts';
import type { SignsOfLife } from './signs-of-life.ts';

interface ControllerManagerOptions {
  readonly name: string;
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly server: SimulatedServer;
  readonly journal: Journal;
  readonly volumes: VolumeBackend;
  readonly gates: FeatureGates;
  /** Whether controllers write Event objects. */
  readonly events: boolean;
  /** The registry to which the controller manager's informer caches are added. */
  readonly caches: Caches;
  readonly provisionerAliases: readonly string[];
  readonly disabledControllers: readonly string[];
  readonly leader: SignsOfLife['leader'];
  readonly outside: Outside | null;
}

/**
 * The journal records the informer cache revisions of these resources. Checkers use the revisions to work out what a
 * controller knew when it made a decision.
 */
const OBSERVED = [
  PODS,
  STATEFUL_SETS,
  PERSISTENT_VOLUME_CLAIMS,
  CONTROLLER_REVISIONS,
  POD_DISRUPTION_BUDGETS,
  DEPLOYMENTS,
  REPLICA_SETS,
  JOBS,
  CRON_JOBS,
  REPLICATION_CONTROLLERS,
];
/**
 * For these controllers, the journal records the cache revisions at the start of each reconcile, so that checkers can
 * judge the controller's decisions.
 */
const JUDGED: ReadonlySet<string> = new Set([
  'statefulset',
  'disruption',
  'endpointslice',
  'deployment',
  'replicaset',
  'replication',
  'job',
  'cronjob',
]);

/** Returns a function that reads the current revisions of the observed caches. */
function observer(informers: InformerFactory): () => Seen {
  const [pods, sets, claims, revisions, budgets, deployments, replicaSets, jobs, crons, controllers] = OBSERVED.map(
    (id) => informers.informer(id),
  );
  return () => ({
    pods: pods!.revision,
    statefulsets: sets!.revision,
    persistentvolumeclaims: claims!.revision,
    controllerrevisions: revisions!.revision,
    poddisruptionbudgets: budgets!.revision,
    deployments: deployments!.revision,
    replicasets: replicaSets!.revision,
    jobs: jobs!.revision,
    cronjobs: crons!.revision,
    replicationcontrollers: controllers!.revision,
  });
}

const NOTHING_SEEN: Seen = {};

/**
 * One controller manager instance. It stands by until it becomes leader. If it loses the lease, it exits and is
 * restarted.
 */
export class ControllerManager {
  readonly name: string;
  readonly link = new Link();
  readonly #o: ControllerManagerOptions;
  #program: Program | null = null;
  #starts = 0;
  #leading = false;
  #writesToCrash = 0;
  #skewMs = 0;

  constructor(options: ControllerManagerOptions) {
    this.#o = options;
    this.name = options.name;
  }

  runs(): boolean {
    return this.#program !== null;
  }

  /** The offset of the controller manager's wall clock. Changing the offset makes the running process's clock jump. */
  get skewMs(): number {
    return this.#skewMs;
  }

  set skewMs(skewMs: number) {
    this.#skewMs = skewMs;
    if (this.#program !== null) this.#program.skewMs = skewMs;
  }

  get leads(): boolean {
    return this.#leading;
  }

  start(): void {
    if (this.#program !== null) return;
    const { clock, random, server, journal, caches } = this.#o;
    const name = `${this.name}#${this.#starts++}`;
    const program = new Program(name, clock, random.fork(name));
    program.skewMs = this.#skewMs;
    this.#program = program;
    let seen = (): Seen => NOTHING_SEEN;
    const clientOf = (part: string): NetworkClient =>
      new NetworkClient({
        program,
        part,
        user: 'system:kube-controller-manager',
        link: this.link,
        server,
        onCall: (call) => this.#called(call, program, seen),
        onAnswer: (call, answer) => journal.add({ kind: 'answered', call, answer }),
        onRequestFault: (what, detail) => journal.add({ kind: 'mishap', program: name, what, detail }),
      });
    const client = clientOf('');
    const election = new LeaderElection({
      client,
      clock: program.clock,
      namespace: 'kube-system',
      name: 'kube-controller-manager',
      identity: name,
      ...this.#o.leader,
      onStarted: () => {
        this.#leading = true;
        const informers = new InformerFactory(client, program.clock);
        caches.add(program, informers);
        seen = this.#lead(program, clientOf, informers);
      },
      onStopped: () => this.kill(),
    });
    election.start();
  }

  #lead(program: Program, clientOf: (part: string) => NetworkClient, informers: InformerFactory): () => Seen {
    let seen = (): Seen => NOTHING_SEEN;
    const { server, volumes, gates, journal, events, provisionerAliases, outside } = this.#o;
    const controllers = makeControllers({
      client: clientOf(''),
      clientOf,
      events: events ? new EventBroadcaster(clientOf('events'), program.clock) : NO_EVENTS,
      informers,
      clock: program.clock,
      random: program.random,
      gates,
      catalog: server.catalog,
      volumes: program.guard(volumes),
      ...(outside?.controllers ?? { rootCa: 'simulated' }),
      provisionerAliases,
      hooks: {
        began: (controller, key) => {
          if (!JUDGED.has(controller)) return;
          const { clock, name } = program;
          journal.add({ kind: 'pass', program: name, controller, key, seen: seen(), nowMs: clock.now() });
        },
        error: (controller, key, error) =>
          journal.add({
            kind: 'trouble',
            program: program.name,
            detail: `${controller} ${key}: ${(error as Error).message}`,
          }),
      },
    });
    // Call `observer` only after the controllers have requested their informers, because it reads some of those
    // informers.
    seen = observer(informers);
    for (const controller of controllers)
      if (!this.#o.disabledControllers.includes(controller.name)) void controller.start();
    return seen;
  }

  #called(call: Call, program: Program, seen: () => Seen): void {
    if (call.verb === 'get' || call.verb === 'list') return;
    this.#o.journal.add({ kind: 'call', call, seen: seen(), nowMs: program.clock.now() });
    if (this.#writesToCrash > 0 && --this.#writesToCrash === 0) {
      // The server has received the write, but the process dies before it gets the response.
      program.clock.defer(() => {
        if (this.#program === program) this.kill();
      });
    }
  }

  /** Crashes the process after this many more writes have reached the server. */
  crashAfterWrites(count: number): void {
    this.#writesToCrash = count;
  }

  kill(): void {
    this.#program?.kill();
    this.#program = null;
    this.#leading = false;
    this.#writesToCrash = 0;
  }
}
