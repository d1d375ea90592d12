import { conditionOf } from '../../api/shared/pod-state.ts';
import type { Timer } from '../../base/clock.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Client } from '../../client/client.ts';
import type { EventRecorder } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import { LEASES, NODES, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, Reconciler } from '../framework/controller.ts';
import type { Node, Pod, Taint } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import {
  evictionRate,
  evictionTaint,
  executeTaints,
  readyStatus,
  scheduleTaints,
  unknownConditions,
  zoneState,
} from './health.ts';
import { missingMarks, ttlStep } from './marks.ts';

const MONITOR_MS = 5_000;
const GRACE_MS = 50_000;
const STARTUP_GRACE_MS = 60_000;
const BY_NODE = 'node';
/**
 * The minimum number of workers. A large cluster gets more workers, because all its nodes become Ready at the same time
 * at startup and must all be reconciled.
 */
const WORKERS = 4;
const NODES_A_WORKER = 16;

interface NodeLifecycleOptions extends ControllerOptions {
  /** How long a node may go without a heartbeat. Default: 50 s (--node-monitor-grace-period). */
  readonly graceMs?: number;
}

/** Detects unresponsive nodes, taints nodes by condition, and marks their pods not ready (pkg/controller/nodelifecycle). */
export function createNodeLifecycleController(options: NodeLifecycleOptions): Controller {
  return new NodeLifecycle(options);
}

class NodeLifecycle implements Controller {
  readonly name = 'node-lifecycle';
  readonly #o: NodeLifecycleOptions;
  readonly #client: Client;
  readonly #nodes: Informer<Node>;
  readonly #pods: Informer<Pod>;
  readonly #leases: Informer;
  readonly #recorder: EventRecorder;
  readonly #reconciler: Reconciler;
  /** Time of each node's last heartbeat, on this process's monotonic clock. */
  readonly #heartbeats = new Map<string, { at: number; first: boolean }>();
  /** Per zone, the earliest time at which another node may be tainted NoExecute. */
  readonly #nextEviction = new Map<string, number>();
  /**
   * The UIDs of the pods marked not ready since the last periodic node check (every MONITOR_MS). A live kubelet may
   * mark such a pod ready again. To avoid a write loop with that kubelet, a pod is marked at most once per period.
   */
  readonly #marked = new Set<string | undefined>();
  #ttlStep = 0;
  #timer: Timer | null = null;
  #stopped = false;

  constructor(options: NodeLifecycleOptions) {
    this.#o = options;
    this.#client = options.client;
    this.#nodes = options.informers.informer<Node>(NODES);
    this.#pods = options.informers.informer<Pod>(PODS);
    this.#leases = options.informers.informer(LEASES);
    this.#pods.addIndex(BY_NODE, (pod) => (pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName]));
    this.#recorder = options.events.recorder({ component: 'node-controller' });
    this.#reconciler = new Reconciler({
      name: this.name,
      clock: options.clock,
      workers: () => Math.max(WORKERS, Math.floor(this.#nodes.size / NODES_A_WORKER)),
      informers: [this.#nodes, this.#pods, this.#leases],
      hooks: options.hooks,
      reconcile: async (name) => {
        await this.#reconcile(name);
        return undefined;
      },
    });
    this.#listen();
  }

  async start(): Promise<void> {
    await this.#reconciler.start();
    this.#schedule();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#reconciler.stop();
  }

  #listen(): void {
    const { queue } = this.#reconciler;
    this.#nodes.on({
      add: (node) => {
        const name = node.metadata.name ?? '';
        this.#recordHeartbeat(name, true);
        this.#recorder.event(
          node,
          'Normal',
          'RegisteredNode',
          `Node ${name} event: Registered Node ${name} in Controller`,
        );
        this.#counted();
        queue.add(name);
      },
      update: (node, previous) => {
        if (reported(node, previous)) this.#recordHeartbeat(node.metadata.name ?? '', false);
        queue.add(node.metadata.name ?? '');
      },
      delete: (node) => {
        this.#heartbeats.delete(node.metadata.name ?? '');
        this.#counted();
      },
    });
    const renewed = (lease: KubeObject) => {
      if (lease.metadata.namespace === 'kube-node-lease') this.#recordHeartbeat(lease.metadata.name ?? '', false);
    };
    this.#leases.on({ add: renewed, update: renewed });
  }

  /** Requeues all nodes when a change in cluster size calls for a different TTL annotation (see marks.ts). */
  #counted(): void {
    const step = ttlStep(this.#ttlStep, this.#nodes.size);
    if (step === this.#ttlStep) return;
    this.#ttlStep = step;
    for (const node of this.#nodes.list()) this.#reconciler.queue.add(node.metadata.name ?? '');
  }

  #recordHeartbeat(name: string, first: boolean): void {
    this.#heartbeats.set(name, { at: this.#o.clock.monotonic(), first });
  }

  #schedule(): void {
    this.#timer = this.#o.clock.setTimer(MONITOR_MS, () => {
      if (this.#stopped) return;
      this.#marked.clear();
      for (const node of this.#nodes.list()) {
        if (this.#isSilent(node) || evictionTaint(node) !== null) this.#reconciler.queue.add(node.metadata.name ?? '');
      }
      this.#schedule();
    });
  }

  #isSilent(node: Node): boolean {
    const heartbeat = this.#heartbeats.get(node.metadata.name ?? '');
    if (heartbeat === undefined) return false;
    const { clock, graceMs = GRACE_MS } = this.#o;
    return clock.monotonic() - heartbeat.at > (heartbeat.first ? STARTUP_GRACE_MS : graceMs);
  }

  async #reconcile(name: string): Promise<void> {
    let node = this.#nodes.get(undefined, name);
    if (node === undefined || node.metadata.deletionTimestamp !== undefined) return;
    const marks = missingMarks(node, this.#ttlStep);
    if (marks !== null) node = await this.#client.patch<Node>(NODES, name, 'merge', marks);
    const now = rfc3339(this.#o.clock.now());
    const wasReady = readyStatus(node) === 'True';
    const conditions = this.#isSilent(node) ? unknownConditions(node, now) : null;
    if (conditions !== null) {
      node = await this.#client.update<Node>(NODES, { ...node, status: { ...node.status, conditions } }, 'status');
      if (wasReady) this.#recorder.event(node, 'Normal', 'NodeNotReady', `Node ${name} status is now: NodeNotReady`);
    }
    if (readyStatus(node) !== 'True' && readyStatus(node) !== undefined) await this.#markPodsNotReady(name, now);
    const schedule = scheduleTaints(node);
    if (schedule !== null) node = await this.#setTaints(node, schedule);
    const wanted = this.#wantedEviction(node);
    if (wanted === undefined) return;
    const execute = executeTaints(node, wanted, now);
    if (execute !== null) await this.#setTaints(node, execute);
  }

  /**
   * Returns the key of the NoExecute taint that the node should have, or null if the node should have none. Returns
   * undefined if tainting must wait because of the zone's rate limit.
   */
  #wantedEviction(node: Node): string | null | undefined {
    const key = evictionTaint(node);
    if (key === null) return null;
    const zones = this.#zones();
    if ([...zones.values()].every(({ ready, notReady }) => zoneState(ready, notReady) === 'full')) return null;
    const tainted = (node.spec.taints ?? []).some(
      (taint) => taint.effect === 'NoExecute' && taint.key !== key && /\/(not-ready|unreachable)$/.test(taint.key),
    );
    if (tainted || executeTaints(node, key, '') === null) return key;
    const zone = zoneOf(node);
    const { ready, notReady } = zones.get(zone) ?? { ready: 0, notReady: 0 };
    const rate = evictionRate(zoneState(ready, notReady), ready + notReady);
    const now = this.#o.clock.monotonic();
    if (rate === 0 || now < (this.#nextEviction.get(zone) ?? 0)) return undefined;
    this.#nextEviction.set(zone, now + 1000 / rate);
    return key;
  }

  #zones(): Map<string, { ready: number; notReady: number }> {
    const zones = new Map<string, { ready: number; notReady: number }>();
    for (const node of this.#nodes.list()) {
      const zone = zones.get(zoneOf(node)) ?? { ready: 0, notReady: 0 };
      if (readyStatus(node) === 'True') zone.ready++;
      else zone.notReady++;
      zones.set(zoneOf(node), zone);
    }
    return zones;
  }

  async #setTaints(node: Node, taints: readonly Taint[]): Promise<Node> {
    return this.#client.update<Node>(NODES, { ...node, spec: { ...node.spec, taints } });
  }

  /**
   * Sets the Ready condition of the node's pods to False. The rest of each pod's status stays as the kubelet last
   * reported it.
   */
  async #markPodsNotReady(nodeName: string, now: string): Promise<void> {
    for (const pod of this.#pods.byIndex(BY_NODE, nodeName)) {
      if (conditionOf(pod, 'Ready')?.status !== 'True' || this.#marked.has(pod.metadata.uid)) continue;
      const conditions = (pod.status?.conditions ?? []).map((condition) =>
        condition.type === 'Ready' ? { ...condition, status: 'False', lastTransitionTime: now } : condition,
      );
      const target = { ...PODS, namespace: pod.metadata.namespace! };
      try {
        await this.#client.update<Pod>(target, { ...pod, status: { ...pod.status, conditions } }, 'status');
        this.#marked.add(pod.metadata.uid);
        this.#recorder.event(pod, 'Warning', 'NodeNotReady', 'Node is not ready');
      } catch (error) {
        if (!isStatus(error, 'NotFound')) throw error;
      }
    }
  }
}

/**
 * Whether a Node status update came from the kubelet. A change of the Ready condition to Unknown does not count,
 * because only this controller writes that value.
 */
function reported(node: Node, previous: Node): boolean {
  const status = readyStatus(node);
  return status === readyStatus(previous) ? heartbeat(node) !== heartbeat(previous) : status !== 'Unknown';
}

function heartbeat(node: Node): string | undefined | null {
  return node.status?.conditions?.find(({ type }) => type === 'Ready')?.lastHeartbeatTime;
}

function zoneOf(node: Node): string {
  const labels = node.metadata.labels ?? {};
  return `${labels['topology.kubernetes.io/region'] ?? ''}:${labels['topology.kubernetes.io/zone'] ?? ''}`;
}
