import { setTimeout as pause } from 'node:timers/promises';

/** Long enough for a busy host. */
export const DEADLINE_MS = 240_000;

/**
 * Repeats `check` until it neither throws nor returns false, and returns its value. The pauses grow with the time that a check takes,
 * so that an expensive one does not starve what it waits for. No check is still running when the deadline is reported.
 */
export async function until<T>(what: string, check: () => Promise<T | false>, timeoutMs = DEADLINE_MS): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const started = performance.now();
    let cause = '';
    try {
      const value = await check();
      if (value !== false) return value;
    } catch (error) {
      cause = `: ${error.message}`;
    }
    if (started > deadline) throw new Error(`waited ${timeoutMs / 1000} s until ${what}${cause}`);
    await pause(400 + Math.min(3000, performance.now() - started));
  }
}

export const succeeds = (promise: Promise<unknown>): Promise<boolean> =>
  promise.then(
    () => true,
    () => false,
  );
