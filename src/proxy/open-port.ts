import type { Clock, Timer } from '../base/clock.ts';
import { Balancer, endpointKey } from './balancer.ts';
import type { Place } from './candidates.ts';
import type { Endpoint } from './endpoints.ts';
import type { ListenerPlan } from './plan.ts';
import type { Listener, Sockets } from './sockets.ts';

/**
 * A listener that was just closed may hold its port for a moment longer. The first EADDRINUSE is therefore not
 * reported, and listening is retried after this delay.
 */
const QUIET_RETRY_MS = 50;
/** A port that another process holds is retried with exponential backoff. */
const FIRST_RETRY_MS = 1000;
const LONGEST_RETRY_MS = 60_000;

interface PortHost {
  /** Whether the client may use this address. */
  admits(client: string): boolean;
  place(client: string): Place | null;
  /** Whether the client may connect to the endpoint chosen for it. */
  allows(client: string, endpoint: Endpoint): boolean;
  /** Called at most once, if listening fails. */
  failed(error: NodeJS.ErrnoException): void;
}

/** Listens on one address and port until closed, retrying while the port is in use. */
export class OpenPort {
  readonly #balancer: Balancer;
  readonly #clock: Clock;
  readonly #sockets: Sockets;
  readonly #host: PortHost;
  #listener: Listener | null = null;
  #retry: Timer | null = null;
  #retryMs = QUIET_RETRY_MS;
  #reported = false;
  #closed = false;

  constructor(
    plan: ListenerPlan,
    { clock, sockets }: { readonly clock: Clock; readonly sockets: Sockets },
    host: PortHost,
  ) {
    this.#balancer = new Balancer(plan);
    this.#clock = clock;
    this.#sockets = sockets;
    this.#host = host;
    void this.#listen();
  }

  update(plan: ListenerPlan): void {
    this.#balancer.update(plan);
    const left = new Set(plan.endpoints.filter(({ ready, draining }) => ready || draining).map(endpointKey));
    this.#listener?.keep(({ address, port }) => left.has(`${address}:${port}`));
  }

  close(): void {
    this.#closed = true;
    this.#retry?.cancel();
    this.#listener?.close();
  }

  async #listen(): Promise<void> {
    const { plan } = this.#balancer;
    const route = { pick: (client: string) => this.#pick(client) };
    try {
      const { protocol } = plan;
      const sockets = this.#sockets;
      const listener = await (protocol === 'TCP' ? sockets.tcp(plan, route) : sockets.udp(plan, route, this.#clock));
      if (this.#closed) listener.close();
      else this.#listener = listener;
    } catch (error) {
      this.#failed(error as NodeJS.ErrnoException);
    }
  }

  #pick(client: string): ReturnType<Balancer['pick']> {
    if (!this.#host.admits(client)) return null;
    const place = this.#balancer.plan.placed ? this.#host.place(client) : null;
    const endpoint = this.#balancer.pick(client, place, this.#clock.monotonic());
    return endpoint === null || !this.#host.allows(client, endpoint) ? null : endpoint;
  }

  #failed(error: NodeJS.ErrnoException): void {
    if (this.#closed) return;
    const taken = error.code === 'EADDRINUSE';
    if (!(taken && this.#retryMs === QUIET_RETRY_MS) && !this.#reported) {
      this.#reported = true;
      this.#host.failed(error);
    }
    if (!taken) return;
    this.#retry = this.#clock.setTimer(this.#retryMs, () => void this.#listen());
    this.#retryMs = Math.min(Math.max(FIRST_RETRY_MS, this.#retryMs * 2), LONGEST_RETRY_MS);
  }
}
