import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PodTraffic } from '../../../api/shared/pod-traffic.ts';
import { parsedObject } from '../../../base/json.ts';
import { type PodView, RuntimeError } from '../runtime.ts';
import { LoopbackNetwork, type Network, type Plug, type PodNetwork } from './network.ts';
import { NamespaceNetwork } from './network-namespaces.ts';

/** `auto` uses namespaces when running as root on a host that supports them, and loopback otherwise. */
export type NetworkChoice = 'auto' | 'namespaces' | 'loopback';

/**
 * The pod network of a data directory, shared by the runtimes of all its nodes so that pod IPs are unique. It is
 * removed when the last runtime closes it and no pod is left.
 */
export class SharedNetwork {
  readonly #choice: NetworkChoice;
  readonly #instance: string;
  readonly #taken = new Set<string>();
  readonly #added = new Map<string, { readonly pod: PodView; readonly ip: string }>();
  #network: Network;
  #opened: Promise<void> | null = null;
  #users = 0;
  readonly #admits: ((pod: PodView, ip: string) => Promise<void> | void)[] = [];

  /** `instance` names the network so that a later process can find it. It is normally the data directory's path. */
  constructor(instance: string, choice: NetworkChoice) {
    const root = process.getuid?.() === 0;
    if (choice === 'namespaces' && !root)
      throw new Error('pod network namespaces require root; use --network loopback');
    this.#instance = instance;
    this.#choice = choice;
    this.#network = choice === 'loopback' || !root ? new LoopbackNetwork(instance) : new NamespaceNetwork(instance);
  }

  get mode(): Network['mode'] {
    return this.#network.mode;
  }

  get description(): string {
    return this.#network.description;
  }

  get gateway(): string {
    return this.#network.gateway;
  }

  /**
   * Opens the network. Calls are reference-counted, so pair each with `close`. Throws RuntimeError if the `namespaces`
   * mode was requested and cannot be set up.
   */
  open(): Promise<void> {
    this.#users++;
    const [known = null] = this.#taken;
    const open = (): Promise<void> => this.#network.open(known);
    // If pods are already running, retry once, because falling back to another network mode would disconnect them.
    const opened = this.#opened ?? (known === null ? open() : open().catch(open));
    this.#opened ??= opened.catch(async (error: unknown) => {
      await this.#network.close().catch(() => undefined);
      if (this.#choice !== 'auto' || this.#network.mode === 'loopback') throw error;
      this.#network = new LoopbackNetwork(this.#instance);
      await this.#network.open();
    });
    return this.#opened;
  }

  /** Claims the Service IP range. `wanted` is the previous range, which is reused if it is free. Call after `open`. */
  serviceRange(wanted: string | null): Promise<string> {
    return this.#network.serviceRange(wanted);
  }

  /** Whether an address belongs to a pod or to the host. */
  isInside(address: string): boolean {
    return this.#network.isInside(address);
  }

  /** Reserves the address of an existing pod. */
  keep(ip: string): void {
    this.#taken.add(ip);
  }

  /** Removes the leftover networks of all pods that are not in `uids`. Call it after `open`. */
  sweep(uids: readonly string[]): Promise<void> {
    return this.#network.sweep(uids);
  }

  /** Restores the network of an adopted pod if it was lost. `pid` is one of the pod's processes. */
  restore(uid: string, { ip }: PodNetwork, pid: number): Promise<void> {
    return this.#network.restore(uid, ip, pid);
  }

  get link(): string | null {
    return this.#network.link;
  }

  plugOf(uid: string): Plug | null {
    return this.#network.plugOf(uid);
  }

  /** The pods that got their network from this process and still have it, by uid. */
  get added(): ReadonlyMap<string, { readonly pod: PodView; readonly ip: string }> {
    return this.#added;
  }

  reaches(uid: string, address: string, port: number): Promise<boolean | null> {
    return this.#network.reaches(uid, address, port);
  }

  /** Why NetworkPolicies cannot be enforced, or null if they can. */
  get withoutRules(): string | null {
    return this.#network.withoutRules;
  }

  restrict(uid: string, traffic: PodTraffic | null, nodes: readonly string[]): Promise<void> {
    return this.#network.restrict(uid, traffic, nodes);
  }

  /** Registers a hook that runs after each pod's network is set up, before any of its containers starts. */
  onAdd(admit: (pod: PodView, ip: string) => Promise<void> | void): void {
    this.#admits.push(admit);
  }

  async add(uid: string, pod: PodView): Promise<PodNetwork> {
    const ip = this.#pick(uid);
    this.#taken.add(ip);
    try {
      const created = await this.#network.add(uid, ip);
      this.#added.set(uid, { pod, ip });
      for (const admit of this.#admits) await admit(pod, ip);
      return created;
    } catch (error) {
      this.#added.delete(uid);
      await this.#network.remove(uid).catch(() => undefined);
      this.#taken.delete(ip);
      throw error;
    }
  }

  async remove(uid: string, network: PodNetwork): Promise<void> {
    this.#added.delete(uid);
    await this.#network.remove(uid);
    this.#taken.delete(network.ip);
  }

  async close(): Promise<void> {
    this.#users--;
    if (this.#users > 0 || this.#taken.size > 0) return;
    this.#opened = null;
    await this.#network.close();
  }

  /**
   * Picks a free pod IP. The search starts at a hash of the pod's UID, so the same pod usually gets the same address
   * again.
   */
  #pick(uid: string): string {
    const start = createHash('sha256').update(uid).digest().readUInt16BE(0);
    for (let step = 0; step < 65536; step++) {
      const number = (start + step) % 65536;
      const last = number & 255;
      if (number < 256 || last === 0 || last === 255) continue;
      const candidate = this.#network.address(number);
      if (!this.#taken.has(candidate)) return candidate;
    }
    throw new RuntimeError('CreatePodSandboxError', 'no pod addresses are left');
  }
}

interface Left {
  readonly uid: string;
  readonly ip: string;
}

/**
 * Returns the pods that an earlier process recorded in a runtime's directory. Only pods with their own IP are included.
 */
export function podsIn(directory: string): Left[] {
  const folder = join(directory, 'sandboxes');
  if (!existsSync(folder)) return [];
  return readdirSync(folder)
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => {
      const text = readFileSync(join(folder, name), 'utf8');
      const { uid, hostNetwork, network } =
        parsedObject<{ readonly uid: string; readonly hostNetwork: boolean; readonly network: PodNetwork }>(text) ?? {};
      return uid === undefined || network === undefined || hostNetwork ? [] : [{ uid, ip: network.ip }];
    });
}
