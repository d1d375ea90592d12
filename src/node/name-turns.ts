import type { Clock, Timer } from '../base/clock.ts';
import type { PodWorker } from './pod/worker.ts';

/** A process that outlives SIGKILL for this long hangs in the kernel, as on a stalled disk, and runs no more code. */
const HUNG_MS = 10_000;

type Named = Pick<PodWorker, 'key'>;

/** Runs pods with the same name one at a time. A new pod waits until the previous one is fully cleaned up, or hangs. */
export class NameTurns {
  readonly #byName = new Map<string, PodWorker[]>();
  readonly #limits = new Map<Named, Timer>();
  readonly #clock: Clock;
  readonly #run: (worker: PodWorker) => void;

  /** `run` starts a pod's worker. It must tolerate being called for a worker that is already running. */
  constructor(clock: Clock, run: (worker: PodWorker) => void) {
    this.#clock = clock;
    this.#run = run;
  }

  add(worker: PodWorker): void {
    const others = this.#byName.get(worker.key);
    if (others === undefined) this.#byName.set(worker.key, [worker]);
    else others.push(worker);
  }

  /** Runs the worker, unless an earlier pod with the same name is still on the node. */
  offer(worker: PodWorker): void {
    if (this.#byName.get(worker.key)?.[0] === worker) this.#run(worker);
  }

  offerAll(): void {
    for (const [first] of this.#byName.values()) this.#run(first!);
  }

  /** Ends the turn of a pod that has left the API, and is killed within `graceMs`. A kubelet would not wait for it at all. */
  limit(worker: PodWorker, graceMs: number): void {
    if (this.#limits.has(worker)) return;
    this.#limits.set(
      worker,
      this.#clock.setTimer(graceMs + HUNG_MS, () => this.remove(worker)),
    );
  }

  stop(): void {
    for (const timer of this.#limits.values()) timer.cancel();
  }

  /** Removes the worker and runs the next one with the same name. */
  remove(worker: Named): void {
    this.#limits.get(worker)?.cancel();
    this.#limits.delete(worker);
    const others = (this.#byName.get(worker.key) ?? []).filter((other) => other !== worker);
    if (others.length === 0) this.#byName.delete(worker.key);
    else {
      this.#byName.set(worker.key, others);
      this.#run(others[0]!);
    }
  }
}
