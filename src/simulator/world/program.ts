import type { Clock, Timer } from '../../base/clock.ts';
import type { SeededRandom } from '../time/seeded-random.ts';

/**
 * Returns a promise that never settles. Each call creates a new promise, because a shared promise would keep every
 * waiter in memory.
 */
const never = (): Promise<never> => new Promise(() => {});

/**
 * A simulated OS process. It can be killed at any time, after which its timers do not fire, its calls never return, and it
 * receives nothing. Its wall clock may be off by `skewMs`.
 */
export class Program {
  readonly name: string;
  readonly clock: Clock;
  readonly random: SeededRandom;
  /** The offset of the program's wall clock. Monotonic time is unaffected. */
  skewMs = 0;
  #alive = true;
  readonly #onKill: (() => void)[] = [];

  constructor(name: string, clock: Clock, random: SeededRandom) {
    this.name = name;
    this.random = random;
    const own: Clock = {
      now: () => clock.now() + this.skewMs,
      monotonic: () => clock.monotonic(),
      setTimer: (delayMs, callback): Timer => clock.setTimer(delayMs, () => this.run(callback)),
      defer: (callback) => clock.defer(() => this.run(callback)),
    };
    this.clock = own;
  }

  get alive(): boolean {
    return this.#alive;
  }

  /** Runs the callback unless the program has been killed. */
  run(callback: () => void): void {
    if (this.#alive) callback();
  }

  onKill(callback: () => void): void {
    this.#onKill.push(callback);
  }

  kill(): void {
    if (!this.#alive) return;
    this.#alive = false;
    for (const callback of this.#onKill.splice(0)) callback();
  }

  /** Passes on the promise's result only if the program is still alive. */
  reply<T>(promise: Promise<T>): Promise<T> {
    if (!this.#alive) return never();
    return promise.then(
      (value) => (this.#alive ? value : never()),
      (error) => {
        if (this.#alive) throw error;
        return never();
      },
    );
  }

  /** Wraps an object for use by the program. Once the program is killed, method calls do nothing and never return. */
  guard<T extends object>(target: T): T {
    return new Proxy(target, {
      get: (object, property) => {
        const value = Reflect.get(object, property, object) as unknown;
        if (typeof value !== 'function') return value;
        return (...args: unknown[]) => {
          if (!this.#alive) return never();
          const result = (value as (...given: unknown[]) => unknown).apply(object, args);
          return result instanceof Promise ? this.reply(result) : result;
        };
      },
    });
  }
}
