import { MANAGED_ATTACH } from '../api/shared/attachment.ts';
import { isFinished } from '../api/shared/pod-state.ts';
import { isFencedPod } from '../api/shared/self-fencing.ts';
import type { NodeEndpoint } from '../apiserver/streaming/node-endpoint.ts';
import { revisionOf } from '../client/meta.ts';
import type { KubeObject } from '../schema/object.ts';
import { NodeAdmission, type Refusal } from './admission.ts';
import type { NodeAgentOptions } from './agent-options.ts';
import { createEndpoint } from './endpoint.ts';
import { reportEvent } from './events.ts';
import { createPages } from './metrics/pages.ts';
import { podUsage } from './metrics/usage.ts';
import { NameTurns } from './name-turns.ts';
import { NodeOrders } from './node-orders.ts';
import { NodeRegistration } from './node-registration.ts';
import { endPods, NODE_SHUTDOWN, type ShutdownGrace } from './node-shutdown.ts';
import type { ContainerRecord } from './pod/container-record.ts';
import type { PodHost } from './pod/host.ts';
import type { PodState } from './pod/pod-state.ts';
import type { PodVerdict } from './pod/verdict.ts';
import { PodWorker } from './pod/worker.ts';
import { createPodHost } from './pod-host.ts';
import { NodePressure } from './pressure/node-pressure.ts';
import { simulatedLeft } from './pressure/simulated.ts';
import { DEFAULT_EVICTION, parseThresholds } from './pressure/thresholds.ts';
import type { ContainerState, Runtime, Sandbox } from './runtimes/runtime.ts';
import { SelfFencing } from './self-fencing.ts';
import { StatusWriter } from './status-writer.ts';
import { removeStrayDirectories, removeStrays } from './strays.ts';
import { ClaimVolumes } from './volumes/claim-volumes.ts';
import { FileSystemGrowth } from './volumes/file-system-growth.ts';
import { NodeAttachments } from './volumes/node-attachments.ts';

/** The kubelet of one node: registers the node, runs its pods, and serves their logs and streams. */
export interface NodeAgent extends NodeEndpoint {
  readonly name: string;
  /** Adopts running containers, registers the node and starts accepting pods. Throws if registration fails. */
  start(): Promise<void>;
  /** Stops all containers and reports their status. Grace periods are capped at `longestMs`. The pods stay in the API. */
  haltPods(longestMs: number): Promise<void>;
  /** Graceful node shutdown: rejects new pods, reports NotReady and terminates all pods, which become Failed. */
  shutDown(grace: ShutdownGrace): Promise<void>;
  /** Stops the agent's watches and status reports. The containers keep running. */
  stop(): Promise<void>;
  /**
   * Simulates a power loss by killing all containers without reporting their exits. Starting the node again requires a
   * new agent.
   */
  powerOff(): Promise<void>;
  /** Whether anything on this node is waiting for a claim. If not, claim events can be skipped. */
  readonly awaitsClaims: boolean;
  /** Call when a ConfigMap, Secret or claim is added or changed. */
  sourceChanged(kind: 'ConfigMap' | 'Secret' | 'PersistentVolumeClaim', namespace: string, name: string): void;
  nodeChanged(node: KubeObject): void;
  /** Call when a claim is waiting for the node that mounts it to grow its file system. */
  claimGrew(claim: KubeObject): void;
  /** Pauses the pods on this node that have the volume mounted. Returns a function that resumes them. */
  pauseUsers(volume: string): () => void;
  /** The sandboxes and containers on this node, whatever the API reports. */
  inventory(): ReturnType<Runtime['list']>;
  /** The worker of each pod on this node, by pod UID. */
  readonly workers: ReadonlyMap<string, PodWorker>;
}

export function createNodeAgent(options: NodeAgentOptions): NodeAgent {
  return new Agent(options);
}

/** The failure status that stateful pods (`isFencedPod`) get when their node is fenced. They are not restarted. */
const GIVEN_UP: PodVerdict = {
  reason: 'NodeGivenUp',
  message: 'The node did not renew its Lease in time, and its StatefulSet pods were fenced.',
};

class Agent implements NodeAgent {
  readonly name: string;
  readonly workers = new Map<string, PodWorker>();
  readonly logs: NodeEndpoint['logs'];
  readonly exec: NodeEndpoint['exec'];
  readonly attach: NodeEndpoint['attach'];
  readonly connect: NodeEndpoint['connect'];
  readonly page: NodeEndpoint['page'];
  readonly usage: NonNullable<NodeEndpoint['usage']>;
  readonly #options: NodeAgentOptions;
  readonly #registration: NodeRegistration;
  readonly #writer: StatusWriter;
  readonly #admission = new NodeAdmission();
  readonly #stuck = new Set<PodState>();
  readonly #turns: NameTurns;
  readonly #orders: NodeOrders;
  readonly #volumes: ClaimVolumes;
  readonly #attachments: NodeAttachments;
  readonly #fencing: SelfFencing;
  readonly #host: PodHost;
  readonly #pressure: NodePressure;
  #found: { sandboxes: Map<string, Sandbox>; containers: Map<string, ContainerState[]> } | null = null;
  /**
   * The containers that exited while the agent was starting, by container ID. Their pods had no worker yet, so each
   * exit is kept here until the worker is created. Null once the workers have adopted all existing containers.
   */
  #exits: Map<string, ContainerState> | null = new Map();
  /** True once the agent has removed all stray containers, which are those whose pod is no longer in the API. */
  #straysRemoved = false;
  #unlisten: () => void = () => {};
  #halting = false;
  #shuttingDown = false;
  #onChange: () => void = () => {};
  #still: () => void = () => {};

  constructor(options: NodeAgentOptions) {
    this.#options = options;
    this.#turns = new NameTurns(options.clock, (worker) => this.#release(worker));
    this.name = options.profile.name;
    const { client, clock, runtime, profile } = options;
    this.#attachments = new NodeAttachments(() => void this.#registration.report().catch(() => undefined));
    this.#registration = new NodeRegistration({
      client,
      clock,
      runtime,
      profile,
      adopted: options.adopted === true,
      attachments: this.#attachments,
      pressure: () => this.#pressure.active,
    });
    this.#orders = new NodeOrders({
      event: (node, type, reason, message) => this.#event(node, type, reason, message),
      shutDown: (grace) => void this.shutDown(grace),
      startAgain: () => {
        this.#shuttingDown = false;
        void this.#registration.shuttingDown(false).catch(() => undefined);
      },
    });
    this.#pressure = this.#nodePressure();
    this.#volumes = this.#claimVolumes();
    this.#writer = new StatusWriter({
      client,
      clock,
      lastWord: runtime.simulated !== true,
      standIn: options.adopted === true,
    });
    this.#host = this.#podHost();
    const fenced = (): PodWorker[] => [...this.workers.values()].filter(({ pod }) => isFencedPod(pod));
    this.#fencing = new SelfFencing({
      clock,
      runtime,
      leaseMs: options.heartbeats.leaseMs,
      stop: async (graceMs) => {
        await Promise.all(fenced().map((worker) => (worker.started ? worker.halt(graceMs) : null)));
      },
      resume: () => this.#resume(),
      giveUp: () => {
        for (const worker of fenced()) worker.evict(GIVEN_UP, 0);
      },
    });
    this.usage = () => podUsage({ workers: [...this.workers.values()], runtime });
    this.page = createPages({
      nodeName: this.name,
      clock,
      runtime,
      directory: options.directory ?? '',
      measure: options.measure,
      workers: () => [...this.workers.values()],
      claims: () => this.#volumes.mounted(),
    });
    const endpoint = createEndpoint({
      runtime,
      clock,
      files: options.files ?? null,
      logDirectory: (pod) => this.#logDirectory(pod),
      worker: (pod) => this.workers.get(pod.metadata.uid ?? ''),
    });
    this.logs = endpoint.logs;
    this.exec = endpoint.exec;
    this.attach = endpoint.attach;
    this.connect = endpoint.connect;
  }

  async start(): Promise<void> {
    const { client, runtime, heartbeats, pods } = this.#options;
    await runtime.start(
      (state) => {
        const worker = this.workers.get(state.podUid);
        if (worker === undefined) this.#exits?.set(state.id, state);
        else void worker.exited(state);
      },
      (uid, container) => this.workers.get(uid)?.probeChanged(container),
    );
    const { sandboxes, containers } = await runtime.list();
    this.#found = { sandboxes: new Map(sandboxes.map((sandbox) => [sandbox.uid, sandbox])), containers: new Map() };
    for (const state of containers) {
      const list = this.#found.containers.get(state.podUid);
      if (list === undefined) this.#found.containers.set(state.podUid, [state]);
      else list.push(state);
    }
    const node = await this.#registration.register();
    this.#event(node, 'Normal', 'Starting', 'Starting kubelet.');
    this.#fencing.begin(node);
    this.#orders.follow(node);
    this.#still = heartbeats.add(client, node, this.#fencing, () => {
      void this.#registration.report().catch(() => undefined);
      void this.#pressure.look().catch(() => undefined);
    });
    this.#unlisten = pods.listen(this.name, {
      podSet: (pod) => this.#podSet(pod),
      podGone: (pod) => this.#podGone(pod),
    });
    await this.#removeStrays();
    this.#attachments.adoptionDone();
  }

  async haltPods(longestMs: number): Promise<void> {
    if (this.#options.runtime.simulated === true) return;
    this.#halting = true;
    this.#turns.stop();
    await Promise.all([...this.workers.values()].map((worker) => worker.halt(longestMs)));
    await this.#writer.settled();
  }

  async shutDown(grace: ShutdownGrace): Promise<void> {
    this.#shuttingDown = true;
    const node = this.#registration.node;
    if (node !== null) this.#event(node, 'Normal', 'Shutdown', 'Shutdown manager detected shutdown event');
    await this.#registration.shuttingDown(true).catch(() => undefined);
    await endPods(this.workers.values(), grace, this.#options.clock, (workers) => this.#ended(workers));
    await this.#writer.settled();
  }

  #ended(workers: readonly PodWorker[]): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (workers.every(({ cleaned }) => cleaned)) resolve();
      };
      this.#onChange = check;
      check();
    });
  }

  async stop(): Promise<void> {
    this.#unlisten();
    this.#still();
    this.#turns.stop();
    this.#fencing.stop();
    this.#writer.stop();
    for (const worker of this.workers.values()) worker.detach();
    this.#volumes.stop();
    await this.#options.runtime.close();
  }

  async powerOff(): Promise<void> {
    await this.#options.runtime.powerOff?.();
    await this.stop();
  }

  inventory(): ReturnType<Runtime['list']> {
    return this.#options.runtime.list();
  }

  get awaitsClaims(): boolean {
    return this.#stuck.size > 0 || this.#volumes.awaitsClaims;
  }

  sourceChanged(kind: 'ConfigMap' | 'Secret' | 'PersistentVolumeClaim', namespace: string, name: string): void {
    if (kind !== 'PersistentVolumeClaim') this.#volumes.sourceChanged(kind, namespace, name);
    else this.#volumes.claimSeen(namespace, name);
    for (const worker of [...this.#stuck]) if (worker.pod.metadata.namespace === namespace) worker.retryNow();
  }

  deletionRequested(pod: KubeObject): void {
    const worker = this.workers.get(pod.metadata.uid ?? '');
    if (worker !== undefined) this.#writer.deletionRequested(worker);
  }

  nodeChanged(node: KubeObject): void {
    this.#registration.seen(node);
    if (this.#registration.node === null) return;
    this.#fencing.seen(this.#registration.node);
    this.#orders.follow(this.#registration.node);
  }

  claimGrew(claim: KubeObject): void {
    this.#volumes.claimChanged(claim);
  }

  pauseUsers(volume: string): () => void {
    const { runtime } = this.#options;
    const go = this.#volumes.hold(volume);
    const resume = this.#volumes
      .usersOf(volume)
      .flatMap((uid) => [this.workers.get(uid)?.hold() ?? [], runtime.pause?.(uid) ?? []].flat());
    return () => {
      for (const each of resume) each();
      go();
    };
  }

  #nodePressure(): NodePressure {
    const { clock, runtime, files = null, directory = '', profile } = this.#options;
    return new NodePressure({
      clock,
      runtime,
      files,
      thresholds: this.#options.evictionHard ?? parseThresholds(DEFAULT_EVICTION),
      observe: this.#options.observe ?? (async () => simulatedLeft(this.#registration.node)),
      workers: () => this.workers.values(),
      directories: (pod) => ({ directory: `${directory}/pods/${pod.metadata.uid}`, logs: this.#logDirectory(pod) }),
      podEvent: (pod, reason, message) => this.#event(pod, 'Warning', reason, message),
      nodeEvent: (type, reason, message) => {
        const node = this.#registration.node;
        const text = type === 'Normal' ? `Node ${profile.name} status is now: ${message}` : message;
        if (node !== null) this.#event(node, type, reason, text);
      },
      changed: () => void this.#registration.report().catch(() => undefined),
    });
  }

  #claimVolumes(): ClaimVolumes {
    const { client, clock, lookup, volumes, profile, growFileSystem = async () => {} } = this.#options;
    return new ClaimVolumes({
      inner: volumes,
      client,
      lookup,
      attachments: this.#attachments,
      growth: new FileSystemGrowth({
        client,
        clock,
        nodeName: profile.name,
        grow: growFileSystem,
        event: (subject, type, reason, message) => this.#event(subject, type, reason, message),
      }),
      node: () => this.#registration.node,
      managed: () => this.#registration.node?.metadata.annotations?.[MANAGED_ATTACH] !== undefined,
      freed: () => [...this.#stuck].forEach((worker) => void worker.retryNow()),
    });
  }

  /**
   * Stops the containers of pods that are no longer in the API. This happens before new pods start, because a new pod
   * may have the same name as a deleted pod.
   */
  async #removeStrays(): Promise<void> {
    const found = this.#found;
    this.#found = null;
    this.#exits = null;
    const isKnown = this.workers.has.bind(this.workers);
    await removeStrays(this.#options, found, isKnown);
    this.#straysRemoved = true;
    this.#resume();
    await removeStrayDirectories(this.#options, isKnown);
  }

  #podSet(pod: KubeObject): void {
    const uid = pod.metadata.uid ?? '';
    const known = this.workers.get(uid);
    if (known !== undefined) {
      known.update(pod);
      this.#writer.seen(known);
      return;
    }
    if (this.#halting) return;
    const finished = isFinished(pod);
    const worker = new PodWorker(this.#host, pod);
    this.workers.set(uid, worker);
    this.#turns.add(worker);
    const sandbox = this.#found?.sandboxes.get(uid);
    const states = this.#found?.containers.get(uid)?.map((state) => this.#exits?.get(state.id) ?? state);
    if (sandbox !== undefined || states !== undefined) {
      this.#volumes.adopt(pod);
      worker.adopt(sandbox ?? null, states ?? []);
      this.#admission.take(pod);
      if (this.#mayBeReplaced(pod)) worker.evict(GIVEN_UP, 0);
    } else if (!finished && this.#mayBeReplaced(pod)) {
      worker.refuse(GIVEN_UP);
      return;
    } else if (!finished && pod.metadata.deletionTimestamp === undefined) {
      worker.recall();
      const refusal = this.#shuttingDown ? NODE_SHUTDOWN : this.#pressure.refusal(pod);
      if (refusal !== null) {
        this.#refuse(worker, refusal);
        return;
      }
      const node = this.#registration.node!;
      const rejection = this.#admission.admit(pod, node);
      if (rejection !== null) {
        void this.#retryAdmission(worker, node, rejection);
        return;
      }
    }
    this.#turns.offer(worker);
  }

  /**
   * Rereads the Node from the API server, and repeats a failed admission if the Node has changed.
   *
   * The scheduler can see a Node change, such as a new label, and bind a pod before the agent sees that change. Without
   * the reread, the agent would reject both that pod and its replacement because of the stale Node.
   */
  async #retryAdmission(worker: PodWorker, known: KubeObject, rejection: Refusal): Promise<void> {
    const node = await this.#registration.reread();
    if (this.workers.get(worker.uid) !== worker || worker.stage !== 'held' || this.#halting) return;
    const refusal = revisionOf(node) > revisionOf(known) ? this.#admission.admit(worker.pod, node) : rejection;
    if (refusal !== null) this.#refuse(worker, refusal);
    else this.#turns.offer(worker);
  }

  #refuse(worker: PodWorker, { reason, message }: Refusal): void {
    this.#event(worker.pod, 'Warning', reason, message);
    worker.refuse({ reason, message: `Pod was rejected: ${message}` });
  }

  /**
   * Whether a replacement of this pod may already run on another node. When a node is fenced, the control plane deletes
   * and replaces its stateful pods. The agent may not have seen those deletions yet, so it suspects every stateful pod
   * that dates from before the fencing.
   */
  #mayBeReplaced(pod: KubeObject): boolean {
    return isFencedPod(pod) && revisionOf(pod) <= this.#fencing.acknowledged;
  }

  /**
   * Lets a worker run its pod, except in two cases:
   * - If the node uses self-fencing, a stateful pod (`isFencedPod`) waits until the node holds its Lease.
   * - A new pod waits until the containers of deleted pods have been removed.
   */
  #release(worker: PodWorker): void {
    if (!this.#fencing.open && isFencedPod(worker.pod)) return;
    if (!this.#straysRemoved && !worker.started) return;
    worker.release();
    worker.resume();
  }

  #resume(): void {
    if (this.#halting) return;
    this.#turns.offerAll();
  }

  #podGone(pod: KubeObject): void {
    const uid = pod.metadata.uid ?? '';
    const worker = this.workers.get(uid);
    worker?.removed();
    if (worker?.cleaned === false && !this.#halting) this.#turns.limit(worker, worker.graceLeftMs);
    this.#releaseResources(uid);
  }

  /**
   * Stops counting a finished or deleted pod's requests against the node, as the scheduler does. Then retries the
   * resizes of other pods that were deferred for lack of room.
   */
  #releaseResources(uid: string): void {
    if (!this.#admission.release(uid)) return;
    for (const other of this.workers.values()) if (other.resize?.reason === 'Deferred') other.kick();
  }

  #forget(worker: PodState): void {
    this.workers.delete(worker.uid);
    this.#writer.forget(worker);
    this.#stuck.delete(worker);
    this.#releaseResources(worker.uid);
    const { files } = this.#options;
    if (files !== undefined) void files.remove(this.#logDirectory(worker.pod)).catch(() => undefined);
    this.#turns.remove(worker);
  }

  #logDirectory(pod: KubeObject): string {
    const { namespace, name, uid } = pod.metadata;
    return `${this.#options.directory ?? ''}/logs/${namespace}_${name}_${uid}`;
  }

  #event(
    subject: KubeObject,
    type: 'Normal' | 'Warning',
    reason: string,
    message: string,
    container?: ContainerRecord,
  ): void {
    const { recorder } = this.#options;
    if (recorder !== null) reportEvent(recorder, subject, { type, reason, message }, container);
  }

  #podHost(): PodHost {
    return createPodHost(this.#options, {
      volumes: this.#volumes,
      allocatable: () => this.#registration.node?.status?.allocatable ?? {},
      admitResize: (pod) => this.#admission.resize(pod, this.#registration.node!),
      logDirectory: (pod) => this.#logDirectory(pod),
      event: (pod, type, reason, message, container) => this.#event(pod, type, reason, message, container),
      changed: (worker) => {
        this.#writer.mark(worker);
        if (worker.cleaned) this.#releaseResources(worker.uid);
        this.#onChange();
      },
      stuck: (worker, value) => {
        if (value) this.#stuck.add(worker);
        else this.#stuck.delete(worker);
      },
      forget: (worker) => this.#forget(worker),
    });
  }
}
