import { createHash } from 'node:crypto';
import type { PodTraffic } from '../../../api/shared/pod-traffic.ts';

export interface PodNetwork {
  readonly ip: string;
  /** Path of the network namespace, null for the host's. */
  readonly namespace: string | null;
}

/** A pod's attachment to the hub, the network namespace that holds the pod bridge. */
export interface Plug {
  /** The path of the pod's network namespace. */
  readonly namespace: string;
  /** The name of the pod's link in the hub. */
  readonly link: string;
}

/** A pod networking mode. */
export interface Network {
  readonly mode: 'namespaces' | 'loopback';
  readonly description: string;
  /**
   * The name of the host interface that leads to the pods. The host's firewall must allow traffic on this interface.
   * Null if pods share the host's network.
   */
  readonly link: string | null;
  /** Returns the pod's attachment to the hub, or null if pods share the host's network. */
  plugOf(uid: string): Plug | null;
  /** Whether a pod can open a TCP connection to a host address. Null if the test was inconclusive. */
  reaches(uid: string, address: string, port: number): Promise<boolean | null>;
  /** The host's address on the pod network. Valid after `open`. */
  readonly gateway: string;
  /** Call once before use. `known` is an existing pod's IP, if any. The network tries to reuse that IP's subnet. */
  open(known?: string | null): Promise<void>;
  /** The address with index `number` (0 to 65535) in the pod network. */
  address(number: number): string;
  /**
   * Claims a Service IP range and assigns it to this host. `wanted` is the previous range, which is reused if it is
   * free. Call after `open`.
   */
  serviceRange(wanted: string | null): Promise<string>;
  /** Whether an address belongs to a pod or to the host, and so may use Services. */
  isInside(address: string): boolean;
  add(uid: string, ip: string): Promise<PodNetwork>;
  /** Restores the network of an adopted pod if it was lost. `pid` is one of the pod's processes. */
  restore(uid: string, ip: string, pid: number): Promise<void>;
  remove(uid: string): Promise<void>;
  /** Why pod firewall rules cannot be enforced here, or null if they can. Valid after `serviceRange`. */
  readonly withoutRules: string | null;
  /** Limits a pod's new connections to `traffic`; null allows all. `nodes` lists additional host addresses. */
  restrict(uid: string, traffic: PodTraffic | null, nodes: readonly string[]): Promise<void>;
  /**
   * Removes the networks of all pods that are not in `uids`. A killed Perdure process may have created a pod's network
   * without recording it.
   */
  sweep(uids: readonly string[]): Promise<void>;
  /** Releases the resources that the pods shared. Call it when no pod is left. */
  close(): Promise<void>;
}

/**
 * Gives each pod an address in 127.128.0.0/9 (LOOPBACK_PODS). Unlike other loopback addresses, these are allowed in
 * Service endpoints. If a process asks to listen on 0.0.0.0, it gets its pod's address instead.
 */
export class LoopbackNetwork implements Network {
  readonly mode = 'loopback';
  readonly link = null;
  readonly withoutRules = 'pods use the host network';
  readonly description = 'each pod has its own address in 127.0.0.0/8 on the host (POD_IP), and binds ports only on it';
  readonly #base: number;

  constructor(instance: string) {
    this.#base = 128 + (createHash('sha256').update(instance).digest()[0]! % 120);
  }

  get gateway(): string {
    return this.address(1);
  }

  open(): Promise<void> {
    return Promise.resolve();
  }

  address(number: number): string {
    return `127.${this.#base}.${number >> 8}.${number & 255}`;
  }

  /** A range in the lower half of 127.0.0.0/8, which pods do not use. It avoids 127.0.0.0/16, where host services listen. */
  serviceRange(): Promise<string> {
    return Promise.resolve(`127.${this.#base - 120}.0.0/16`);
  }

  /** Always true, because loopback addresses are unreachable from other hosts. */
  isInside(): boolean {
    return true;
  }

  add(_uid: string, ip: string): Promise<PodNetwork> {
    return Promise.resolve({ ip, namespace: null });
  }

  restore(): Promise<void> {
    return Promise.resolve();
  }

  plugOf(): null {
    return null;
  }

  reaches(): Promise<boolean> {
    return Promise.resolve(true);
  }

  restrict(): Promise<void> {
    return Promise.resolve();
  }

  sweep(): Promise<void> {
    return Promise.resolve();
  }

  remove(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
