import type { Clock, Timer } from '../../base/clock.ts';

class Scheduled implements Timer {
  /** Microseconds since the start. */
  readonly at: number;
  readonly sequence: number;
  callback: (() => void) | null;

  constructor(at: number, sequence: number, callback: () => void) {
    this.at = at;
    this.sequence = sequence;
    this.callback = callback;
  }

  cancel(): void {
    this.callback = null;
  }
}

/** 2026-01-01T00:00:00Z, the default start of virtual time. */
export const EPOCH_MS = 1_767_225_600_000;

/**
 * `nextTick` is looked up only once, because reading a property of `process` takes as long as running a simulated
 * event.
 */
const { nextTick } = process;

/** The tolerance for floating-point error in `wholeUs`, so that 3.00000001 µs is not rounded up to 4. */
const ROUNDING_US = 1e-4;

/**
 * Rounds a delay up to whole microseconds. Any positive delay becomes at least 1 µs, however small it is. Otherwise a
 * timer could fire before its deadline.
 */
const wholeUs = (delayMs: number): number => (delayMs > 0 ? Math.max(1, Math.ceil(delayMs * 1000 - ROUNDING_US)) : 0);

/** More consecutive events than this at one virtual instant are treated as an infinite loop. */
const MOST_EVENTS_AT_ONE_MOMENT = 1_000_000;

/**
 * A clock that advances only when there is nothing left to run. Events run in time order, with ties in scheduling order, and the
 * microtask queue drains between events. It never waits in real time.
 */
export class VirtualClock implements Clock {
  readonly #start: number;
  /**
   * The time since the start, in whole microseconds. An integer is used because a sum of fractional milliseconds would
   * depend on the order of addition.
   */
  #nowUs = 0;
  #sequence = 0;
  /** Binary heap by (at, sequence). */
  readonly #heap: Scheduled[] = [];
  /** Deferred callbacks for the current instant, which run before any timer. */
  #deferred: (() => void)[] = [];
  #running = false;
  #atOneMoment = 0;
  /** Events run so far. */
  steps = 0;

  constructor(startMs = EPOCH_MS) {
    this.#start = startMs;
  }

  now(): number {
    // Whole milliseconds, like a real wall clock.
    return this.#start + Math.floor(this.#nowUs / 1000);
  }

  monotonic(): number {
    return this.#nowUs / 1000;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const at = this.#nowUs + wholeUs(delayMs);
    const scheduled = new Scheduled(at, this.#sequence++, callback);
    this.#push(scheduled);
    return scheduled;
  }

  defer(callback: () => void): void {
    this.#deferred.push(callback);
  }

  /** The time of the next event, in milliseconds since the epoch. Infinity if no event is scheduled. */
  get next(): number {
    return this.#start + this.#nextUs() / 1000;
  }

  #nextUs(): number {
    if (this.#deferred.length > 0) return this.#nowUs;
    while (this.#heap.length > 0 && this.#heap[0]!.callback === null) this.#pop();
    return this.#heap[0]?.at ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Runs events up to and including `untilMs` (on the `now()` scale), or until `stop` returns true after an event. The clock is
   * then at `untilMs`, or at the last event if stopped. Rejects with any error that an event throws.
   */
  run(untilMs: number, stop: () => boolean = () => false): Promise<void> {
    if (this.#running) return Promise.reject(new Error('the virtual clock runs already'));
    this.#running = true;
    const untilUs = Math.floor((untilMs - this.#start) * 1000);
    return new Promise((resolve, reject) => {
      const end = (settle: () => void): void => {
        this.#running = false;
        settle();
      };
      // Wait for all of an event's promise callbacks before running the next event. To do so, queue a microtask that
      // calls nextTick. Node.js runs that tick once the microtask queue is empty. The event loop does not advance
      // meanwhile, so no real I/O or timer can run between two events.
      const tick = (): void => nextTick(step);
      const settled = Promise.resolve();
      const afterMicrotasks = (): void => {
        void settled.then(tick);
      };
      const step = (): void => {
        try {
          if (stop()) {
            end(resolve);
            return;
          }
          const callback = this.#take(untilUs);
          if (callback === null) {
            if (Number.isFinite(untilUs)) this.#nowUs = Math.max(this.#nowUs, untilUs);
            end(resolve);
            return;
          }
          this.steps++;
          callback();
        } catch (error) {
          end(() => reject(error));
          return;
        }
        afterMicrotasks();
      };
      afterMicrotasks();
    });
  }

  /** Runs events until the promise settles, and returns its result. Rejects if no events remain and it is still pending. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const mark = (): void => {
      settled = true;
    };
    promise.then(mark, mark);
    await this.run(Number.POSITIVE_INFINITY, () => settled);
    if (!settled) throw new Error('nothing is left to happen, and what is awaited has not happened');
    return promise;
  }

  #take(untilUs: number): (() => void) | null {
    if (this.#deferred.length > 0) {
      this.#watchForLoops();
      return this.#deferred.shift()!;
    }
    const at = this.#nextUs();
    if (at > untilUs || at === Number.POSITIVE_INFINITY) return null;
    if (at > this.#nowUs) {
      this.#nowUs = at;
      this.#atOneMoment = 0;
    }
    this.#watchForLoops();
    return this.#pop().callback;
  }

  #watchForLoops(): void {
    if (++this.#atOneMoment > MOST_EVENTS_AT_ONE_MOMENT) {
      throw new Error(`time stands still: ${MOST_EVENTS_AT_ONE_MOMENT} events at one moment`);
    }
  }

  #push(scheduled: Scheduled): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(scheduled);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!before(scheduled, heap[parent]!)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = scheduled;
  }

  #pop(): Scheduled {
    const heap = this.#heap;
    const top = heap[0]!;
    const last = heap.pop()!;
    if (heap.length === 0) return top;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++;
      if (!before(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return top;
  }
}

function before(a: Scheduled, b: Scheduled): boolean {
  return a.at < b.at || (a.at === b.at && a.sequence < b.sequence);
}
