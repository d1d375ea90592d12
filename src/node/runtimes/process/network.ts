import { createHash } from 'node:crypto';
import type { PodTraffic } from '../../../api/shared/pod-traffic.ts';

export interface PodNetwork {
  readonly ip: string;
  /** Path of the network namespace, null for the host's. */
  readonly namespace: string | null;
}

/** Where a pod is plugged in. */
export interface Plug {
  /** The path of the pod's network namespace. */
  readonly namespace: string;
  /** The name of its link in the hub. */
  readonly link: string;
}

/** How pods get addresses. */
export interface Network {
  readonly mode: 'namespaces' | 'loopback';
  readonly description: string;
  /** The machine's link to the pods, which its firewall has to let in; null: they share its network. */
  readonly link: string | null;
  /** Null where pods share the host's network. */
  plugOf(uid: string): Plug | null;
  /** Whether a pod gets a TCP connection with an address of the machine. */
  reaches(uid: string, address: string, port: number): Promise<boolean | null>;
  /** Address of the machine as pods see it. Known once open. */
  readonly gateway: string;
  /** Once before use. `known`: an address that a pod has already. */
  open(known?: string | null): Promise<void>;
  /** Address number 0 to 65535 of the network. */
  address(number: number): string;
  /**
   * Takes a range for addresses of Services, which from now on are this machine's own: `wanted` (what it was before)
   * when nobody else has it. Once open.
   */
  serviceRange(wanted: string | null): Promise<string>;
  /** Whether an address is a pod's or the machine's own: who may talk to Services. */
  isInside(address: string): boolean;
  add(uid: string, ip: string): Promise<PodNetwork>;
  /** Gives a pod that runs since before this process its network back, where it was lost: `pid` is one of its processes. */
  restore(uid: string, ip: string, pid: number): Promise<void>;
  remove(uid: string): Promise<void>;
  /** What keeps rules of pods from being enforced here; null: nothing. Once there is a range for Services. */
  readonly withoutRules: string | null;
  /** Lets through for new connections of a pod what is said; null: everything. `nodes`: further addresses of the machine. */
  restrict(uid: string, traffic: PodTraffic | null, nodes: readonly string[]): Promise<void>;
  /** Takes away what is there of pods but these: a process that was killed may have had no time to write down that it made it. */
  sweep(uids: readonly string[]): Promise<void>;
  /** Gives back what the pods shared; call it when none is left. */
  close(): Promise<void>;
}

/** One address of 127.128.0.0/9 a pod (LOOPBACK_PODS: endpoints may have these), which programs get that ask for every one. */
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

  /** Of the lower half of 127.0.0.0/8, which pods do not have; clear of 127.0.0.0/16, where everybody listens. */
  serviceRange(): Promise<string> {
    return Promise.resolve(`127.${this.#base - 120}.0.0/16`);
  }

  /** Nobody else can reach these addresses. */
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
