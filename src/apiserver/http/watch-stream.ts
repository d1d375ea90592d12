import type { Timer } from '../../base/clock.ts';
import { randomInt } from '../../base/random.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import type { Entry, StoreEvent, Watch } from '../../store/store.ts';
import type { Core } from '../core.ts';
import type { ServedKind } from '../registry.ts';
import { list } from '../resources/list.ts';
import { checkWatchQuery, type ListQuery, tooLargeRevision, watchRevision } from '../resources/list-options.ts';
import { type Selection, selectionOf } from '../resources/selection.ts';
import { ready } from '../resources/versions.ts';
import { changesUnder, type WatchChange, watchChanges } from '../resources/watch.ts';
import type { Outgoing } from './exchange.ts';
import type { Flushable, FlushQueue } from './flush.ts';
import { statusOf } from './respond.ts';
import type { Framer } from './watch-frames.ts';

/** A watcher is disconnected when this many bytes are waiting for it. */
const MAX_BUFFERED_BYTES = 16 * 1024 * 1024;
const CHUNK_BYTES = 128 * 1024;
const BOOKMARK_EVERY_MS = 60_000;
/** The last bookmark is sent this long before the watch times out. */
const BOOKMARK_BEFORE_END_MS = 2_000;
const TOO_LARGE_WAIT_MS = 3_000;
const DEFAULT_TIMEOUT_S = 1800;

interface WatchStart {
  readonly selection: Selection;
  readonly revision: number;
  /** Whether to send the current state as initial events. */
  readonly initial: boolean;
  readonly bookmarks: boolean;
  readonly timeoutMs: number;
}

/**
 * Parses the parameters of a watch. Errors thrown here are sent as an HTTP error response, before the stream starts
 * (k8s.io/apiserver pkg/endpoints/handlers/watch.go).
 */
export function watchStart(core: Core, kind: ServedKind, query: ListQuery): WatchStart {
  checkWatchQuery(query);
  const selection = selectionOf(kind, query.labelSelector, query.fieldSelector);
  const revision = watchRevision(query.resourceVersion);
  const initial = query.sendInitialEvents ?? revision === 0;
  const seconds = query.timeoutSeconds ?? 0;
  const timeoutMs = (seconds > 0 ? seconds : DEFAULT_TIMEOUT_S + randomInt(core.random, DEFAULT_TIMEOUT_S)) * 1000;
  return { selection, revision, initial, bookmarks: query.allowWatchBookmarks === true, timeoutMs };
}

/** The concatenated frames of a store batch, shared by all watchers with the same `sharedKey`. */
const joined = new WeakMap<readonly StoreEvent<KubeObject>[], Map<string, Buffer>>();

function sharedBatch(
  raw: readonly StoreEvent<KubeObject>[],
  changes: readonly WatchChange[],
  framer: Framer,
  key: string,
): Buffer {
  let result = joined.get(raw);
  if (result === undefined) {
    result = new Map();
    joined.set(raw, result);
  }
  let buffer = result.get(key);
  if (buffer === undefined) {
    const frames = changes.map((change) => framer.change(change));
    buffer = frames.length === 1 ? frames[0]! : Buffer.concat(frames);
    result.set(key, buffer);
  }
  return buffer;
}

/**
 * One watch over HTTP. The frames of one event loop turn are collected and written together. A client that falls too
 * far behind is disconnected.
 */
export class WatchStream implements Flushable {
  readonly #core: Core;
  readonly #kind: ServedKind;
  readonly #namespace: string;
  readonly #start: WatchStart;
  readonly #framer: Framer;
  readonly #out: Outgoing;
  readonly #queue: FlushQueue;
  readonly #timers: Timer[] = [];
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  /** The initial events that remain to be sent. */
  #state: Iterator<Buffer> | null = null;
  /** True while waiting for the connection to drain. */
  #waiting = false;
  #watch: Watch | null = null;
  /** Resolves once the conversion webhook has converted the pending changes and the results have been queued. */
  #converting: Promise<void> | null = null;
  #closed = false;
  #ending = false;

  constructor(
    core: Core,
    place: { readonly kind: ServedKind; readonly namespace: string; readonly start: WatchStart },
    framer: Framer,
    out: Outgoing,
    queue: FlushQueue,
  ) {
    this.#core = core;
    this.#kind = place.kind;
    this.#namespace = place.namespace;
    this.#start = place.start;
    this.#framer = framer;
    this.#out = out;
    this.#queue = queue;
  }

  open(): void {
    const { clock, store } = this.#core;
    const { revision, initial, timeoutMs, bookmarks } = this.#start;
    this.#timers.push(clock.setTimer(timeoutMs, () => this.end()));
    if (bookmarks)
      this.#bookmarkLater(Math.min(BOOKMARK_EVERY_MS, timeoutMs - BOOKMARK_BEFORE_END_MS), clock.now() + timeoutMs);
    if (initial && revision > store.revision) this.#awaitRevision(revision);
    else this.#begin();
  }

  #awaitRevision(revision: number): void {
    this.#timers.push(
      this.#core.clock.setTimer(TOO_LARGE_WAIT_MS, () => {
        if (this.#core.store.revision >= revision) this.#begin();
        else this.#fail(tooLargeRevision(revision, this.#core.store.revision));
      }),
    );
  }

  #begin(): void {
    if (this.#closed) return;
    const { revision, initial, selection } = this.#start;
    const { store } = this.#core;
    const state = initial ? list(this.#core, this.#kind, this.#namespace, {}).entries : [];
    const converting = this.#kind.custom?.webhook ? this.#ready(state) : null;
    if (converting !== null) {
      converting.then(
        () => this.#begin(),
        (error: unknown) => this.#fail(error),
      );
      return;
    }
    const now = store.revision;
    if (initial) {
      this.#state = this.#stateFrames(state, now);
      this.#queue.add(this);
    }
    // `ofVersion` means that the selector uses fields of the watch's API version. Stored objects may lack those fields
    // until they are converted, so watch every object, and let `#convert` apply the selector afterwards.
    const first = selection.ofVersion ? { ...selection, everything: true } : selection;
    const place = { kind: this.#kind, namespace: this.#namespace, selection: first };
    const after = initial || revision === 0 ? now : revision;
    try {
      this.#watch = watchChanges(this.#core, place, after, (changes, raw) => this.#deliver(changes, raw));
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Generates the initial events lazily, as fast as the client reads them. */
  *#stateFrames(entries: readonly Entry<KubeObject>[], revision: number): Generator<Buffer> {
    const { selection, bookmarks } = this.#start;
    for (const entry of entries) {
      if (selection.matches(entry.value)) yield this.#framer.change({ type: 'ADDED', entry, event: null });
    }
    if (bookmarks) yield this.#framer.bookmark(String(revision), true);
  }

  #ready(entries: readonly Entry<KubeObject>[]): Promise<void> | null {
    return ready(
      this.#core,
      this.#kind,
      entries.map(({ value }) => value),
    );
  }

  /** Delivers changes in order, even if a webhook must convert some of them first. */
  #deliver(changes: readonly WatchChange[], raw: readonly StoreEvent<KubeObject>[]): void {
    const converting = this.#kind.custom?.webhook ? this.#convert(changes, raw) : null;
    if (converting === null && this.#converting === null) {
      this.#show(changes, raw);
      return;
    }
    const turn = Promise.all([converting ?? changes, this.#converting]).then(([shown]) => this.#show(shown, raw));
    this.#converting = turn;
    turn.then(
      () => {
        if (this.#converting === turn) this.#converting = null;
      },
      (error: unknown) => this.#fail(error),
    );
  }

  /**
   * Converts the changed objects to the watch's API version, and resolves with the changes to send. Returns null if
   * `changes` needs no conversion.
   */
  #convert(
    changes: readonly WatchChange[],
    raw: readonly StoreEvent<KubeObject>[],
  ): Promise<readonly WatchChange[]> | null {
    const { selection } = this.#start;
    if (!selection.ofVersion) return this.#ready(changes.map(({ entry }) => entry))?.then(() => changes) ?? null;
    const states = raw.flatMap(({ entry, previous }) => (previous === null ? [entry] : [previous, entry]));
    return Promise.resolve(this.#ready(states)).then(async () => {
      const selected = changesUnder(raw, selection);
      await this.#ready(selected.map(({ entry }) => entry));
      return selected;
    });
  }

  #show(changes: readonly WatchChange[], raw: readonly StoreEvent<KubeObject>[]): void {
    const key = this.#start.selection.everything ? this.#framer.sharedKey : null;
    if (key !== null) this.#push(sharedBatch(raw, changes, this.#framer, key));
    else for (const change of changes) this.#push(this.#framer.change(change));
  }

  #push(bytes: Buffer): void {
    if (this.#closed) return;
    this.#pending.push(bytes);
    this.#pendingBytes += bytes.length;
    if (this.#pendingBytes > MAX_BUFFERED_BYTES) this.#drop();
    // Only the first pending frame adds the stream to the flush queue. After that, the stream is already queued or is
    // waiting to drain.
    else if (this.#pending.length === 1) this.#queue.add(this);
    else if (!this.#waiting) this.#queue.noteEvent();
  }

  flush(): void {
    if (this.#closed || (this.#waiting && (!this.#ending || this.#state !== null))) return;
    if (this.#state !== null && !this.#writeState()) return;
    while (this.#pending.length > 0) {
      const isTaken = this.#out.write(this.#nextChunk());
      if (isTaken || this.#ending) continue;
      // The connection's buffer is full. Leave the remaining frames in `#pending`, where their memory is shared with
      // other watchers. Writing them now would make the connection copy them.
      this.#awaitDrain();
      return;
    }
    if (this.#ending) {
      this.close();
      this.#out.end();
    } else if (this.#out.buffered() > MAX_BUFFERED_BYTES) this.#drop();
  }

  #nextChunk(): Buffer {
    let [count, bytes] = [0, 0];
    while (count < this.#pending.length && bytes < CHUNK_BYTES) bytes += this.#pending[count++]!.length;
    this.#pendingBytes -= bytes;
    return this.#queue.join(this.#pending.splice(0, count));
  }

  #awaitDrain(): void {
    this.#waiting = true;
    this.#out.drained(() => {
      this.#waiting = false;
      if (this.#state !== null || this.#pending.length > 0 || this.#ending) this.#queue.add(this);
    });
  }

  /** Writes initial events until the connection's buffer is full. Returns false if some remain. */
  #writeState(): boolean {
    let chunk: Buffer[] = [];
    let bytes = 0;
    for (;;) {
      const { value, done } = this.#state!.next();
      if (done !== true) {
        chunk.push(value);
        bytes += value.length;
        if (bytes < CHUNK_BYTES) continue;
      }
      const taken = chunk.length === 0 || this.#out.write(Buffer.concat(chunk, bytes));
      if (done === true) {
        this.#state = null;
        return true;
      }
      chunk = [];
      bytes = 0;
      if (taken) continue;
      this.#awaitDrain();
      return false;
    }
  }

  /** Disconnects a client that is not reading, without an error event. The client will reconnect. */
  #drop(): void {
    this.close();
    this.#out.destroy();
  }

  #bookmarkLater(delayMs: number, endsAt: number): void {
    if (delayMs <= 0) return;
    const { clock, store } = this.#core;
    this.#timers[1]?.cancel();
    this.#timers[1] = clock.setTimer(delayMs, () => {
      if (this.#closed || this.#ending || this.#watch === null) return;
      // Skip the bookmark while events are being converted. A client that resumed from it would miss those events.
      if (this.#converting === null) this.#push(this.#framer.bookmark(String(store.revision), false));
      const left = endsAt - clock.now() - BOOKMARK_BEFORE_END_MS;
      this.#bookmarkLater(Math.min(BOOKMARK_EVERY_MS, left), endsAt);
    });
  }

  #fail(error: unknown): void {
    const status = error instanceof StatusError ? error.status : statusOf(error);
    this.#push(this.#framer.error(status));
    this.end();
  }

  /** Writes what is pending and closes the stream. */
  end(): void {
    if (this.#closed) return;
    this.#ending = true;
    this.#watch?.stop();
    this.#queue.add(this);
  }

  /** Releases all resources after the connection has closed or the watch has ended. */
  close(): void {
    this.#closed = true;
    this.#watch?.stop();
    this.#queue.remove(this);
    for (const timer of this.#timers) timer?.cancel();
    this.#pending = [];
  }
}
