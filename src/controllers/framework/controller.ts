import type { Clock } from '../../base/clock.ts';
import type { AnyInformer } from '../../client/informer.ts';
import { WorkQueue, type WorkQueueOptions } from '../../client/work-queue.ts';
import { isStatus } from '../../schema/status.ts';

/** The interface that a controller exposes to the rest of the process. */
export interface Controller {
  readonly name: string;
  /** Resolves when the caches are synced and the workers are running. */
  start(): Promise<void>;
  stop(): void;
}

export interface ReconcileResult {
  /** Requeue the key after this delay. An event may requeue it earlier. */
  readonly requeueAfterMs?: number;
}

/** Optional hooks for metrics and logging. */
export interface ControllerHooks {
  /** Called before each reconcile pass. */
  began?(controller: string, key: string): void;
  /** Called after each pass with its duration (monotonic clock) and outcome. */
  reconciled?(controller: string, key: string, durationMs: number, outcome: 'done' | 'error' | 'stale'): void;
  error?(controller: string, key: string, error: unknown): void;
  depth?(controller: string, depth: number): void;
}

interface ReconcilerOptions {
  readonly name: string;
  readonly clock: Clock;
  readonly workers: WorkQueueOptions['workers'];
  /** Informers that must be synced before the first pass. */
  readonly informers: readonly AnyInformer[];
  readonly reconcile: (key: string) => Promise<ReconcileResult | undefined>;
  readonly hooks?: ControllerHooks | undefined;
  readonly baseDelayMs?: number;
  readonly maxDelayMs?: number;
}

/** Thrown by a pass whose caches do not show its own last writes yet. The pass is retried and does not count as a failure. */
export class StaleCache extends Error {}

/** A level-triggered controller: events enqueue keys, and `reconcile` brings each key's object to its desired state. */
export class Reconciler implements Controller {
  readonly name: string;
  readonly queue: WorkQueue;
  readonly #options: ReconcilerOptions;

  constructor(options: ReconcilerOptions) {
    this.name = options.name;
    this.#options = options;
    this.queue = new WorkQueue({
      clock: options.clock,
      workers: options.workers,
      handle: (key) => this.#handle(key),
      ...(options.baseDelayMs === undefined ? {} : { baseDelayMs: options.baseDelayMs }),
      ...(options.maxDelayMs === undefined ? {} : { maxDelayMs: options.maxDelayMs }),
    });
  }

  async start(): Promise<void> {
    await Promise.all(this.#options.informers.map((informer) => informer.start()));
    this.queue.start();
  }

  stop(): void {
    this.queue.stop();
  }

  async #handle(key: string): Promise<void> {
    const { clock, hooks, reconcile, name } = this.#options;
    const began = clock.monotonic();
    hooks?.began?.(name, key);
    try {
      const result = await reconcile(key);
      this.queue.forget(key);
      if (result?.requeueAfterMs !== undefined) this.queue.addAfter(key, result.requeueAfterMs);
      hooks?.reconciled?.(name, key, clock.monotonic() - began, 'done');
    } catch (error) {
      this.queue.addRateLimited(key);
      // A conflict or a replaced object also means that the pass read a stale cache, so neither is reported as an
      // error.
      const stale = error instanceof StaleCache || isStatus(error, 'Conflict') || isReplaced(error);
      hooks?.reconciled?.(name, key, clock.monotonic() - began, stale ? 'stale' : 'error');
      if (!stale) hooks?.error?.(name, key, error);
    }
    hooks?.depth?.(name, this.queue.depth);
  }
}

/**
 * Whether a patch failed because the object was deleted and recreated under the same name. If the patch specifies the
 * old UID, the API server reports this case as an Invalid error on `metadata.uid`.
 */
function isReplaced(error: unknown): boolean {
  return (
    isStatus(error, 'Invalid') && (error.status.details?.causes ?? []).some(({ field }) => field === 'metadata.uid')
  );
}
