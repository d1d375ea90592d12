import type { Clock } from '../../base/clock.ts';

export interface Flushable {
  flush(): void;
}

/**
 * If at most this many watchers have events waiting, the watch events of an API write are sent before the response to
 * that write. With more watchers, the response is sent first.
 *
 * Sending events first is preferred, because an operator may repeat a write that its informer cache does not show yet.
 */
const FEW = 32;
/**
 * If a flush to more than FEW watchers takes longer than this, the next such flush is postponed so that it batches more
 * events.
 */
const CHEAP_MS = 2;
/**
 * A postponed flush runs once no event has arrived for a while. That quiet period is the previous flush's duration
 * multiplied by this factor.
 */
const QUIET_FACTOR = 0.5;
/** The longest time that a flush is postponed, as a multiple of the previous flush's duration. */
const PAUSE_FACTOR = 3;
const MAX_PAUSE_MS = 100;
/** A pause is worth its delay if each watcher gets at least this many further events during it. */
const WORTHWHILE_EVENTS = 2;
/** After a pause that was not, this many flushes run without one. */
const PROMPT_FLUSHES = 15;

/**
 * Batches the watch events of one event loop turn, and then flushes them with one socket write per watcher. With many
 * watchers, a flush costs much more than a store commit. After an expensive flush, the queue therefore postpones the
 * next one while events keep arriving. Each socket write then carries more events, which leaves time to serve requests.
 */
export class FlushQueue {
  readonly #clock: Clock;
  #dirty = new Set<Flushable>();
  #scheduled = false;
  #lastCostMs = 0;
  #lastEndedAt = 0;
  #hasNewEvents = false;
  #batchedEvents = 0;
  #promptFlushesLeft = 0;
  #lastJoined: { readonly parts: readonly Buffer[]; readonly bytes: Buffer } | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(stream: Flushable): void {
    this.#dirty.add(stream);
    if (this.#scheduled) return;
    this.#scheduled = true;
    // A commit notifies all watchers before it acknowledges the writes, so this microtask runs before the write
    // responses are sent.
    queueMicrotask(() => {
      if (this.#dirty.size <= FEW) this.#run();
      else this.#runLater();
    });
  }

  /** Call when a stream that is already queued gets another event. */
  noteEvent(): void {
    this.#hasNewEvents = true;
    this.#batchedEvents++;
  }

  #runLater(): void {
    const isPrompt = this.#lastCostMs <= CHEAP_MS || this.#promptFlushesLeft > 0;
    this.#promptFlushesLeft = Math.max(0, this.#promptFlushesLeft - 1);
    if (isPrompt) this.#clock.defer(() => this.#run());
    else this.#runWhenQuiet(this.#clock.monotonic() + Math.min(this.#lastCostMs * PAUSE_FACTOR, MAX_PAUSE_MS));
  }

  #runWhenQuiet(deadline: number): void {
    this.#hasNewEvents = false;
    const now = this.#clock.monotonic();
    // Clients may stop sending API writes while they read the events of the previous flush. That pause must not be
    // mistaken for the end of a burst. Reading the events takes about as long as sending them did, so wait at least
    // that long after the previous flush ended.
    const quietAt = Math.max(now + this.#lastCostMs * QUIET_FACTOR, this.#lastEndedAt + this.#lastCostMs);
    this.#clock.setTimer(Math.min(quietAt, deadline) - now, () => {
      if (this.#hasNewEvents && this.#clock.monotonic() < deadline) return this.#runWhenQuiet(deadline);
      if (this.#batchedEvents < WORTHWHILE_EVENTS * this.#dirty.size) this.#promptFlushesLeft = PROMPT_FLUSHES;
      this.#run();
    });
  }

  remove(stream: Flushable): void {
    this.#dirty.delete(stream);
  }

  /**
   * Concatenates watch frames. The last result is cached, because the next watcher in the queue usually has the same
   * frames.
   */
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
    this.#batchedEvents = 0;
    for (const stream of dirty) stream.flush();
    this.#lastJoined = null;
    // Do not measure small flushes: on a busy host they can be slow for unrelated reasons.
    if (dirty.size <= FEW) return;
    // Measure the flush after this event loop turn, because sockets encrypt and send their data at the end of the turn.
    this.#clock.defer(() => {
      this.#lastEndedAt = this.#clock.monotonic();
      this.#lastCostMs = this.#lastEndedAt - started;
    });
  }
}
