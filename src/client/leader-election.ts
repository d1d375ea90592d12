import type { Clock, Timer } from '../base/clock.ts';
import { rfc3339Micro } from '../base/time.ts';
import type { KubeObject } from '../schema/object.ts';
import { isStatus } from '../schema/status.ts';
import type { Client } from './client.ts';
import { LEASES } from './resources.ts';

export interface LeaderElectionOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly namespace: string;
  readonly name: string;
  /** Unique among the candidates. */
  readonly identity: string;
  /** How long other candidates wait after the last observed renewal. Default: 15 s. */
  readonly leaseMs?: number;
  /** How long a leader keeps leading without a successful renewal. Must be less than leaseMs. Default: 10 s. */
  readonly renewDeadlineMs?: number;
  /** The interval between attempts. Default: 2 s. */
  readonly retryMs?: number;
  onStarted(): void;
  onStopped(): void;
  /** Called when the Lease cannot be read or written. The election keeps retrying. */
  onError?(error: unknown): void;
}

interface Lease extends KubeObject {
  readonly spec?: {
    readonly holderIdentity?: string;
    readonly leaseDurationSeconds?: number;
    readonly acquireTime?: string;
    readonly renewTime?: string;
    readonly leaseTransitions?: number;
  };
}

/**
 * Elects at most one leader among several processes, using a Lease (coordination.k8s.io/v1). Clocks of different hosts
 * are never compared. Instead, each candidate notes when it last saw the Lease change, and measures the expiry from
 * then.
 */
export class LeaderElection {
  readonly #o: Required<LeaderElectionOptions>;
  #timer: Timer | null = null;
  #leading = false;
  /**
   * Incremented by `#release`, to cancel any `#round` in flight. A round that finds the value changed neither takes
   * leadership nor schedules another round.
   */
  #epoch = 0;
  #seen = { record: '', at: 0 };
  /** Ends leadership if the lease is not renewed in time, even while a request is still in flight. */
  #deadline: Timer | null = null;
  /** The Lease as this process last wrote it. Renewal needs no read unless another process has written it since. */
  #held: Lease | null = null;

  constructor(options: LeaderElectionOptions) {
    this.#o = { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2_000, onError() {}, ...options };
  }

  get leading(): boolean {
    return this.#leading;
  }

  start(): void {
    void this.#round();
  }

  /** Releases the lease, so that other candidates need not wait for it to expire. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    await this.#release();
  }

  /** Releases the lease, and rejoins the election after a pause long enough for any other candidate to take over. */
  async resign(): Promise<void> {
    if (!this.#leading) return;
    this.#timer?.cancel();
    this.#timer = this.#o.clock.setTimer(this.#o.leaseMs + 2 * this.#o.retryMs, () => void this.#round());
    await this.#release();
  }

  async #release(): Promise<void> {
    this.#epoch++;
    if (!this.#leading) return;
    this.#lose();
    try {
      const lease = await this.#get();
      if (lease?.spec?.holderIdentity !== this.#o.identity) return;
      await this.#o.client.update(this.#target, {
        ...lease,
        spec: { ...lease.spec, holderIdentity: '', leaseDurationSeconds: 1 },
      });
    } catch {
      // A failed release can be ignored, because the lease will expire anyway.
    }
  }

  get #target() {
    return { ...LEASES, namespace: this.#o.namespace };
  }

  async #round(): Promise<void> {
    const epoch = this.#epoch;
    const began = this.#o.clock.monotonic();
    const held = await this.#tryToHold().catch((error: unknown) => {
      // A conflict only means that another candidate won the race.
      if (!isStatus(error, 'Conflict') && !isStatus(error, 'AlreadyExists')) this.#o.onError(error);
      return false;
    });
    if (epoch !== this.#epoch) return;
    if (held) this.#lead(began);
    this.#timer = this.#o.clock.setTimer(this.#o.retryMs, () => void this.#round());
  }

  /** Records that the lease was held at `sinceMs` (monotonic clock), and leads until the renew deadline. */
  #lead(sinceMs: number): void {
    const { clock, renewDeadlineMs, onStarted } = this.#o;
    const leftMs = sinceMs + renewDeadlineMs - clock.monotonic();
    if (leftMs <= 0) return;
    this.#deadline?.cancel();
    this.#deadline = clock.setTimer(leftMs, () => this.#lose());
    if (this.#leading) return;
    this.#leading = true;
    onStarted();
  }

  #lose(): void {
    this.#deadline?.cancel();
    this.#leading = false;
    this.#o.onStopped();
  }

  async #get(): Promise<Lease | null> {
    try {
      return await this.#o.client.get<Lease>(this.#target, this.#o.name);
    } catch (error) {
      if (isStatus(error, 'NotFound')) return null;
      throw error;
    }
  }

  async #tryToHold(): Promise<boolean> {
    const { client, clock, identity, leaseMs, name, namespace } = this.#o;
    const now = rfc3339Micro(clock.now());
    const held = { holderIdentity: identity, leaseDurationSeconds: Math.ceil(leaseMs / 1000), renewTime: now };
    const known = this.#held;
    this.#held = null;
    if (known !== null) {
      try {
        this.#held = await client.update<Lease>(this.#target, { ...known, spec: { ...known.spec, ...held } });
        return true;
      } catch {
        // Another process wrote the Lease, or the outcome of this update is unknown: read it again.
      }
    }
    const lease = await this.#get();
    if (lease === null) {
      const spec = { ...held, acquireTime: now, leaseTransitions: 0 };
      this.#held = await client.create<Lease>(this.#target, {
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata: { name, namespace },
        spec,
      });
      return true;
    }
    const spec = lease.spec ?? {};
    const mine = spec.holderIdentity === identity;
    if (!mine && (spec.holderIdentity ?? '') !== '' && !this.#hasExpired(spec)) return false;
    const next = mine
      ? { ...spec, ...held }
      : { ...spec, ...held, acquireTime: now, leaseTransitions: (spec.leaseTransitions ?? 0) + 1 };
    this.#held = await client.update<Lease>(this.#target, { ...lease, spec: next });
    return true;
  }

  #hasExpired(spec: NonNullable<Lease['spec']>): boolean {
    const now = this.#o.clock.monotonic();
    const record = JSON.stringify(spec);
    if (record !== this.#seen.record) {
      this.#seen = { record, at: now };
      return false;
    }
    return now - this.#seen.at >= (spec.leaseDurationSeconds ?? this.#o.leaseMs / 1000) * 1000;
  }
}
