import { MANAGED_ATTACH } from '../api/shared/attachment.ts';
import type { Clock } from '../base/clock.ts';
import { deepEqual } from '../base/json.ts';
import type { Client, Target } from '../client/client.ts';
import { revisionOf } from '../client/meta.ts';
import type { KubeObject } from '../schema/object.ts';
import { isStatus } from '../schema/status.ts';
import { type NodeProfile, newNode, nodeLabels, nodeStatus } from './node-object.ts';
import type { PressureType } from './pressure/thresholds.ts';
import type { Runtime } from './runtimes/runtime.ts';
import type { NodeAttachments } from './volumes/node-attachments.ts';

const NODES: Target = { group: '', version: 'v1', resource: 'nodes' };
const REPORT_MS = 300_000;
const ATTEMPTS = 5;

/** Maintains one agent's Node object. Registers it, and reports its status on every change or every five minutes. */
export class NodeRegistration {
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #runtime: Runtime;
  readonly #profile: NodeProfile;
  readonly #adopted: boolean;
  readonly #attachments: NodeAttachments;
  readonly #pressure: () => ReadonlySet<PressureType>;
  node: KubeObject | null = null;
  #shuttingDown = false;
  #reportedAt = 0;
  #busy = false;
  #again = false;

  /** `adopted` means that a client created the Node and owns its labels, taints and capacity. */
  constructor(options: {
    client: Client;
    clock: Clock;
    runtime: Runtime;
    profile: NodeProfile;
    adopted: boolean;
    attachments: NodeAttachments;
    pressure: () => ReadonlySet<PressureType>;
  }) {
    this.#client = options.client;
    this.#clock = options.clock;
    this.#runtime = options.runtime;
    this.#profile = options.profile;
    this.#adopted = options.adopted;
    this.#attachments = options.attachments;
    this.#pressure = options.pressure;
  }

  /** Creates the Node or takes over the existing one, then posts its first status. Throws API errors. */
  async register(): Promise<KubeObject> {
    let node: KubeObject;
    if (this.#adopted) node = await this.#annotate(await this.#client.get(NODES, this.#profile.name), {});
    else {
      try {
        node = await this.#client.create(NODES, newNode(this.#profile));
      } catch (error) {
        if (!isStatus(error, 'AlreadyExists')) throw error;
        node = await this.#relabel(await this.#client.get(NODES, this.#profile.name));
      }
    }
    this.node = node;
    this.#attachments.found(node);
    await this.report(true);
    return this.node;
  }

  /**
   * Writes the Node status if a report is due or `force` is true. If a report is already in flight, the call schedules
   * one more report and returns. Throws API errors.
   */
  async report(force = false): Promise<void> {
    if (this.node === null) return;
    if (this.#busy) {
      this.#again = true;
      return;
    }
    this.#busy = true;
    try {
      do {
        this.#again = false;
        await this.#post(force);
      } while (this.#again);
    } finally {
      this.#busy = false;
    }
  }

  /** Records whether the node is shutting down, and reports its status. The node is NotReady during a shutdown. */
  shuttingDown(value: boolean): Promise<void> {
    this.#shuttingDown = value;
    return this.report();
  }

  async #post(force: boolean): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const node = this.node!;
      const now = this.#clock.now();
      const inUse = this.#attachments.reporting();
      const { volumesInUse: _, ...status } = nodeStatus(this.#profile, this.#runtime, node.status, now, {
        health: { ready: !this.#shuttingDown, pressure: this.#pressure() },
        adopted: this.#adopted,
      });
      if (inUse.length > 0) Object.assign(status, { volumesInUse: inUse });
      const given = node.status?.nodeInfo;
      if (this.#adopted && given?.kubeletVersion) status.nodeInfo = given;
      if (force || now - this.#reportedAt >= REPORT_MS || !sameButTimes(status, node.status)) {
        try {
          const answer = await this.#client.update<KubeObject>(NODES, { ...node, status }, 'status');
          this.#reportedAt = now;
          // Keep the newer Node. With an in-process client, watch events for later writes can arrive before the
          // response to this write.
          if (revisionOf(answer) > revisionOf(this.node!)) this.node = answer;
        } catch (error) {
          if (attempt >= ATTEMPTS || !isStatus(error, 'Conflict')) throw error;
          this.node = await this.#client.get<KubeObject>(NODES, this.#profile.name);
          continue;
        }
      }
      this.#attachments.reported(inUse, this.node!);
      return;
    }
  }

  /** Accepts the Node from the informer if it is newer than the known one. */
  seen(node: KubeObject): void {
    if (this.node === null || node.metadata.uid !== this.node.metadata.uid) return;
    if (revisionOf(node) <= revisionOf(this.node)) return;
    this.node = node;
    this.#attachments.seen(node);
  }

  /** Reads the Node from the API. Returns the cached one if the read fails. */
  async reread(): Promise<KubeObject> {
    try {
      this.seen(await this.#client.get<KubeObject>(NODES, this.#profile.name));
    } catch {
      // Fall back to the cached Node.
    }
    return this.node!;
  }

  #relabel(node: KubeObject): Promise<KubeObject> {
    return this.#annotate(node, nodeLabels(this.#profile));
  }

  /** Adds the agent's labels and annotations to an existing Node, as the kubelet does. */
  async #annotate(node: KubeObject, own: Readonly<Record<string, string>>): Promise<KubeObject> {
    const labels = { ...node.metadata.labels, ...own };
    const annotations = { [MANAGED_ATTACH]: 'true', ...node.metadata.annotations, ...this.#profile.annotations };
    const { labels: before = {}, annotations: noted = {} } = node.metadata;
    if (deepEqual(labels, before) && deepEqual(annotations, noted)) return node;
    return this.#client.patch(NODES, this.#profile.name, 'merge', { metadata: { labels, annotations } });
  }
}

/** Compares two statuses, ignoring heartbeat times. */
function sameButTimes(a: Record<string, unknown>, b: KubeObject['status']): boolean {
  const strip = (status: KubeObject['status']) => ({
    ...status,
    conditions: (status?.conditions ?? []).map(({ lastHeartbeatTime: _, ...rest }: Record<string, unknown>) => rest),
  });
  return deepEqual(strip(a), strip(b));
}
