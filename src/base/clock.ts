/** A pending timer; cancelling twice is harmless. */
export interface Timer {
  cancel(): void;
}

/**
 * The only source of time. Wall time is milliseconds since the epoch; monotonic time is
 * milliseconds since an arbitrary origin and never jumps.
 */
export interface Clock {
  now(): number;
  monotonic(): number;
  /**
   * Runs `callback` once after `delayMs`, but never in the current event loop turn. The timer does not keep the process
   * alive.
   */
  setTimer(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` after this turn's pending I/O. Use it to batch the work of one turn. */
  defer(callback: () => void): void;
  /**
   * True once internal work, such as that of controllers, has used up its time slice in this event loop turn. The
   * caller should then `defer` work that can wait, so that external requests are served. Simulated clocks omit this
   * method.
   */
  isTurnOver?(): boolean;
}

/** Resolves after `delayMs` of the clock's time. */
export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.setTimer(delayMs, resolve);
  });
}

/**
 * Lets long-running work yield to the event loop. If this turn's time slice is used up, returns a promise that resolves
 * when the work may continue. Otherwise returns null, and the caller can continue at once.
 */
export function nextTurn(clock: Clock): Promise<void> | null {
  return clock.isTurnOver?.() === true ? new Promise((resolve) => clock.defer(resolve)) : null;
}

const MAX_TIMER_MS = 2 ** 31 - 1;
/**
 * The time that internal work may use per event loop turn. Under load, an external request is delayed by a few such
 * time slices.
 */
const TURN_MS = 3;

let turnBegan: number | null = null;
const deferred: (() => void)[] = [];
let served = 0;
let behind = false;

/** Whether there is a backlog of deferred work that was pushed to a later turn. */
export const isBehind = (): boolean => behind;

function isTurnOver(): boolean {
  const now = performance.now();
  if (turnBegan !== null) return now - turnBegan > TURN_MS;
  turnBegan = now;
  setImmediate(() => {
    turnBegan = null;
  });
  return false;
}

/**
 * Runs the next deferred callback. Each call runs only one callback, so that the callback's microtasks finish before
 * the next callback starts. If this turn's time slice is used up, the callback waits for a later turn.
 */
function serve(): void {
  if (isTurnOver()) {
    behind = true;
    setImmediate(serve);
    return;
  }
  const callback = deferred[served]!;
  served++;
  if (served === deferred.length) behind = false;
  if (served === deferred.length || served === 1024) {
    deferred.splice(0, served);
    served = 0;
  }
  callback();
}

/** The real clock. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  setTimer(delayMs, callback) {
    const handle = setTimeout(callback, Math.min(Math.max(0, delayMs), MAX_TIMER_MS));
    handle.unref();
    return { cancel: () => clearTimeout(handle) };
  },
  defer: (callback) => {
    // Call `setImmediate` first, because a simulation replaces it with a function that throws. In the opposite order,
    // the exception would leave the callback in `deferred` with no `serve` call scheduled to run it.
    setImmediate(serve);
    deferred.push(callback);
  },
  isTurnOver,
};

/**
 * Like `systemClock`, but a pending timer keeps the Node.js process running. Use this clock in a process that would
 * otherwise exit while it waits.
 */
export const foregroundClock: Clock = {
  ...systemClock,
  setTimer(delayMs, callback) {
    const handle = setTimeout(callback, Math.min(delayMs, MAX_TIMER_MS));
    return { cancel: () => clearTimeout(handle) };
  },
};
