import { resizeStatusOf } from '../api/shared/claim-resize.ts';
import { OBSERVER } from '../api/shared/node-failure.ts';
import { isReady } from '../api/shared/pod-state.ts';
import type { NodeDirectory } from '../apiserver/streaming/node-endpoint.ts';
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { Client } from '../client/client.ts';
import type { EventRecorders } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import { CONFIG_MAPS, NODES, PERSISTENT_VOLUME_CLAIMS, PODS } from '../client/resources.ts';
import type { KubeObject, ResourceId } from '../schema/object.ts';
import { parseLabelSelector } from '../schema/selectors.ts';
import { createNodeAgent, type NodeAgent } from './agent.ts';
import type { NodeAgentOptions } from './agent-options.ts';
import { AssumedObjects } from './assumed-objects.ts';
import { Heartbeats } from './heartbeats.ts';
import { Link } from './link.ts';
import { informerLookup, type Lookup, SECRETS } from './lookup.ts';
import type { NodeProfile } from './node-object.ts';
import { PodRouter } from './pod-router.ts';
import { AddressPool, createSimulatedRuntime, type Names } from './runtimes/simulated.ts';
import { checkedVolumes } from './volumes/checked-volumes.ts';
import type { GrowFileSystem } from './volumes/file-system-growth.ts';

/** The annotation that kwok uses for fake Nodes. A Node with this annotation also gets a simulated agent. */
const FAKE_NODE = 'kwok.x-k8s.io/node';

interface AgentManagerOptions {
  readonly client: Client;
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly random: Random;
  /** If null, agents record no events. */
  readonly events: EventRecorders | null;
  /** Client-created Nodes that match this label selector get a simulated agent. '' or undefined matches none. */
  readonly simulateNodes?: string;
  /** Whether to simulate client-created Nodes at all. Defaults to true. */
  readonly adopts?: boolean;
  /** The node Lease duration (kubelet's nodeLeaseDurationSeconds). Defaults to 40 s. */
  readonly leaseMs?: number;
  /** The interval between Lease renewals. Defaults to a quarter of the Lease duration. */
  readonly heartbeatMs?: number;
  /** Resolves DNS names for simulated containers whose scripts wait for another service. */
  readonly names?: Names;
  /** The IP range of simulated pods. */
  readonly podCidr?: string;
  /** Grows the file systems of mounted volumes. Omit it if there is nothing to grow. */
  readonly growFileSystem?: GrowFileSystem;
}

/** The per-node options. The manager shares all other options among its agents. */
type OwnNode = Pick<
  NodeAgentOptions,
  | 'runtime'
  | 'profile'
  | 'volumes'
  | 'files'
  | 'dialers'
  | 'directory'
  | 'dns'
  | 'maxRestartBackoffMs'
  | 'measure'
  | 'evictionHard'
  | 'observe'
> & { readonly lookup?: Lookup };

export interface AgentManager {
  start(): Promise<void>;
  /** Starts the agent of a node that Perdure itself creates. Resolves once the node is registered. */
  add(node: OwnNode): Promise<NodeAgent>;
  /** Like `add`, but the node uses the simulated runtime. */
  addSimulated(
    profile: Omit<NodeProfile, 'addresses'> & { readonly addresses?: readonly string[] },
  ): Promise<NodeAgent>;
  /** Stops a node's agent. The Node object is kept. */
  remove(name: string): Promise<void>;
  /** Simulates a power loss: kills everything on the node and stops its heartbeats. Call `add` to power it on again. */
  powerOff(name: string): Promise<void>;
  /** Disconnects a node from the API server, or reconnects it. Its pods keep running. */
  cutOff(name: string, cut: boolean): void;
  readonly agents: ReadonlyMap<string, NodeAgent>;
  /**
   * Whether a pod is ready according to its agent, which sees a change slightly before the API does. Returns true if
   * the pod's node has no agent in this process.
   */
  runs(pod: KubeObject): boolean;
  /** Finds a node's agent, so that the API server can serve streaming subresources such as logs and exec. */
  readonly directory: NodeDirectory;
  /** Pauses the pods on all nodes that have the volume mounted. Returns a function that resumes them. */
  pauseUsers(volume: string): () => void;
  /** Stops the pods on all real nodes (`NodeAgent.haltPods`). Call it before `stop`. */
  haltPods(longestMs: number): Promise<void>;
  stop(): Promise<void>;
}

/** The kinds of object that pods refer to. */
const SOURCES: readonly [ResourceId, 'ConfigMap' | 'Secret' | 'PersistentVolumeClaim'][] = [
  [CONFIG_MAPS, 'ConfigMap'],
  [SECRETS, 'Secret'],
  [PERSISTENT_VOLUME_CLAIMS, 'PersistentVolumeClaim'],
];

/** Manages all node agents in this process. An agent only touches its own Node and that node's pods. */
export function createAgentManager(options: AgentManagerOptions): AgentManager {
  return new Manager(options);
}

class Manager implements AgentManager {
  readonly agents = new Map<string, NodeAgent>();
  readonly #links = new Map<string, Link>();
  readonly #options: AgentManagerOptions;
  readonly #heartbeats: Heartbeats;
  readonly #addresses: AddressPool;
  readonly #hostAddresses = new AddressPool('10.0.0.0/16');
  readonly #lookup;
  #assumed: AssumedObjects | null = null;
  readonly #pods: PodRouter;
  readonly #starting = new Set<string>();
  #unsubscribers: (() => void)[] = [];

  constructor(options: AgentManagerOptions) {
    this.#options = options;
    this.#heartbeats = new Heartbeats(options.clock, options.leaseMs, options.heartbeatMs);
    this.#addresses = new AddressPool(options.podCidr);
    this.#lookup = informerLookup(options.informers);
    this.#pods = new PodRouter(options.informers);
    options.informers.informer(NODES);
  }

  get directory(): NodeDirectory {
    return (name, user) => (user === OBSERVER ? this.agents.get(name) : this.#reachable(name)) ?? null;
  }

  async start(): Promise<void> {
    const { informers } = this.#options;
    await informers.start();
    for (const [resource, kind] of SOURCES) {
      const changed = (object: KubeObject): void => {
        const { namespace = '', name = '' } = object.metadata;
        // Send claim events only to agents that are waiting for a claim, because there may be thousands of nodes and
        // thousands of claims.
        for (const agent of this.agents.values())
          if ((kind !== 'PersistentVolumeClaim' || agent.awaitsClaims) && this.#reachable(agent.name) !== undefined)
            agent.sourceChanged(kind, namespace, name);
      };
      this.#unsubscribers.push(informers.informer(resource).on({ add: changed, update: changed }));
    }
    const grew = (claim: KubeObject): void => {
      if (resizeStatusOf(claim) !== 'NodeResizePending') return;
      for (const agent of this.#allReachable()) agent.claimGrew(claim);
    };
    this.#unsubscribers.push(informers.informer(PERSISTENT_VOLUME_CLAIMS).on({ add: grew, update: grew }));
    const seen = (node: KubeObject): void => {
      this.#reachable(node.metadata.name ?? '')?.nodeChanged(node);
      if (this.#isOurs(node)) void this.#adopt(node);
    };
    this.#unsubscribers.push(
      informers.informer(NODES).on({
        add: seen,
        update: seen,
        delete: (node) => {
          const agent = this.agents.get(node.metadata.name ?? '');
          if (agent !== undefined && this.#isOurs(node)) void this.remove(agent.name);
        },
      }),
    );
  }

  async add(node: OwnNode): Promise<NodeAgent> {
    const agent = this.#agent({ ...node, adopted: false });
    this.agents.set(agent.name, agent);
    await agent.start();
    return agent;
  }

  addSimulated(
    profile: Omit<NodeProfile, 'addresses'> & { readonly addresses?: readonly string[] },
  ): Promise<NodeAgent> {
    return this.add(this.#simulated({ ...profile, addresses: profile.addresses ?? [this.#hostAddresses.take()] }));
  }

  async remove(name: string): Promise<void> {
    const agent = this.#taken(name);
    await agent?.stop();
  }

  async powerOff(name: string): Promise<void> {
    this.#links.get(name)?.cut();
    const agent = this.#taken(name);
    await agent?.powerOff();
  }

  cutOff(name: string, cut: boolean): void {
    const link = this.#links.get(name);
    const agent = this.agents.get(name);
    if (link === undefined || agent === undefined || link.isCut === cut) return;
    if (cut) link.cut();
    else {
      link.mend();
      this.#catchUp(agent);
    }
  }

  /** Replays to an agent the changes it may have missed while disconnected. */
  #catchUp(agent: NodeAgent): void {
    const { informers } = this.#options;
    const node = informers.informer(NODES).get(undefined, agent.name);
    if (node !== undefined) agent.nodeChanged(node);
    for (const [resource, kind] of SOURCES)
      for (const { metadata } of informers.informer(resource).list())
        agent.sourceChanged(kind, metadata.namespace ?? '', metadata.name ?? '');
    for (const claim of informers.informer(PERSISTENT_VOLUME_CLAIMS).list())
      if (resizeStatusOf(claim) === 'NodeResizePending') agent.claimGrew(claim);
  }

  runs(pod: KubeObject): boolean {
    const agent = this.agents.get(pod.spec.nodeName);
    if (agent === undefined) return true;
    return isReady({ status: agent.workers.get(pod.metadata.uid ?? '')?.status() });
  }

  #taken(name: string): NodeAgent | undefined {
    const agent = this.agents.get(name);
    this.agents.delete(name);
    this.#links.delete(name);
    return agent;
  }

  #reachable(name: string): NodeAgent | undefined {
    return this.#links.get(name)?.isCut === true ? undefined : this.agents.get(name);
  }

  #allReachable(): NodeAgent[] {
    return [...this.agents.values()].filter(({ name }) => this.#reachable(name) !== undefined);
  }

  pauseUsers(volume: string): () => void {
    const resume = [...this.agents.values()].map((agent) => agent.pauseUsers(volume));
    return () => {
      for (const each of resume) each();
    };
  }

  async haltPods(longestMs: number): Promise<void> {
    await Promise.all([...this.agents.values()].map((agent) => agent.haltPods(longestMs)));
  }

  async stop(): Promise<void> {
    for (const stop of this.#unsubscribers) stop();
    this.#unsubscribers = [];
    this.#pods.stop();
    await Promise.all([...this.agents.keys()].map((name) => this.remove(name)));
  }

  #isOurs(node: KubeObject): boolean {
    if (this.#options.adopts === false) return false;
    if (node.metadata.annotations?.[FAKE_NODE] === 'fake') return true;
    const selector = this.#options.simulateNodes;
    return selector !== undefined && selector !== '' && parseLabelSelector(selector).matches(node.metadata.labels);
  }

  async #adopt(node: KubeObject): Promise<void> {
    const name = node.metadata.name ?? '';
    if (this.agents.has(name) || this.#starting.has(name) || node.metadata.deletionTimestamp !== undefined) return;
    this.#starting.add(name);
    // biome-ignore lint/suspicious/noExplicitAny: addresses as stored
    const given = (node.status?.addresses ?? []).find((address: any) => address.type === 'InternalIP')?.address;
    const agent = this.#agent({
      ...this.#simulated({ name, addresses: [given ?? this.#hostAddresses.take()] }),
      adopted: true,
    });
    this.agents.set(name, agent);
    try {
      await agent.start();
    } catch {
      // The Node was deleted in the meantime. If it is recreated, it is adopted again.
      await this.remove(name);
    } finally {
      this.#starting.delete(name);
    }
  }

  #createAssumed(): AssumedObjects {
    const { client, informers } = this.#options;
    const assumed = new AssumedObjects(client, (kind, namespace) => {
      for (const agent of this.agents.values()) agent.sourceChanged(kind, namespace, '');
    });
    assumed.recall(informers.informer(PODS).list(), this.#lookup);
    return assumed;
  }

  #simulated(profile: NodeProfile): OwnNode {
    const { clock, names } = this.#options;
    this.#assumed ??= this.#createAssumed();
    const assumed = this.#assumed;
    const runtime = createSimulatedRuntime({
      clock,
      addresses: this.#addresses,
      ...(names === undefined ? {} : { names }),
      onRun: (namespace, pod) => void assumed.ran(namespace, pod),
    });
    const lookup: Lookup = { ...this.#lookup, isAssumed: (...what) => assumed.has(...what) };
    return { runtime, profile, volumes: checkedVolumes(lookup), lookup };
  }

  #agent(node: OwnNode & { readonly adopted: boolean }): NodeAgent {
    const { client, clock, random, events, growFileSystem } = this.#options;
    const link = new Link(node.profile.name, client, this.#pods);
    this.#links.set(node.profile.name, link);
    // Record no events for an adopted node, which is a simulated Node that a client created. Its pods have no real
    // containers to report on.
    const recorder = node.adopted ? null : events?.recorder({ component: 'kubelet', host: node.profile.name });
    return createNodeAgent({
      client: link.client,
      clock,
      random,
      pods: link.pods,
      heartbeats: this.#heartbeats,
      lookup: this.#lookup,
      recorder: recorder === null || recorder === undefined ? null : link.recorder(recorder),
      ...(growFileSystem === undefined ? {} : { growFileSystem }),
      ...node,
    });
  }
}
