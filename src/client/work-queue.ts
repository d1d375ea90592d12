import type { Clock, Timer } from '../base/clock.ts';

const BASE_DELAY_MS = 5;
const MAX_DELAY_MS = 1_000_000;
/** The number of keys started in one turn of the event loop before the queue yields. */
const KEYS_PER_TURN = 512;
const SETTLED = Promise.resolve();

export interface WorkQueueOptions {
  readonly clock: Clock;
  /**
   * The maximum number of keys handled concurrently. One key is never handled by two workers at once. If this is a
   * function, it is called each time the queue could start more keys.
   */
  readonly workers: number | (() => number);
  /**
   * Keeps slow keys from occupying all workers. Once a key has been in progress for `afterMs`, it stops counting
   * against `workers`, so another key can start. At most `limit` keys are exempt at a time.
   */
  readonly slowKeys?: { readonly afterMs: number; readonly limit: number };
  /**
   * Processes one key. This function must not reject: it has to catch its own errors and requeue the key if it wants a
   * retry.
   */
  readonly handle: (key: string) => Promise<void>;
  /** The initial and maximum delay of `addRateLimited`. Defaults: 5 ms and 1000 s. */
  readonly baseDelayMs?: number;
  readonly maxDelayMs?: number;
}

/**
 * A deduplicating work queue. A key is never handled concurrently with itself: if it is added while being handled, it is handled again
 * afterwards. The queue starts paused. Workers are promises; there are no threads and no polling.
 */
export class WorkQueue {
  readonly #options: WorkQueueOptions;
  /** Keys are handled in insertion order. */
  readonly #waiting = new Set<string>();
  readonly #handling = new Set<string>();
  readonly #slow = new Set<string>();
  readonly #dirty = new Set<string>();
  readonly #delayed = new Map<string, { readonly at: number; readonly timer: Timer }>();
  readonly #failures = new Map<string, number>();
  #running = false;
  #pumping = false;
  #begun = 0;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  /** The number of waiting keys, excluding those being handled or delayed. */
  get depth(): number {
    return this.#waiting.size;
  }

  start(): void {
    this.#running = true;
    this.#pump();
  }

  /** Stops the queue. Handlers that are already running finish, but waiting and delayed keys are dropped. */
  stop(): void {
    this.#running = false;
    for (const { timer } of this.#delayed.values()) timer.cancel();
    this.#delayed.clear();
    this.#waiting.clear();
    this.#dirty.clear();
  }

  add(key: string): void {
    if (this.#handling.has(key)) {
      this.#dirty.add(key);
      return;
    }
    this.#waiting.add(key);
    this.#pump();
  }

  /**
   * Adds the key after `delayMs`. If the key is already waiting for a delay, the earlier of the two due times applies.
   */
  addAfter(key: string, delayMs: number): void {
    if (delayMs <= 0) {
      this.add(key);
      return;
    }
    const at = this.#options.clock.monotonic() + delayMs;
    const pending = this.#delayed.get(key);
    if (pending !== undefined) {
      if (pending.at <= at) return;
      pending.timer.cancel();
    }
    const timer = this.#options.clock.setTimer(delayMs, () => {
      this.#delayed.delete(key);
      this.add(key);
    });
    this.#delayed.set(key, { at, timer });
  }

  /**
   * Adds the key after a delay that doubles with each call for that key, from `baseDelayMs` up to `maxDelayMs`.
   * `forget` resets the delay.
   */
  addRateLimited(key: string): void {
    const failures = this.#failures.get(key) ?? 0;
    this.#failures.set(key, failures + 1);
    const { baseDelayMs = BASE_DELAY_MS, maxDelayMs = MAX_DELAY_MS } = this.#options;
    this.addAfter(key, Math.min(maxDelayMs, baseDelayMs * 2 ** failures));
  }

  forget(key: string): void {
    this.#failures.delete(key);
  }

  /** Failures of this key since the last `forget`. */
  failures(key: string): number {
    return this.#failures.get(key) ?? 0;
  }

  #pump(): void {
    if (!this.#running || this.#pumping || this.#waiting.size === 0) return;
    this.#pumping = true;
    const { clock, workers, slowKeys } = this.#options;
    const run = (): void => {
      this.#pumping = false;
      const most =
        (typeof workers === 'number' ? workers : workers()) + Math.min(this.#slow.size, slowKeys?.limit ?? 0);
      while (this.#running && this.#handling.size < most) {
        const next = this.#waiting.values().next();
        if (next.done === true) return;
        if (clock.isTurnOver?.() === true) {
          this.#pumping = true;
          clock.defer(run);
          return;
        }
        this.#begin(next.value);
      }
    };
    // Call `run` asynchronously, so that all watch events of one store commit are queued first and handled in one pass.
    // - In real time (the clock has `isTurnOver`), wait for the next turn of the event loop. Under load, that batches
    //   several commits.
    // - In simulated time, use a microtask. After KEYS_PER_TURN keys, wait a turn so as not to starve the event loop.
    //
    // `SETTLED.then` is cheaper than `queueMicrotask`, which creates an async resource per call.
    if (this.#begun < KEYS_PER_TURN && clock.isTurnOver === undefined) void SETTLED.then(run);
    else clock.defer(run);
  }

  /** Counts the keys started since the event loop last processed I/O. */
  #countBegun(): void {
    if (this.#begun++ > 0) return;
    this.#options.clock.defer(() => {
      this.#begun = 0;
    });
  }

  #begin(key: string): void {
    this.#countBegun();
    this.#waiting.delete(key);
    this.#handling.add(key);
    const { clock, slowKeys } = this.#options;
    const timer =
      slowKeys &&
      clock.setTimer(slowKeys.afterMs, () => {
        this.#slow.add(key);
        this.#pump();
      });
    void this.#options.handle(key).then(() => {
      timer?.cancel();
      this.#slow.delete(key);
      this.#handling.delete(key);
      if (this.#dirty.delete(key) && this.#running) this.#waiting.add(key);
      this.#pump();
    });
  }
}
