/**
 * The revisioned key-value store. Keys are `resource-prefix/…` strings; a collection is all keys under one prefix.
 * Values are frozen and are serialized once, when written. The store knows nothing about Kubernetes kinds.
 */
export interface Entry<T = unknown> {
  readonly key: string;
  /** The revision of the write that stored this value. */
  readonly revision: number;
  readonly value: T;
  /** The value as UTF-8 JSON, serialized once. */
  readonly bytes: Buffer;
}

export interface StoreEvent<T = unknown> {
  readonly type: 'put' | 'delete';
  readonly revision: number;
  readonly key: string;
  /** The new entry. For a delete, the final state, re-encoded with the revision of the deletion. */
  readonly entry: Entry<T>;
  readonly previous: Entry<T> | null;
  /**
   * A cache of this event's encodings for watch responses. The code that serves watches fills it, so that the event is
   * not encoded again for each watcher.
   */
  readonly frames: Map<string, Buffer>;
}

/** Builds the value and its bytes once the revision is known. By convention the caller freezes the value. */
export type Encode<T> = (revision: number) => { readonly value: T; readonly bytes: Buffer };

export type Expectation = { readonly kind: 'absent' } | { readonly kind: 'revision'; readonly revision: number };

export class StoreConflict extends Error {
  readonly key: string;
  /** The current entry, or null if there is none. */
  readonly current: Entry | null;
  constructor(key: string, current: Entry | null) {
    super(`conflict at ${key}`);
    this.name = 'StoreConflict';
    this.key = key;
    this.current = current;
  }
}

/** Thrown when the requested revision is no longer in the history. */
export class Compacted extends Error {
  readonly requested: number;
  readonly oldest: number;
  constructor(requested: number, oldest: number) {
    super(`revision ${requested} compacted, oldest is ${oldest}`);
    this.name = 'Compacted';
    this.requested = requested;
    this.oldest = oldest;
  }
}

/**
 * Thrown when a commit fails for a temporary reason, such as a full disk. Nothing of the batch was written, and later
 * commits may succeed. Any other backend error is permanent.
 */
export class NotStored extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'NotStored';
  }
}

/**
 * Thrown when another process has become the backend's writer. The process that gets this error must stop writing and
 * stop running the cluster.
 */
export class TakenOver extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'TakenOver';
  }
}

export interface Watch {
  /** Stops the watch. No event is delivered afterwards. */
  stop(): void;
}

export interface Snapshot<T = unknown> {
  readonly revision: number;
  /** In key order. */
  readonly entries: readonly Entry<T>[];
  /** The number of entries left out because of `limit`. */
  readonly remaining: number;
}

export interface Store {
  /** The revision of the latest accepted write, committed or not. */
  readonly pendingRevision: number;
  /** Last committed revision. */
  readonly revision: number;
  /** Returns the committed entry. */
  get<T>(key: string): Entry<T> | null;
  /** Returns the latest entry, including uncommitted writes. Optimistic concurrency checks use this. Never show it to a client. */
  getPending<T>(key: string): Entry<T> | null;
  /** Lists committed entries under `prefix` at `revision` (default: latest). Throws Compacted if the revision is too old. */
  list<T>(
    prefix: string,
    options?: { readonly revision?: number; readonly after?: string; readonly limit?: number },
  ): Snapshot<T>;
  /** Number of committed entries under `prefix`. */
  count(prefix: string): number;
  /** Resolves when the write is durable and visible. Rejects with StoreConflict, and writes nothing, if `expect` is not met. */
  put<T>(key: string, expect: Expectation, encode: Encode<T>): Promise<Entry<T>>;
  /**
   * Deletes the key, with the same guarantees as `put`. `encode` builds the final state that the DELETED event carries.
   */
  delete<T>(key: string, expect: Expectation, encode: Encode<T>): Promise<Entry<T>>;
  /**
   * Calls `onEvents` with every committed event under `prefix` whose revision is greater than `after`. Events arrive in
   * ordered batches, and new ones are delivered synchronously at commit. Throws Compacted if `after` is older than the
   * history.
   */
  watch<T>(prefix: string, after: number, onEvents: (events: readonly StoreEvent<T>[]) => void): Watch;
  /** Resolves once everything up to `revision` is committed. */
  settled(revision: number): Promise<void>;
  /** Waits for pending writes, then closes the backend. */
  close(): Promise<void>;
}

/** One write of a group commit. Null `bytes` removes the key. */
export interface BackendWrite {
  readonly key: string;
  readonly revision: number;
  readonly bytes: Buffer | null;
  /** Revision this write replaces, 0 when the key was absent. */
  readonly previous: number;
  /** For a removal, the final state that its event carries. */
  readonly last: Buffer | null;
}

export interface BackendEntry {
  readonly key: string;
  readonly revision: number;
  readonly bytes: Buffer;
  /** The parsed, frozen value, if the backend has it. Otherwise `bytes` is parsed on first access. */
  readonly value?: unknown;
}

/** A past write that the backend retains, so that watches survive a restart. */
export interface BackendEvent extends BackendEntry {
  readonly type: 'put' | 'delete';
  /** The entry that this write replaced, or null if the key was new. */
  readonly previous: BackendEntry | null;
}

export interface BackendState {
  /** Highest revision ever committed. */
  readonly revision: number;
  readonly entries: Iterable<BackendEntry>;
  /**
   * Every write after revision `oldest`, in order. If a backend omits this field, watches cannot replay writes from
   * before the store was opened.
   */
  readonly history?: { readonly oldest: number; readonly events: readonly BackendEvent[] };
}

/**
 * Persistent storage for the store. The store commits one batch at a time. `commit` is atomic, and resolves once the
 * batch is durable. It rejects with NotStored for a temporary failure. Any other rejection counts as permanent.
 */
export interface Backend {
  /** Everything stored, with the highest revision ever committed. */
  load(): Promise<BackendState>;
  /** Synchronous commit, for backends that need no I/O wait. The store then commits in the same turn as the write. */
  commitNow?(batch: readonly BackendWrite[], revision: number): void;
  commit(batch: readonly BackendWrite[], revision: number): Promise<void>;
  close(): Promise<void>;
}
