import type { Clock, Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf, revisionOf, splitKey } from '../../client/meta.ts';
import { listInPages } from '../../client/paged-list.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { setsOf } from '../base/data-policy.ts';
import { DATA_POLICIES } from '../policy/index.ts';

/**
 * The interval between two cache checks. A watch has this long to deliver a change before its cache counts as stale.
 */
const CHECK_EVERY_MS = 10_000;
/** The caches count as stale once this many checks in a row get no answer from the API server. */
const MAX_UNANSWERED = 2;
const READ_WITHIN_MS = 30_000;

interface CacheCheckOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly informers: InformerFactory;
  /** Called at most once. */
  readonly onStale: (reason: string) => void;
}

/**
 * Compares a cache with an earlier read from the API server, and names what the cache is missing. Undefined if the
 * cache has caught up.
 */
type Comparison = () => string | undefined;

/** Reduces an object to the fields that are needed to compare it with the cache later. */
const versionOf = (object: KubeObject) => ({
  key: keyOf(object),
  uid: object.metadata.uid,
  revision: revisionOf(object),
});

/** Rejects if a read takes too long. The limit is per read, because the number of reads grows with the number of policies. */
type Timely = <T>(read: Promise<T>) => Promise<T>;

async function readLive({ client, informers }: CacheCheckOptions, timely: Timely): Promise<Comparison> {
  const policies = informers.informer(DATA_POLICIES);
  const sets = informers.informer(STATEFUL_SETS);
  const cachedBefore = policies.list().map(versionOf);
  const withSets = (policy: KubeObject) => ({ ...versionOf(policy), names: setsOf(policy) });
  const { items } = await timely(listInPages(client, DATA_POLICIES, withSets));
  const liveSets: ReturnType<typeof versionOf>[] = [];
  for (const { key, names } of items) {
    const { namespace } = splitKey(key);
    for (const name of names)
      try {
        liveSets.push(versionOf(await timely(client.get({ ...STATEFUL_SETS, namespace }, name))));
      } catch (error) {
        if (!isStatus(error, 'NotFound')) throw error;
      }
  }
  const uids = new Set(items.map(({ uid }) => uid));
  const deleted = cachedBefore.filter(({ uid }) => !uids.has(uid));
  return () => {
    const policy =
      items.find(({ revision }) => revision > policies.revision) ??
      deleted.find(({ key, uid }) => policies.byKey(key)?.metadata.uid === uid);
    if (policy !== undefined) return `DataPolicy ${policy.key}`;
    const set = liveSets.find(({ revision }) => revision > sets.revision);
    return set && `StatefulSet ${set.key}`;
  };
}

/**
 * Detects stalled watches by regularly comparing the controller's caches with direct reads. A watch can stall without
 * any error, while the operator keeps renewing its leader Lease over another connection. Returns the function that
 * stops the checks.
 */
export function checkCaches(options: CacheCheckOptions): () => void {
  const { clock, onStale } = options;
  let stopped = false;
  const run = async (): Promise<void> => {
    for (let unanswered = 0; unanswered < MAX_UNANSWERED; ) {
      const comparison = await readLive(options, timely).catch(() => null);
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
  const timely: Timely = (read) =>
    new Promise((resolve, reject) => {
      startTimer(READ_WITHIN_MS, () => reject(new Error('no response')));
      read.then(resolve, reject);
    });
  void run();
  return () => {
    stopped = true;
    timer?.cancel();
  };
}
