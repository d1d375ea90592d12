const FIRST_MS = 1000;
const LONGEST_MS = 15 * 60_000;

interface Failure {
  readonly delayMs: number;
  readonly at: number;
}

/**
 * Backoff before a failed pod is replaced: 1 s, doubling up to 15 min. Without it, a node that rejects pods would cause a tight
 * loop of creations.
 */
export class Failures {
  readonly #last = new Map<string, Failure>();

  waitMs(key: string, now: number): number {
    const last = this.#current(key, now);
    return last === undefined ? 0 : Math.max(0, last.at + last.delayMs - now);
  }

  record(key: string, now: number): void {
    const last = this.#current(key, now);
    this.#last.set(key, { delayMs: last === undefined ? FIRST_MS : Math.min(LONGEST_MS, last.delayMs * 2), at: now });
    for (const each of this.#last.keys()) this.#current(each, now);
  }

  /**
   * Returns the last failure recorded for `key`. A failure older than twice the maximum backoff is discarded instead.
   */
  #current(key: string, now: number): Failure | undefined {
    const last = this.#last.get(key);
    if (last === undefined || now - last.at <= 2 * LONGEST_MS) return last;
    this.#last.delete(key);
    return undefined;
  }
}
