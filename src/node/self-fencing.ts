import { promiseOf, SELF_FENCING } from '../api/shared/self-fencing.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { revisionOf } from '../client/meta.ts';
import type { KubeObject } from '../schema/object.ts';
import type { LeaseTerms } from './heartbeats.ts';
import type { Runtime } from './runtimes/runtime.ts';

/** By default, stateful pods may run for this long after each renewal of the node's Lease. */
const LEASE_MS = 40_000;
/** After the Lease expires, stateful pods get this fraction of its duration to stop. The runtime then kills them. */
const STOP_PART = 0.25;
/**
 * The fencing deadline, as a multiple of the Lease duration. The node promises in its Lease that its stateful pods will
 * have stopped this long after the last renewal. By default that is 60 s: 40 s for the Lease to expire, 10 s for the
 * pods to stop (STOP_PART), and 10 s for the runtime to kill them.
 */
const PROMISE_LEASES = 1.5;

interface SelfFencingOptions {
  readonly clock: Clock;
  readonly runtime: Runtime;
  /** How long stateful pods may run after the last accepted renewal was sent. Defaults to 40 s. */
  readonly leaseMs?: number;
  /** Stops the stateful pods. Resolves when none is running. */
  stop(graceMs: number): Promise<void>;
  /** Lets the stateful pods run again. */
  resume(): void;
  /** Terminates the stateful pods permanently, because replacements may have been started elsewhere. */
  giveUp(): void;
}

/**
 * Decides whether stateful pods (`isFencedPod`) may run on this node. With self-fencing on, they run only while the
 * node holds its Lease. Deadlines use the monotonic clock and count from when a renewal was sent, so they never expire
 * later than the control plane assumes.
 */
export class SelfFencing implements LeaseTerms {
  readonly #o: SelfFencingOptions;
  readonly #leaseMs: number;
  readonly #stopMs: number;
  #wanted = false;
  /** True if the stored Lease might hold a fencing deadline. The control plane could be relying on that deadline. */
  #promised = false;
  #open = true;
  #sentAt = Number.NEGATIVE_INFINITY;
  #timer: Timer | null = null;
  #stopped: Promise<void> = Promise.resolve();
  #yielded = false;
  /**
   * The resourceVersion of the Lease renewal in which the node acknowledged being fenced. A stateful pod with an older
   * resourceVersion may already have a replacement on another node.
   */
  acknowledged = 0;

  constructor(options: SelfFencingOptions) {
    this.#o = options;
    this.#leaseMs = options.leaseMs ?? LEASE_MS;
    this.#stopMs = this.#leaseMs * STOP_PART;
  }

  /** Whether stateful pods may start. */
  get open(): boolean {
    return this.#open;
  }

  /** Whether the runtime can enforce the deadline even if the agent is dead. */
  get possible(): boolean {
    return this.#o.runtime.watchdog !== undefined;
  }

  /**
   * Call this with the Node at registration. An earlier agent may have advertised a fencing deadline in the Lease, and
   * the control plane relies on that deadline until the Lease changes. Stateful pods are therefore blocked until the
   * first Lease renewal, even if self-fencing is now off.
   */
  begin(node: KubeObject): void {
    this.seen(node);
    if (this.possible) this.#open = false;
  }

  seen(node: KubeObject): void {
    this.#wanted = this.possible && node.metadata.annotations?.[SELF_FENCING] === 'true';
  }

  stop(): void {
    this.#timer?.cancel();
  }

  sending(): Readonly<Record<string, string | null>> {
    // The renewal may succeed even if its response is lost, so treat the deadline as advertised from now on.
    if (this.#wanted && !this.#promised) {
      this.#promised = true;
      this.#arm();
    }
    return { [SELF_FENCING]: this.#wanted ? String((this.#leaseMs * PROMISE_LEASES) / 1000) : null };
  }

  renewed(sentAt: number, lease: KubeObject): void {
    this.#sentAt = Math.max(this.#sentAt, sentAt);
    this.#promised = promiseOf(lease) !== null;
    if (this.#yielded) this.acknowledged = revisionOf(lease);
    this.#yielded = false;
    this.#arm();
    if (!this.#open && (!this.#promised || this.#left(this.#leaseMs) > 0)) {
      this.#open = true;
      this.#o.resume();
    }
  }

  async yield(): Promise<void> {
    this.#close();
    await this.#stopped;
    this.#o.giveUp();
    this.#yielded = true;
  }

  #left(ms: number): number {
    return this.#sentAt + ms - this.#o.clock.monotonic();
  }

  #arm(): void {
    // No renewal has been accepted yet, so keep any watchdog that an earlier agent armed.
    if (this.#sentAt === Number.NEGATIVE_INFINITY) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#o.runtime.watchdog?.(this.#promised ? this.#left(this.#leaseMs + this.#stopMs) : null);
    if (this.#promised)
      this.#timer = this.#o.clock.setTimer(Math.max(0, this.#left(this.#leaseMs)), () => this.#close());
  }

  #close(): void {
    if (!this.#open) return;
    this.#open = false;
    this.#stopped = this.#o.stop(Math.max(0, Math.min(this.#stopMs, this.#left(this.#leaseMs + this.#stopMs))));
  }
}
