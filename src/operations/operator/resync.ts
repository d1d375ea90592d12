import type { Clock } from '../../base/clock.ts';
import type { Informer } from '../../client/informer.ts';
import { reconcileQueue } from '../base/reconcile-queue.ts';

const LONGEST_RETRY_MS = 30_000;
const KEY = 'all';

interface ResyncOptions {
  readonly clock: Clock;
  /** Changes seen by these informers trigger a call to `pass`. The caller starts and stops the informers. */
  readonly informers: readonly Informer[];
  /** `pass` is also called at this interval, in case a watch has stalled. */
  readonly everyMs: number;
  readonly pass: () => Promise<void>;
  readonly onError: (error: Error) => void;
}

/** Runs one reconcile function on events and periodically, with backoff after a failure. Returns the function that stops it. */
export function resync({ clock, informers, everyMs, pass, onError }: ResyncOptions): () => void {
  const queue = reconcileQueue({
    ...{ clock, workers: 1, maxDelayMs: LONGEST_RETRY_MS },
    reconcile: () => pass().then(() => everyMs),
    onError: (_, error) => onError(error as Error),
  });
  const add = (): void => queue.add(KEY);
  for (const informer of informers)
    informer.on({
      add,
      delete: add,
      // Skip updates that change neither the generation nor the annotations, such as status updates. For kinds without
      // a generation, every update triggers a pass.
      update({ metadata }, before) {
        const { generation, annotations } = before.metadata;
        const isSame = JSON.stringify(annotations) === JSON.stringify(metadata.annotations);
        if (generation === undefined || generation !== metadata.generation || !isSame) add();
      },
    });
  add();
  queue.start();
  return () => queue.stop();
}
