import type { Clock } from '../../base/clock.ts';

export interface Flushable {
  flush(): void;
}

/**
 * Up to so many watchers are told before whoever wrote has his answer: operators read what they wrote from a cache that a watch
 * fills, and act twice where it lags behind.
 */
const FEW = 32;
/** A flush to more of them that took longer than this is followed by a pause. */
const CHEAP_MS = 2;
/** Pause per time of the last flush: readers of one process need about as long to read what was written. */
const PAUSE_FACTOR = 3;
const MAX_PAUSE_MS = 100;

/**
 * Writes what watchers have been told in this turn, once per watcher. With many watchers a flush costs much more than a
 * commit; then the next one waits in proportion, so that more events share each write and the server keeps most of its time
 * for requests.
 */
export class FlushQueue {
  readonly #clock: Clock;
  #dirty = new Set<Flushable>();
  #scheduled = false;
  #lastCostMs = 0;
  #lastJoined: { readonly parts: readonly Buffer[]; readonly bytes: Buffer } | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(stream: Flushable): void {
    this.#dirty.add(stream);
    if (this.#scheduled) return;
    this.#scheduled = true;
    // A commit tells all watchers first, then its writers.
    queueMicrotask(() => {
      if (this.#dirty.size <= FEW) this.#run();
      else this.#runLater();
    });
  }

  #runLater(): void {
    const run = (): void => this.#run();
    if (this.#lastCostMs > CHEAP_MS) this.#clock.setTimer(Math.min(this.#lastCostMs * PAUSE_FACTOR, MAX_PAUSE_MS), run);
    else this.#clock.defer(run);
  }

  remove(stream: Flushable): void {
    this.#dirty.delete(stream);
  }

  /** Concatenates frames. Neighbours in the queue usually have the same ones, and share the result. */
  join(parts: readonly Buffer[]): Buffer {
    if (parts.length === 1) return parts[0]!;
    const last = this.#lastJoined;
    if (last?.parts.length === parts.length && parts.every((part, i) => part === last.parts[i])) return last.bytes;
    this.#lastJoined = { parts, bytes: Buffer.concat(parts) };
    return this.#lastJoined.bytes;
  }

  #run(): void {
    const started = this.#clock.monotonic();
    const dirty = this.#dirty;
    this.#dirty = new Set();
    this.#scheduled = false;
    for (const stream of dirty) stream.flush();
    this.#lastJoined = null;
    // On a busy machine few take their time too, and for no fault of theirs.
    if (dirty.size <= FEW) return;
    // Sockets encrypt and write at the end of the turn.
    this.#clock.defer(() => {
      this.#lastCostMs = this.#clock.monotonic() - started;
    });
  }
}
