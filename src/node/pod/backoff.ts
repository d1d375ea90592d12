const INITIAL_MS = 10_000;

/**
 * Crash and pull backoff (pkg/kubelet/kuberuntime/kuberuntime_manager.go). The first retry is immediate. The delay then
 * starts at 10 s and doubles up to `maxMs`. Each delay is counted from the failure. The backoff resets once a retry has
 * lasted more than twice `maxMs` without failing.
 */
export class RestartBackoff {
  readonly #maxMs: number;
  #delayMs = 0;
  #lastAt = 0;

  constructor(maxMs = 300_000) {
    this.#maxMs = maxMs;
  }

  get delayMs(): number {
    return this.#delayMs;
  }

  /** The earliest retry time after a failure at `failedAt`. Equals `failedAt` if there is no delay. */
  readyAt(failedAt: number): number {
    if (this.#delayMs === 0 || failedAt - this.#lastAt > 2 * this.#maxMs) return failedAt;
    return failedAt + this.#delayMs;
  }

  /** Records a retry at `now`, after the failure at `failedAt`. */
  retried(failedAt: number, now: number): void {
    const fresh = this.#delayMs === 0 || failedAt - this.#lastAt > 2 * this.#maxMs;
    this.#delayMs = Math.min(this.#maxMs, fresh ? INITIAL_MS : this.#delayMs * 2);
    this.#lastAt = now;
  }

  reset(): void {
    this.#delayMs = 0;
  }
}
