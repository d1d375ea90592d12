import type { Clock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { objectKey } from '../../client/meta.ts';
import { isStatus } from '../../schema/status.ts';
import type { VolumeUsage } from '../base/evidence.ts';
import { claimNames } from '../base/facts/pod-facts.ts';
import { isShared } from '../base/facts/volume-usage.ts';
import type { PersistentVolumeClaim, Pod } from '../base/observed.ts';
import { readErrorText, readNodeUsage } from '../why/inspect.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { Fill } from './types.ts';

/** With these, the kubelets get at most 4 requests a second. A kubelet measures once a minute. */
const EVERY_MS = 10_000;
const NODES_PER_SECOND = 4;
const MAX_PENDING = 8;
const AFTER_REFUSAL_MS = 300_000;

interface NodeUsage {
  readonly usage: readonly VolumeUsage[];
  readonly error?: string;
}

/** Asks the kubelets in turn how full their mounted claims are. */
export class VolumeFill {
  /** Set while the user may not ask kubelets. */
  refusal: string | undefined;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #cache: ClusterCache;
  readonly #onChange: (usage: VolumeUsage) => void;
  readonly #nodes = new Map<string, NodeUsage>();
  readonly #claims = new Map<string, VolumeUsage>();
  /** The nodes that are still to be asked in this round. */
  #round: string[] = [];
  #nextRoundMs = 0;
  #pending = 0;

  constructor(client: Client, clock: Clock, cache: ClusterCache, onChange: (usage: VolumeUsage) => void) {
    this.#client = client;
    this.#clock = clock;
    this.#cache = cache;
    this.#onChange = onChange;
  }

  of(namespace: string, claim: string): VolumeUsage | undefined {
    return this.#claims.get(objectKey(namespace, claim));
  }

  fillOf(claim: PersistentVolumeClaim): Fill | undefined {
    const usage = this.of(claim.metadata.namespace ?? '', claim.metadata.name ?? '');
    if (usage === undefined) return undefined;
    const { capacityBytes, availableBytes } = usage;
    return { usedBytes: capacityBytes - availableBytes, capacityBytes, shared: isShared(usage, claim) };
  }

  /** Why the claims of these pods could not be measured. */
  problemOf(pods: readonly Pod[]): string | undefined {
    const mounting = pods.filter((pod) => claimNames(pod).length > 0);
    if (mounting.length === 0) return undefined;
    return this.refusal ?? mounting.map(({ spec }) => this.#nodes.get(spec.nodeName ?? '')?.error).find(Boolean);
  }

  /** To be called once a second. */
  poll(): void {
    if (this.#round.length === 0 && this.#clock.monotonic() >= this.#nextRoundMs) this.#beginRound();
    for (const node of this.#round.splice(0, Math.min(NODES_PER_SECOND, MAX_PENDING - this.#pending)))
      void this.#ask(node);
  }

  #beginRound(): void {
    const pods = this.#cache.lists.pods.all<Pod>();
    const mounting = pods.filter((pod) => pod.status.phase === 'Running' && claimNames(pod).length > 0);
    const nodes = new Set(mounting.map(({ spec }) => spec.nodeName ?? ''));
    for (const node of this.#nodes.keys()) if (!nodes.has(node)) this.#store(node, undefined);
    this.#round = [...nodes];
    this.#nextRoundMs = this.#clock.monotonic() + EVERY_MS;
  }

  async #ask(node: string): Promise<void> {
    const askedMs = this.#clock.monotonic();
    this.#pending++;
    try {
      this.#store(node, { usage: await readNodeUsage(this.#client, this.#clock, node) });
      this.refusal = undefined;
    } catch (failure) {
      const error = readErrorText(failure, 'nodes/proxy');
      const wasAllowed = this.#claims.size > 0;
      this.#store(node, { usage: [], error });
      if (!isStatus(failure, 'Forbidden')) return;
      this.refusal = error;
      this.#round = [];
      // An API server that has just restarted refuses everyone for a moment.
      if (!wasAllowed) this.#nextRoundMs = askedMs + AFTER_REFUSAL_MS;
    } finally {
      this.#pending--;
    }
  }

  #store(node: string, next: NodeUsage | undefined): void {
    const keyOf = ({ namespace, claim }: VolumeUsage): string => objectKey(namespace, claim);
    const before = this.#nodes.get(node)?.usage ?? [];
    const available = new Map(before.map((each) => [keyOf(each), `${each.availableBytes} ${each.inodesFree}`]));
    // A claim that has moved belongs to its new node by now.
    for (const each of before) if (this.#claims.get(keyOf(each)) === each) this.#claims.delete(keyOf(each));
    for (const each of next?.usage ?? []) {
      this.#claims.set(keyOf(each), each);
      if (available.get(keyOf(each)) !== `${each.availableBytes} ${each.inodesFree}`) this.#onChange(each);
    }
    for (const each of before) if (!this.#claims.has(keyOf(each))) this.#onChange(each);
    if (next === undefined) this.#nodes.delete(node);
    else this.#nodes.set(node, next);
  }
}
