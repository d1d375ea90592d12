import { WorkQueue, type WorkQueueOptions } from '../../client/work-queue.ts';
import { isStatus } from '../../schema/status.ts';

interface ReconcileQueueOptions extends Omit<WorkQueueOptions, 'handle'> {
  /** Reconciles one key. To requeue the key, return a delay in milliseconds. */
  readonly reconcile: (key: string) => Promise<number | undefined>;
  /** Called when a reconciliation fails. A conflict with another writer is routine, and is not reported. */
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/** A queue that retries a failed reconciliation with backoff. */
export function reconcileQueue({ reconcile, onError, ...options }: ReconcileQueueOptions): WorkQueue {
  const queue: WorkQueue = new WorkQueue({
    ...options,
    async handle(key) {
      try {
        const requeueMs = await reconcile(key);
        queue.forget(key);
        if (requeueMs !== undefined) queue.addAfter(key, requeueMs);
      } catch (error) {
        queue.addRateLimited(key);
        if (!isStatus(error, 'Conflict')) onError?.(key, error);
      }
    },
  });
  return queue;
}
