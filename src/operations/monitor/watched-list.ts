import type { Clock, Timer } from '../../base/clock.ts';
import type { Client, Target } from '../../client/client.ts';
import { keeping } from '../../client/compact-source.ts';
import type { IndexFunction } from '../../client/indexed-store.ts';
import { Informer, type InformerSource } from '../../client/informer.ts';
import { Interner } from '../../client/interner.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';

const PAGE = 1000;
const RETRY_MS = 1000;
const MAX_FAILED_RETRY_MS = 3000;
/**
 * The longest delay before retrying a list request that got a 403 or 404. Both can be temporary: an API server that has
 * just started refuses every client, and a missing CRD may be installed later.
 */
const MAX_REFUSED_RETRY_MS = 60_000;

/**
 * The state of a watched list. `unserved` means that the API server does not serve the resource. In the state `failed`,
 * the list still holds the objects from before the failure.
 */
type ListState = 'loading' | 'live' | 'forbidden' | 'unserved' | 'failed';

export interface ListSpec {
  readonly target: Target;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
  readonly indexes?: Readonly<Record<string, IndexFunction<KubeObject>>>;
  /** Drops `managedFields` to save memory, for kinds where nothing reads them. */
  readonly trimmed?: boolean;
}

interface ListHandlers {
  /** Called when an object is added, updated or deleted. For an update, `other` is the previous version. */
  onObject(object: KubeObject, other?: KubeObject): void;
  /** Called when the list's state changes. If `replaced` is true, any object may have changed too. */
  onState(replaced: boolean): void;
}

function trim<T extends KubeObject>(object: T): T {
  const { managedFields, ...metadata } = object.metadata;
  return managedFields === undefined ? object : { ...object, metadata };
}

/**
 * Wraps an Informer, and tracks whether its cache is current. After a failure, a new Informer starts from scratch,
 * which works even if the API server's resource versions were reset. The old cached objects stay available meanwhile.
 */
export class WatchedList {
  state: ListState = 'loading';
  error: string | undefined;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #spec: ListSpec;
  readonly #handlers: ListHandlers;
  #current: Informer | undefined;
  #running: Informer | undefined;
  #retry: Timer | undefined;
  #retryMs = RETRY_MS;
  #lastFailure: { readonly state: ListState; readonly atMs: number } | undefined;

  constructor(client: Client, clock: Clock, spec: ListSpec, handlers: ListHandlers) {
    this.#client = client;
    this.#clock = clock;
    this.#spec = spec;
    this.#handlers = handlers;
  }

  get<T = KubeObject>(namespace: string | undefined, name: string): T | undefined {
    return this.#current?.get(namespace, name) as T | undefined;
  }

  all<T = KubeObject>(namespace?: string): T[] {
    return (this.#current?.list(namespace) ?? []) as T[];
  }

  under<T = KubeObject>(index: string, value: string): T[] {
    return (this.#current?.byIndex(index, value) ?? []) as T[];
  }

  /** Starts the watch. If a retry is pending, the watch starts now instead. */
  start(): void {
    if (this.#running !== undefined) return;
    this.#retry?.cancel();
    const { target, indexes = {}, fieldSelector, labelSelector } = this.#spec;
    const client = this.#reporting((error) => this.#running === informer && this.#failed(error));
    const informer: Informer = new Informer(client, this.#clock, target, {
      ...(fieldSelector && { fieldSelector }),
      ...(labelSelector && { labelSelector }),
    });
    for (const [name, index] of Object.entries(indexes)) informer.addIndex(name, index);
    this.#running = informer;
    void informer.start().then(() => {
      if (this.#running !== informer) return;
      const { onObject, onState } = this.#handlers;
      let isListed = false;
      informer.on({ add: (object) => isListed && onObject(object), update: onObject, delete: onObject });
      isListed = true;
      this.#current = informer;
      this.state = 'live';
      this.error = undefined;
      onState(true);
    });
  }

  stop(): void {
    this.#retry?.cancel();
    this.#running?.stop();
    this.#running = undefined;
  }

  #failed(error: Error): void {
    this.stop();
    const code = error instanceof StatusError ? error.status.code : undefined;
    const state = code === 403 ? 'forbidden' : code === 404 ? 'unserved' : 'failed';
    const isDropped = state !== 'failed' && this.#current !== undefined;
    if (isDropped) this.#current = undefined;
    // A successful list request does not reset the backoff, because the watch may be the request that keeps failing.
    const atMs = this.#clock.monotonic();
    const isRepeated = state === this.#lastFailure?.state && atMs - this.#lastFailure.atMs < 2 * MAX_REFUSED_RETRY_MS;
    this.#lastFailure = { state, atMs };
    const limitMs = state === 'failed' ? MAX_FAILED_RETRY_MS : MAX_REFUSED_RETRY_MS;
    this.#retryMs = isRepeated ? Math.min(this.#retryMs * 2, limitMs) : RETRY_MS;
    this.state = state;
    this.error = error.message;
    this.#retry = this.#clock.setTimer(this.#retryMs, () => this.start());
    this.#handlers.onState(isDropped);
  }

  /**
   * Wraps the list and watch calls of an Informer so that their errors are passed to `report`. An expired watch (410)
   * is not reported, because the Informer handles that itself.
   */
  #reporting(report: (error: Error) => void): InformerSource {
    const client = this.#client;
    const interner = new Interner();
    const keep = <T extends KubeObject>(object: T): T => interner.intern(this.#spec.trimmed ? trim(object) : object);
    const list: Client['list'] = async <T extends KubeObject>(target: Target, options = {}) => {
      try {
        const page = await client.list<T>(target, { ...options, limit: PAGE });
        return { ...page, items: page.items.map(keep) };
      } catch (error) {
        report(error as Error);
        throw error;
      }
    };
    const watch: Client['watch'] = (target, options, handlers) =>
      client.watch(target, options, {
        ...keeping(handlers, keep),
        onEnd: (error) => {
          if (error !== null && !(error instanceof StatusError && error.status.code === 410)) report(error);
          handlers.onEnd(error);
        },
      });
    return { list, watch };
  }
}
