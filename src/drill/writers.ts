import { setMaxListeners } from 'node:events';
import type { Context } from '../operations/base/context.ts';
import type { Pod } from '../operations/base/observed.ts';
import type { Peer } from '../operations/databases/driver.ts';
import { isClientPod } from './client-pods.ts';
import type { Database } from './database.ts';
import type { History, Writer } from './history.ts';
import type { Route } from './route.ts';
import type { Login, Workload } from './workloads/workload.ts';
import { type Attachment, WriteLoop } from './write-loop.ts';

interface WritersOptions {
  readonly database: Database;
  readonly workload: Workload;
  readonly history: History;
  readonly route: Route;
  readonly login: Login;
  /** The members at the start. */
  readonly peers: readonly [Peer, ...Peer[]];
  readonly nodes: readonly string[];
  readonly singleLeader: boolean;
  readonly writesPerSecond: number;
}

const isRunning = ({ status }: Pod, container: string): boolean =>
  status.containerStatuses?.some(({ name, state }) => name === container && state?.running !== undefined) === true;

/**
 * Generates the drill's writes. Half come from client pods, one per node, that connect through the Service. The other
 * half come from clients inside the database pods. With `onlyClientPods`, the client pods send all writes.
 */
export class Writers {
  /** The most recent error from any client pod. */
  lastError = 'no client has started';
  readonly #context: Context;
  readonly #options: WritersOptions;
  readonly #stopped = new AbortController();
  readonly #podCounts = new Map<string, number>();
  /** By the node of a client pod, or by the UID of a member's pod. */
  readonly #loops = new Map<string, Promise<void>>();
  #resume: (() => void) | undefined;
  #active = Promise.resolve();

  constructor(context: Context, options: WritersOptions) {
    this.#context = context;
    this.#options = options;
    setMaxListeners(0, this.#stopped.signal);
    options.database.pods.on({ add: () => this.#joinMembers() });
  }

  /** Starts the writers, or lets them continue after `suspend`. */
  resume(): void {
    const { nodes } = this.#options;
    this.#resume?.();
    this.#resume = undefined;
    for (const [index, name] of nodes.entries())
      this.#start(name, { via: 'service', name }, this.#intervalMs(nodes.length), (connections) =>
        this.#inClientPod(name, index + connections),
      );
    this.#joinMembers();
  }

  /** The time between the writes of one client, if this many share their half of the rate. */
  #intervalMs(clients: number): number {
    const { workload, writesPerSecond } = this.#options;
    return ((workload.onlyClientPods ? 1000 : 2000) / writesPerSecond) * clients;
  }

  /** Each pod gets its own writer, because a failover starts a new leader while the old one of that name still runs. */
  #joinMembers(): void {
    const { database, workload, peers, singleLeader } = this.#options;
    const hasBegun = this.#loops.size > 0;
    if (workload.onlyClientPods || !hasBegun || this.#stopped.signal.aborted) return;
    for (const { name = '', uid = '' } of database.members.map(({ metadata }) => metadata)) {
      if (this.#loops.has(uid)) continue;
      const earlierPods = this.#podCounts.get(name) ?? 0;
      this.#podCounts.set(name, earlierPods + 1);
      const writer: Writer = { via: 'member', name, ...(earlierPods > 0 && { earlierPods }) };
      this.#start(uid, writer, this.#intervalMs(singleLeader ? 1 : peers.length), () => this.#beside(name, uid));
    }
  }

  /** Sends no further write until `resume`. Connections stay open. */
  suspend(): void {
    if (this.#resume !== undefined) return;
    this.#active = new Promise((resolve) => {
      this.#resume = resolve;
    });
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#resume?.();
    await Promise.all(this.#loops.values());
  }

  #start(
    key: string,
    writer: Writer,
    intervalMs: number,
    attach: (connections: number) => Attachment | undefined,
  ): void {
    if (this.#loops.has(key)) return;
    const { workload, history } = this.#options;
    const loop = new WriteLoop(
      { ...this.#context, signal: this.#stopped.signal },
      {
        ...{ writer, workload, history, intervalMs, attach },
        whenActive: () => this.#active,
        isActive: () => this.#resume === undefined,
        onError: (error) => {
          if (writer.via === 'service') this.lastError = error;
        },
      },
    );
    this.#loops.set(key, loop.run());
  }

  #inClientPod(node: string, turn: number): Attachment | undefined {
    const { database, route, login, peers } = this.#options;
    const pod = database.pods
      .list()
      .find((each) => isClientPod(each) && each.spec.nodeName === node && isRunning(each, 'client'));
    if (pod === undefined) return undefined;
    const { hosts, port } = route;
    return {
      container: { namespace: database.namespace, pod: pod.metadata.name ?? '', container: 'client' },
      endpoint: { host: hosts[turn % hosts.length] ?? '', hosts, port, isBeside: false, member: peers[0], login },
    };
  }

  #beside(name: string, uid: string): Attachment | undefined {
    const { database, login, peers } = this.#options;
    const pod = database.pods.get(database.namespace, name);
    const member = peers.find((peer) => peer.name === name) ?? peers[0];
    const host = pod?.status.podIP;
    if (pod?.metadata.uid !== uid || host === undefined || !isRunning(pod, member.container.name)) return undefined;
    return {
      container: { namespace: database.namespace, pod: name, container: member.container.name },
      endpoint: { host, hosts: [host], port: login.port, isBeside: true, member: { ...member, name, pod }, login },
    };
  }
}
