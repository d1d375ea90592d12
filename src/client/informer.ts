import type { Clock, Timer } from '../base/clock.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Client, Target, WatchEvent } from './client.ts';
import { BY_NAMESPACE, IndexedStore, type IndexFunction } from './indexed-store.ts';
import { keyOf, objectKey, revisionOf } from './meta.ts';
import { ReconnectBackoff } from './reconnect-backoff.ts';

interface InformerHandlers<T> {
  add?(object: T): void;
  update?(object: T, previous: T): void;
  delete?(object: T): void;
}

/** The part of an informer's interface that does not depend on the object type. */
export interface AnyInformer {
  readonly target: Target;
  readonly revision: number;
  readonly synced: boolean;
  byKey(key: string): KubeObject | undefined;
  start(): Promise<void>;
  stop(): void;
  addIndex(name: string, of: IndexFunction<KubeObject>): void;
}

export type InformerSource = Pick<Client, 'list' | 'watch'>;

export interface InformerSelection {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

/**
 * A local, indexed cache of one resource, kept current by list and watch. Handlers run synchronously when an event arrives, after the store
 * and its indexes are updated. Objects are shared and frozen.
 *
 * A broken watch resumes from the last revision seen. If that revision is compacted (410), the informer relists and reports the differences
 * to the handlers. Retry delays use the injected clock.
 */
export class Informer<T extends KubeObject = KubeObject> implements AnyInformer {
  readonly target: Target;
  readonly #client: InformerSource;
  readonly #clock: Clock;
  readonly #selection: InformerSelection;
  readonly #store = new IndexedStore<T>();
  readonly #handlers: InformerHandlers<T>[] = [];
  readonly #backoff: ReconnectBackoff;
  #revision = 0;
  #synced = false;
  #stopped = false;
  #started: Promise<void> | null = null;
  #markSynced: () => void = () => {};
  #stopWatch: (() => void) | null = null;
  #retry: Timer | null = null;
  #epoch = 0;

  constructor(client: InformerSource, clock: Clock, target: Target, selection: InformerSelection = {}) {
    this.#client = client;
    this.#clock = clock;
    this.target = target;
    this.#selection = selection;
    this.#backoff = new ReconnectBackoff(clock);
  }

  /** The highest resourceVersion seen. The store reflects all changes to this resource up to that version. */
  get revision(): number {
    return this.#revision;
  }

  get synced(): boolean {
    return this.#synced;
  }

  get size(): number {
    return this.#store.size;
  }

  /** Resolves once the first list is in the store. Safe to call again. */
  start(): Promise<void> {
    this.#started ??= new Promise((resolve) => {
      this.#markSynced = resolve;
      void this.#listAndWatch();
    });
    return this.#started;
  }

  stop(): void {
    this.#stopped = true;
    this.#epoch++;
    this.#retry?.cancel();
    this.#stopWatch?.();
    this.#stopWatch = null;
  }

  /** Calls `add` immediately for the objects already cached. Returns a function that removes the handlers. */
  on(handlers: InformerHandlers<T>): () => void {
    this.#handlers.push(handlers);
    if (handlers.add !== undefined) for (const object of this.#store.values()) handlers.add(object);
    return () => {
      const at = this.#handlers.indexOf(handlers);
      if (at >= 0) this.#handlers.splice(at, 1);
    };
  }

  addIndex(name: string, of: IndexFunction<T>): void {
    this.#store.addIndex(name, of);
  }

  get(namespace: string | undefined, name: string): T | undefined {
    return this.#store.get(objectKey(namespace, name));
  }

  byKey(key: string): T | undefined {
    return this.#store.get(key);
  }

  /** Returns a new array of all objects, or of those in one namespace. */
  list(namespace?: string): T[] {
    return namespace === undefined ? this.#store.values() : this.#store.under(BY_NAMESPACE, namespace);
  }

  /** Returns a new array of the objects indexed under `value`. */
  byIndex(index: string, value: string): T[] {
    return this.#store.under(index, value);
  }

  /** The number of objects indexed under `value`. */
  countByIndex(index: string, value: string): number {
    return this.#store.countUnder(index, value);
  }

  async #listAndWatch(): Promise<void> {
    const epoch = ++this.#epoch;
    try {
      const { items, revision } = await this.#listAll();
      if (this.#stopped || epoch !== this.#epoch) return;
      this.#replace(items, revision);
      this.#synced = true;
      this.#markSynced();
      this.#watch();
    } catch {
      // The server is unreachable or rejected the request: retry with backoff.
      this.#retryLater(epoch, () => void this.#listAndWatch());
    }
  }

  async #listAll(): Promise<{ items: T[]; revision: number }> {
    const items: T[] = [];
    let next: string | undefined;
    for (;;) {
      const page = await this.#client.list<T>(this.target, {
        ...this.#selection,
        ...(next === undefined ? this.#notOlder() : { continue: next }),
      });
      for (const item of page.items) items.push(item);
      if (page.continue === undefined || page.continue === '') {
        return { items, revision: Number(page.resourceVersion) };
      }
      next = page.continue;
    }
  }

  /**
   * Returns the resourceVersion option for a list.
   * - The first list must not come from a stale server cache, or a restarted node agent would start pods that were
   *   deleted long ago (kubernetes #59848). Omitting the option forces a consistent read.
   * - Later lists pass the last revision seen. The server may answer from its cache, but not with an older revision.
   */
  #notOlder(): { readonly resourceVersion?: string } {
    return this.#revision === 0 ? {} : { resourceVersion: String(this.#revision) };
  }

  #replace(items: readonly T[], revision: number): void {
    const present = new Set(items.map(keyOf));
    for (const object of this.#store.values()) if (!present.has(keyOf(object))) this.#gone(object);
    // Skip the objects that are unchanged, as most are after a relist.
    for (const object of items) if (!isSame(this.#store.get(keyOf(object)), object)) this.#put(object);
    this.#revision = Math.max(this.#revision, revision);
  }

  #watch(): void {
    const epoch = this.#epoch;
    let ended = false;
    const stop = this.#client.watch<T>(
      this.target,
      { resourceVersion: String(this.#revision), ...this.#selection },
      {
        onEvents: (events) => {
          if (epoch !== this.#epoch) return;
          this.#backoff.succeeded();
          for (const event of events) this.#apply(event);
        },
        onEnd: (error) => {
          ended = true;
          if (epoch !== this.#epoch || this.#stopped) return;
          this.#stopWatch = null;
          this.#afterEnd(error);
        },
      },
    );
    if (!ended && epoch === this.#epoch) this.#stopWatch = stop;
  }

  #afterEnd(error: Error | null): void {
    const code = (error as { code?: number } | null)?.code;
    const gone = code === 410 || code === 504;
    this.#retryLater(this.#epoch, () => (gone ? void this.#listAndWatch() : this.#watch()));
  }

  #retryLater(epoch: number, attempt: () => void): void {
    if (this.#stopped || epoch !== this.#epoch) return;
    this.#retry = this.#clock.setTimer(this.#backoff.nextDelayMs(), () => {
      if (!this.#stopped && epoch === this.#epoch) attempt();
    });
  }

  #apply(event: WatchEvent<T>): void {
    if (event.type === 'BOOKMARK') {
      this.#revision = Math.max(this.#revision, Number(event.resourceVersion));
      return;
    }
    const revision = revisionOf(event.object);
    // Skip events that were already seen. A server may start the watch before the requested revision and replay old
    // events, for example those of a deleted object with the same name.
    if (revision <= this.#revision) return;
    this.#revision = revision;
    if (event.type === 'DELETED') this.#gone(event.object);
    else this.#put(event.object);
  }

  #put(object: T): void {
    const previous = this.#store.set(object);
    if (previous === undefined) {
      for (const handler of this.#handlers) handler.add?.(object);
      return;
    }
    if (previous.metadata.resourceVersion === object.metadata.resourceVersion) return;
    // The object was deleted and recreated under the same name while the watch was down.
    if (previous.metadata.uid !== object.metadata.uid) {
      for (const handler of this.#handlers) handler.delete?.(previous);
      for (const handler of this.#handlers) handler.add?.(object);
      return;
    }
    for (const handler of this.#handlers) handler.update?.(object, previous);
  }

  #gone(object: T): void {
    if (this.#store.delete(keyOf(object)) === undefined) return;
    for (const handler of this.#handlers) handler.delete?.(object);
  }
}

function isSame(known: KubeObject | undefined, object: KubeObject): boolean {
  const { uid, resourceVersion } = object.metadata;
  return (
    known !== undefined &&
    resourceVersion !== undefined &&
    known.metadata.resourceVersion === resourceVersion &&
    known.metadata.uid === uid
  );
}
