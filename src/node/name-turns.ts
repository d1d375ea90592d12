import type { PodWorker } from './pod/worker.ts';

/** Runs pods with the same name one at a time. A new pod waits until the previous one is fully cleaned up. */
export class NameTurns {
  readonly #byName = new Map<string, PodWorker[]>();
  readonly #run: (worker: PodWorker) => void;

  /** `run` starts a pod's worker. It must tolerate being called for a worker that is already running. */
  constructor(run: (worker: PodWorker) => void) {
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

  /** Removes the worker and runs the next one with the same name. */
  remove(worker: { readonly key: string }): void {
    const others = (this.#byName.get(worker.key) ?? []).filter((other) => other !== worker);
    if (others.length === 0) this.#byName.delete(worker.key);
    else {
      this.#byName.set(worker.key, others);
      this.#run(others[0]!);
    }
  }
}
