import type { Clock, Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf, revisionOf } from '../../client/meta.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { DATA_POLICIES } from '../policy/index.ts';

/** The time between two checks, and so the time that a watch gets to deliver a change. */
const CHECK_EVERY_MS = 10_000;
/** The number of checks in a row that may end without an answer from the API server. */
const MAX_UNANSWERED = 2;
const READ_WITHIN_MS = 30_000;

interface CacheCheckOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly informers: InformerFactory;
  /** Called at most once. */
  readonly onStale: (reason: string) => void;
}

/** Names what a cache still lacks of an earlier read from the API server; undefined if it has caught up. */
type Comparison = () => string | undefined;

async function readLive({ client, informers }: CacheCheckOptions): Promise<Comparison> {
  const policies = informers.informer(DATA_POLICIES);
  const sets = informers.informer(STATEFUL_SETS);
  const cachedBefore = policies.list();
  const { items } = await client.list(DATA_POLICIES);
  const liveSets: KubeObject[] = [];
  for (const { metadata } of items) {
    try {
      liveSets.push(await client.get({ ...STATEFUL_SETS, namespace: metadata.namespace ?? '' }, metadata.name ?? ''));
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
  }
  const uids = new Set(items.map(({ metadata }) => metadata.uid));
  const deleted = cachedBefore.filter(({ metadata }) => !uids.has(metadata.uid));
  return () => {
    const policy =
      items.find((each) => revisionOf(each) > policies.revision) ??
      deleted.find((each) => policies.byKey(keyOf(each))?.metadata.uid === each.metadata.uid);
    if (policy !== undefined) return `DataPolicy ${keyOf(policy)}`;
    const set = liveSets.find((each) => revisionOf(each) > sets.revision);
    return set && `StatefulSet ${keyOf(set)}`;
  };
}

/**
 * Verifies that the controller's watches deliver, by comparing its caches with direct reads. A watch can stall without any error
 * while the Lease is still renewed over another connection. Returns the function that stops the checks.
 */
export function checkCaches(options: CacheCheckOptions): () => void {
  const { clock, onStale } = options;
  let stopped = false;
  const run = async (): Promise<void> => {
    for (let unanswered = 0; unanswered < MAX_UNANSWERED; ) {
      const comparison = await orNullAfter(READ_WITHIN_MS, readLive(options));
      await new Promise<void>((resolve) => startTimer(CHECK_EVERY_MS, resolve));
      const missed = comparison?.();
      if (missed !== undefined) return onStale(`a watch has missed a change of ${missed}`);
      unanswered = comparison === null ? unanswered + 1 : 0;
    }
    onStale('cannot verify the watches, because the API server does not respond');
  };
  let timer: Timer | undefined;
  const startTimer = (delayMs: number, callback: () => void): void => {
    timer?.cancel();
    if (!stopped) timer = clock.setTimer(delayMs, callback);
  };
  const orNullAfter = <T>(delayMs: number, answer: Promise<T>): Promise<T | null> =>
    new Promise((resolve) => {
      startTimer(delayMs, () => resolve(null));
      answer.then(resolve, () => resolve(null));
    });
  void run();
  return () => {
    stopped = true;
    timer?.cancel();
  };
}
