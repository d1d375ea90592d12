import { KINDS } from '../../api/index.ts';
import { ApiServer } from '../../apiserver/server.ts';
import type { NodeDirectory } from '../../apiserver/streaming/node-endpoint.ts';
import { CallFailed, type Post } from '../../apiserver/webhooks/transport.ts';
import type { Clock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { LocalClient } from '../../client/local.ts';
import { serverCatalog } from '../../cluster/catalog.ts';
import type { ResourceCatalog } from '../../controllers/framework/catalog.ts';
import type { FeatureGates } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { MemoryStore } from '../../store/memory-store.ts';
import { DiskBackend } from '../disk/disk-backend.ts';
import { KnownValues } from '../disk/known-values.ts';
import type { SimulatedDisk } from '../disk/simulated-disk.ts';
import type { ServerAddress } from '../network/network-client.ts';
import { resourceOf } from '../observe/history.ts';
import type { Journal } from '../observe/journal.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { Outside } from './outside.ts';
import { Program } from './program.ts';

/**
 * The resources that randomized simulator runs use. Generic controllers, such as the garbage collector, watch only
 * these by default, because caching the others would only cost time.
 */
const IN_USE = new Set([
  'pods',
  'services',
  'endpoints',
  'endpointslices',
  'nodes',
  'configmaps',
  'serviceaccounts',
  'persistentvolumes',
  'persistentvolumeclaims',
  'statefulsets',
  'deployments',
  'replicasets',
  'daemonsets',
  'replicationcontrollers',
  'horizontalpodautoscalers',
  'jobs',
  'cronjobs',
  'controllerrevisions',
  'poddisruptionbudgets',
  'volumeattachments',
  'volumesnapshots',
  'volumesnapshotcontents',
  'volumesnapshotclasses',
  'leases',
]);

/** Fails every webhook call, because there is no real network. */
const nowhere: Post = ({ url }) =>
  Promise.reject(new CallFailed(`failed to call webhook: Post "${url}": the cluster is simulated`));

/** The watch history is kept short, so that clients that were disconnected for a long time get 410 Gone. */
const HISTORY = { maxEvents: 3_000, maxBytes: 64 * 1024 * 1024 };

interface SimulatedServerOptions {
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly journal: Journal;
  readonly gates: FeatureGates;
  readonly disk: SimulatedDisk;
  readonly managedFields: boolean;
  /** Whether generic controllers, such as the garbage collector, watch all resources instead of only those in IN_USE. */
  readonly everyKind: boolean;
  /** Null if the cluster is isolated from the real world. */
  readonly outside: Outside | null;
  readonly nodes: NodeDirectory;
  /** Starts additional components in the server's process once it is serving. */
  readonly beside: ((server: ApiServer, program: Program) => void) | null;
}

/** The API server of a simulated cluster. It can lose power and recover from its simulated disk. */
export class SimulatedServer implements ServerAddress {
  readonly #o: SimulatedServerOptions;
  #program: Program | null = null;
  #server: ApiServer | null = null;
  #store: MemoryStore | null = null;
  #starts = 0;
  #journaled = 0;
  /** The resources for which this server has ever stored an object. */
  readonly #resources = new Set<string>();
  readonly #down = new Set<() => void>();
  #clients = new Map<string, Client>();

  constructor(options: SimulatedServerOptions) {
    this.#o = options;
  }

  get up(): boolean {
    return this.#server !== null;
  }

  /** Whether the process exists. It may still be starting. */
  get running(): boolean {
    return this.#program !== null;
  }

  get oldest(): number {
    return this.#store?.oldest ?? 0;
  }

  get revision(): number {
    return this.#store?.revision ?? 0;
  }

  /** The resources that generic controllers watch (see IN_USE). The catalog survives server restarts. */
  readonly catalog: ResourceCatalog = {
    list: () => {
      const all = this.#catalog?.list() ?? [];
      return this.#o.everyKind ? all : all.filter(({ resource }) => IN_USE.has(resource));
    },
    onChange: (listener) => {
      this.#kindsChanged.add(listener);
      return () => this.#kindsChanged.delete(listener);
    },
  };
  readonly #known = new KnownValues();
  readonly #kindsChanged = new Set<() => void>();
  #catalog: ResourceCatalog | null = null;

  client(user: string): Client | null {
    if (this.#server === null) return null;
    let client = this.#clients.get(user);
    if (client === undefined) {
      const groups = ['system:masters', 'system:authenticated'];
      client = new LocalClient(this.#server.resources, { name: user, groups }, user.replace(/^system:/, ''));
      this.#clients.set(user, client);
    }
    return client;
  }

  onDown(callback: () => void): () => void {
    this.#down.add(callback);
    return () => this.#down.delete(callback);
  }

  /** Starts the server from the disk's content. Resolves once it serves requests. */
  async start(): Promise<void> {
    if (this.#program !== null) return;
    const { clock, random, journal, gates, disk, managedFields, outside, nodes } = this.#o;
    const name = `apiserver#${this.#starts++}`;
    const program = new Program(name, clock, random.fork(name));
    this.#program = program;
    let store: MemoryStore;
    try {
      store = await MemoryStore.open({
        backend: new DiskBackend(disk, { known: this.#known, historyEvents: HISTORY.maxEvents }),
        schedule: program.clock.defer,
        history: HISTORY,
        // After a disk failure the store rejects writes, so the process exits and is restarted from the disk.
        onFailure: () => program.clock.defer(() => this.#failed(program)),
      });
    } catch {
      this.#failed(program);
      return;
    }
    const entries = [...this.#resources].flatMap((resource) => store.list(`${resource}/`).entries);
    const kept = new Map(entries.map((entry) => [entry.key, entry.revision]));
    journal.add({ kind: 'opened', revision: store.revision, kept });
    const server = new ApiServer({
      store,
      kinds: KINDS,
      clock: program.clock,
      random: program.random,
      gates,
      managedFields,
      webhookPost: nowhere,
      nodes,
      ...outside?.serverOptions(program.clock),
    });
    // Record every write in the journal. The previous server process may have died after a write reached the disk but
    // before watchers saw it. Resuming from the last recorded revision picks up such writes.
    store.watch<KubeObject>('', this.#journaled, (events) => {
      if (!program.alive) return;
      for (const event of events) {
        this.#journaled = event.revision;
        this.#known.seen(event.entry);
        this.#resources.add(resourceOf(event.key));
        journal.add({ kind: 'write', event });
      }
    });
    try {
      await server.start();
    } catch {
      // The disk failed while the server was writing its bootstrap objects. Exit, and get restarted.
      this.#failed(program);
      return;
    }
    if (!program.alive) return;
    this.#catalog = serverCatalog(
      () => server.core.kinds.all().map((kind) => kind.definition),
      (listener) => server.core.kinds.onChange(listener),
    );
    this.#catalog.onChange(() => {
      for (const listener of [...this.#kindsChanged]) listener();
    });
    this.#store = store;
    this.#server = server;
    this.#clients = new Map();
    outside?.up(server);
    this.#o.beside?.(server, program);
  }

  #failed(program: Program): void {
    if (this.#program === program) this.kill();
  }

  /** Kills the process: requests in flight get no response, and watches break. Unsynced writes stay in the page cache. */
  kill(): void {
    if (this.#program === null) return;
    this.#end();
    this.#o.disk.kill();
  }

  /** Cuts the power. Unsynced writes may be lost or corrupted. */
  losePower(): void {
    this.#end();
    this.#o.disk.crash();
  }

  #end(): void {
    this.#program?.kill();
    this.#program = null;
    if (this.#server !== null) this.#o.outside?.down();
    this.#server = null;
    this.#store = null;
    for (const callback of [...this.#down]) callback();
    this.#down.clear();
  }
}
