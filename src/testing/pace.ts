import { systemClock, type Timer } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { VirtualClock } from '../simulator/time/virtual-clock.ts';
import { clientThrough, type TimeFlow } from './time-flow.ts';
import type { Traffic } from './traffic.ts';

/** A virtual clock that calls `onWork` whenever work is scheduled. */
export class WakingClock extends VirtualClock {
  onWork: () => void = () => {};

  override setTimer(delayMs: number, callback: () => void): Timer {
    const timer = super.setTimer(delayMs, callback);
    this.onWork();
    return timer;
  }

  override defer(callback: () => void): void {
    super.defer(callback);
    this.onWork();
  }
}

/** The cluster yields to the event loop, and to other processes, after running for this long. */
const SLICE_MS = 5;
/**
 * Events that are due within this time run immediately, without a real timer. One API request involves several
 * simulated delays, and each is too short for a real timer.
 */
const LEAP_MS = 2;
/**
 * A sped-up clock falls behind when the process cannot run events fast enough. The clock later catches up by at most
 * this many real milliseconds.
 */
const MOST_BEHIND_MS = 50;
/**
 * The longest real time between two updates of the virtual clock. This limits how stale the clock is when an external
 * request arrives. A busy process may sleep slightly longer.
 */
const LONGEST_SLEEP_MS = 10;

/**
 * Advances virtual time automatically with the wall clock: at the same rate while an external client is active, and up to `speed`
 * times faster while all clients are idle.
 */
export class Pace implements TimeFlow {
  readonly #clock: WakingClock;
  readonly #traffic: Traffic;
  readonly #speed: number;
  /** The virtual time, in milliseconds since the epoch, up to which the clock may currently advance. */
  #allowedMs: number;
  #lastMs = performance.now();
  #timer: Timer | null = null;
  #soon: NodeJS.Immediate | null = null;
  #running = false;
  #stopped = false;
  #waiting = 0;
  /** Keeps the process alive while a call is awaited. No other part of a test cluster keeps the event loop running. */
  #alive: NodeJS.Timeout | null = null;

  constructor(clock: WakingClock, traffic: Traffic, speed: number) {
    this.#clock = clock;
    this.#traffic = traffic;
    this.#speed = speed;
    this.#allowedMs = Math.max(clock.now(), systemClock.now());
    clock.onWork = () => {
      if (!this.#running) this.#wake();
    };
    this.#wake();
  }

  #wake(): void {
    if (this.#soon !== null || this.#stopped) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#soon = setImmediate(() => {
      this.#soon = null;
      void this.#turn();
    });
  }

  #advance(): number {
    const speed = this.#traffic.quiet ? this.#speed : 1;
    const now = performance.now();
    this.#allowedMs += (now - this.#lastMs) * speed;
    this.#lastMs = now;
    if (this.#speed > 1)
      this.#allowedMs = Math.min(this.#allowedMs, this.#clock.now() + LEAP_MS + MOST_BEHIND_MS * speed);
    return speed;
  }

  async #turn(): Promise<void> {
    this.#running = true;
    const speed = this.#advance();
    const end = performance.now() + SLICE_MS;
    const untilMs = Math.max(this.#allowedMs, Math.min(this.#clock.next, this.#allowedMs + LEAP_MS));
    try {
      // Stop fast-forwarding as soon as the cluster sends a message to a client, so that the client has time to react.
      await this.#clock.run(untilMs, () => performance.now() > end || (speed > 1 && !this.#traffic.quiet));
    } finally {
      this.#running = false;
      this.#sleep(speed);
    }
  }

  #sleep(speed: number): void {
    if (this.#stopped) return;
    const waitMs = (this.#clock.next - this.#allowedMs - LEAP_MS) / speed;
    if (waitMs <= 0) {
      this.#wake();
      return;
    }
    this.#timer = systemClock.setTimer(Math.min(waitMs, LONGEST_SLEEP_MS), () => {
      this.#timer = null;
      void this.#turn();
    });
  }

  settle<T>(promise: Promise<T>): Promise<T> {
    this.#waiting++;
    this.#alive ??= setInterval(() => {}, 60_000);
    const done = (): void => {
      if (--this.#waiting > 0 || this.#alive === null) return;
      clearInterval(this.#alive);
      this.#alive = null;
    };
    promise.then(done, done);
    return promise;
  }

  /**
   * Wraps a client so that its calls and watch events slow the clock to real time, as an external client's do. This is
   * needed because the test might pass the client to an operator, which takes real time to react.
   */
  client(inner: Client): Client {
    const traffic = this.#traffic;
    return clientThrough(
      inner,
      (promise) => this.settle(traffic.during(promise)),
      ({ onEvents, onEnd }) => ({
        onEvents(events) {
          traffic.sent();
          onEvents(events);
        },
        onEnd,
      }),
    );
  }

  stop(): void {
    this.#stopped = true;
    this.#clock.onWork = () => {};
    this.#timer?.cancel();
    if (this.#soon !== null) clearImmediate(this.#soon);
    if (this.#alive !== null) clearInterval(this.#alive);
  }
}
