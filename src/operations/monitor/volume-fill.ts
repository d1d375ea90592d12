import type { Clock } from '../../base/clock.ts';
import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { objectKey } from '../../client/meta.ts';
import { isStatus } from '../../schema/status.ts';
import type { VolumeUsage } from '../base/evidence.ts';
import { claimNames } from '../base/facts/pod-facts.ts';
import { isShared } from '../base/facts/volume-usage.ts';
import type { PersistentVolumeClaim, Pod } from '../base/observed.ts';
import { readNodeUsage } from '../why/inspect.ts';
import { readErrorText } from '../why/observe.ts';
import { setsOfClaim, setsOnNode } from './affected.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { Fill } from './types.ts';

/**
 * Limits on polling. At most 4 kubelets are queried per second. Faster polling would gain little, because a kubelet
 * measures volume usage only once a minute.
 */
const EVERY_MS = 10_000;
const NODES_PER_SECOND = 4;
const MAX_PENDING = 8;
const AFTER_REFUSAL_MS = 300_000;

interface NodeUsage {
  /** The UIDs of the pods that mounted claims when the kubelet was asked. */
  readonly pods: readonly string[];
  readonly usage: readonly VolumeUsage[];
  readonly error?: string;
}

const NOT_ASKED: NodeUsage = { pods: [], usage: [], error: 'not measured yet' };

const isMounting = (pod: Pod): boolean => pod.status.phase === 'Running' && claimNames(pod).length > 0;

/**
 * Asks each kubelet in turn how full its mounted claims are. Calls `onChange` with the key of each affected
 * StatefulSet.
 */
export class VolumeFill {
  /** Why the user is not allowed to query the kubelets. Undefined while the queries are allowed. */
  refusal: string | undefined;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #cache: ClusterCache;
  readonly #onChange: (set: string) => void;
  readonly #nodes = new Map<string, NodeUsage>();
  readonly #claims = new Map<string, VolumeUsage>();
  /** The nodes that are still to be asked in this round. */
  #round: string[] = [];
  #nextRoundMs = 0;
  #pending = 0;

  constructor(client: Client, clock: Clock, cache: ClusterCache, onChange: (set: string) => void) {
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
    const mounting = pods.filter(isMounting);
    if (mounting.length === 0) return undefined;
    const answers = mounting.map(({ metadata, spec }) => {
      const answer = this.#nodes.get(spec.nodeName ?? '');
      return answer?.pods.includes(metadata.uid ?? '') ? answer : NOT_ASKED;
    });
    return this.refusal ?? answers.find(({ error }) => error !== undefined)?.error;
  }

  /** Queries the next few kubelets, and starts a new round when one is due. Call this once a second. */
  poll(): void {
    if (this.#round.length === 0 && this.#clock.monotonic() >= this.#nextRoundMs) this.#beginRound();
    for (const node of this.#round.splice(0, Math.min(NODES_PER_SECOND, MAX_PENDING - this.#pending)))
      void this.#ask(node);
  }

  #beginRound(): void {
    const mounting = this.#cache.lists.pods.all<Pod>().filter(isMounting);
    const nodes = new Set(mounting.map(({ spec }) => spec.nodeName ?? ''));
    for (const node of this.#nodes.keys()) if (!nodes.has(node)) this.#store(node, undefined);
    this.#round = [...nodes];
    this.#nextRoundMs = this.#clock.monotonic() + EVERY_MS;
  }

  async #ask(node: string): Promise<void> {
    const askedMs = this.#clock.monotonic();
    const mounting = this.#cache.lists.pods.under<Pod>('node', node).filter(isMounting);
    const pods = mounting.map(({ metadata }) => metadata.uid ?? '');
    this.#pending++;
    try {
      this.#store(node, { pods, usage: await readNodeUsage(this.#client, this.#clock, node) });
      this.refusal = undefined;
    } catch (failure) {
      const error = readErrorText(failure, 'nodes/proxy');
      const wasAllowed = this.#claims.size > 0;
      this.#store(node, { pods, usage: [], error });
      if (!isStatus(failure, 'Forbidden')) return;
      this.refusal = error;
      this.#round = [];
      // Back off only if no earlier request succeeded. A 403 after a success may be temporary, because an API server
      // that has just restarted refuses every client for a moment.
      if (!wasAllowed) this.#nextRoundMs = askedMs + AFTER_REFUSAL_MS;
    } finally {
      this.#pending--;
    }
  }

  #store(node: string, next: NodeUsage | undefined): void {
    const keyOf = ({ namespace, claim }: VolumeUsage): string => objectKey(namespace, claim);
    const changed = ({ namespace, claim }: VolumeUsage): void => setsOfClaim(namespace, claim).forEach(this.#onChange);
    const { usage: before, pods, error } = this.#nodes.get(node) ?? NOT_ASKED;
    if (error !== next?.error || !deepEqual(pods, next?.pods)) setsOnNode(this.#cache, node).forEach(this.#onChange);
    const available = new Map(before.map((each) => [keyOf(each), `${each.availableBytes} ${each.inodesFree}`]));
    // Delete this node's old figures. A claim may have moved, so keep any entry that another node has supplied since.
    for (const each of before) if (this.#claims.get(keyOf(each)) === each) this.#claims.delete(keyOf(each));
    for (const each of next?.usage ?? []) {
      this.#claims.set(keyOf(each), each);
      if (available.get(keyOf(each)) !== `${each.availableBytes} ${each.inodesFree}`) changed(each);
    }
    for (const each of before) if (!this.#claims.has(keyOf(each))) changed(each);
    if (next === undefined) this.#nodes.delete(node);
    else this.#nodes.set(node, next);
  }
}
