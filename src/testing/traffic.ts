import type { Exchange } from '../apiserver/http/exchange.ts';

/** Real milliseconds that an external client gets to react to a message before it counts as idle. */
const QUIET_MS = 50;

/**
 * Tracks whether external clients are talking to a test cluster. They run in real time, so the cluster's clock is sped
 * up only while they are idle.
 */
export class Traffic {
  #inFlight = 0;
  #lastMs = Number.NEGATIVE_INFINITY;

  /** Marks a request as in flight until the returned function is called. That function is idempotent. */
  begin(): () => void {
    this.#inFlight++;
    this.sent();
    let open = true;
    return () => {
      if (!open) return;
      open = false;
      this.#inFlight--;
      this.sent();
    };
  }

  /** Records that a client was sent something to which it may react. */
  sent(): void {
    this.#lastMs = performance.now();
  }

  /** Whether all clients are idle. Open streams such as watches and logs count as activity only when data is written to them. */
  get quiet(): boolean {
    return this.#inFlight === 0 && performance.now() - this.#lastMs > QUIET_MS;
  }

  during<T>(promise: Promise<T>): Promise<T> {
    const end = this.begin();
    promise.then(end, end);
    return promise;
  }

  /**
   * The API server calls this hook for each request. The request counts as in flight until it ends or becomes a stream.
   */
  readonly onRequest = (exchange: Exchange): (() => void) => {
    const end = this.begin();
    const stream = exchange.stream.bind(exchange);
    exchange.stream = (...args) => {
      end();
      const out = stream(...args);
      const write = out.write.bind(out);
      out.write = (chunk) => {
        this.sent();
        return write(chunk);
      };
      return out;
    };
    // The API server normally calls the returned `end` when the request's handler finishes. If the server dies, the
    // handler never finishes, so also call `end` when the exchange closes.
    exchange.onClose(end);
    return end;
  };
}
