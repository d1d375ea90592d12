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
  /** Runs `callback` once after `delayMs`; never before the current turn ends. Does not keep the process alive. */
  setTimer(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` after pending I/O of this turn: the way to batch work of one turn. */
  defer(callback: () => void): void;
  /**
   * True once work of this process has had its share of the turn: what can wait should be deferred, so that requests from
   * outside are heard. Absent where time does not pass by itself.
   */
  isTurnOver?(): boolean;
}

/** Resolves after `delayMs` of the clock's time. */
export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.setTimer(delayMs, resolve);
  });
}

/** Goes on by `defer` where this turn is over; null where there is nothing to wait for. */
export function nextTurn(clock: Clock): Promise<void> | null {
  return clock.isTurnOver?.() === true ? new Promise((resolve) => clock.defer(resolve)) : null;
}

const MAX_TIMER_MS = 2 ** 31 - 1;
/** Share of a turn: what a request from outside waits for is a few of them. */
const TURN_MS = 3;

let turnBegan: number | null = null;
const deferred: (() => void)[] = [];
let served = 0;
let behind = false;

/** Whether deferred work has had to wait for a later turn, and some is still in line. */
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

/** One step for each callback, with all that follows from it before the next; what the turn has no time for keeps its place. */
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

/** Real time. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  setTimer(delayMs, callback) {
    const handle = setTimeout(callback, Math.min(Math.max(0, delayMs), MAX_TIMER_MS));
    handle.unref();
    return { cancel: () => clearTimeout(handle) };
  },
  defer: (callback) => {
    // First: where it throws, as in a simulation, nothing may wait that nobody will serve.
    setImmediate(serve);
    deferred.push(callback);
  },
  isTurnOver,
};

/** Real time, for a program that has nothing else to do: unlike those of `systemClock`, its timers keep Node.js running. */
export const foregroundClock: Clock = {
  ...systemClock,
  setTimer(delayMs, callback) {
    const handle = setTimeout(callback, Math.min(delayMs, MAX_TIMER_MS));
    return { cancel: () => clearTimeout(handle) };
  },
};
