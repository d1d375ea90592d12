import type { KubeObject, ResourceId } from '../schema/object.ts';

/** The resource and namespace that a client call addresses. */
export interface Target extends ResourceId {
  /** Undefined for cluster-scoped resources, or to list and watch all namespaces. */
  readonly namespace?: string;
}

export interface WriteOptions {
  readonly fieldManager?: string;
  readonly dryRun?: boolean;
}

export interface DeleteOptions extends WriteOptions {
  readonly gracePeriodSeconds?: number;
  readonly propagationPolicy?: 'Foreground' | 'Background' | 'Orphan';
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
}

export interface ListOptions {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  readonly limit?: number;
  readonly continue?: string;
  readonly resourceVersion?: string;
}

export interface ObjectList<T> {
  readonly resourceVersion: string;
  readonly continue?: string;
  readonly items: readonly T[];
}

export type WatchEvent<T> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: T }
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string };

export interface WatchHandlers<T> {
  /** Events in revision order, possibly several at once. */
  onEvents(events: readonly WatchEvent<T>[]): void;
  /**
   * Called when the stream ends. `error` is null if the server closed the stream normally. After a 410 Expired error,
   * the caller must list again.
   */
  onEnd(error: Error | null): void;
}

export type PatchType = 'json' | 'merge' | 'strategic' | 'apply';

/**
 * The only interface through which controllers, the scheduler, node agents and operations reach an API server. Methods throw StatusError.
 * Returned objects are shared and frozen; write methods take plain JSON and do not modify it. `subresource` is `status`, `scale`,
 * `binding`, `eviction`, ...
 */
export interface Client {
  get<T extends KubeObject>(target: Target, name: string, subresource?: string): Promise<T>;
  list<T extends KubeObject>(target: Target, options?: ListOptions): Promise<ObjectList<T>>;
  create<T extends KubeObject>(target: Target, object: object, options?: WriteOptions): Promise<T>;
  /** POST to a subresource (`binding`, `eviction`, `token`). */
  createSub<T>(target: Target, name: string, subresource: string, object: object, options?: WriteOptions): Promise<T>;
  /** Replaces the object. If it has a metadata.resourceVersion that is no longer current, throws Conflict. */
  update<T extends KubeObject>(
    target: Target,
    object: KubeObject,
    subresource?: string,
    options?: WriteOptions,
  ): Promise<T>;
  patch<T extends KubeObject>(
    target: Target,
    name: string,
    type: PatchType,
    patch: unknown,
    subresource?: string,
    options?: WriteOptions & { readonly force?: boolean },
  ): Promise<T>;
  delete(target: Target, name: string, options?: DeleteOptions): Promise<KubeObject | null>;
  /** Watches all changes after `resourceVersion`, with bookmarks. Returns a function that stops the watch. */
  watch<T extends KubeObject>(
    target: Target,
    options: { readonly resourceVersion: string; readonly labelSelector?: string; readonly fieldSelector?: string },
    handlers: WatchHandlers<T>,
  ): () => void;
}
