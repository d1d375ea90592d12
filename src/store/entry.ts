import { deepFreeze } from '../base/json.ts';
import type { BackendEntry, BackendEvent, Entry, StoreEvent } from './store.ts';

/** An entry whose value is parsed lazily, so that startup parses nothing. */
export class StoredEntry implements Entry {
  readonly key: string;
  readonly revision: number;
  readonly bytes: Buffer;
  #value: unknown;

  constructor(stored: BackendEntry) {
    this.key = stored.key;
    this.revision = stored.revision;
    this.bytes = stored.bytes;
    this.#value = stored.value;
  }

  get value(): unknown {
    this.#value ??= deepFreeze(JSON.parse(this.bytes.toString('utf8')));
    return this.#value;
  }

  dropValue(): void {
    this.#value = undefined;
  }
}

export class CommittedEvent implements StoreEvent {
  readonly type: 'put' | 'delete';
  readonly revision: number;
  readonly key: string;
  readonly entry: StoredEntry;
  readonly previous: StoredEntry | null;
  #frames: Map<string, Buffer> | null = null;

  constructor(type: 'put' | 'delete', entry: StoredEntry, previous: StoredEntry | null) {
    this.type = type;
    this.revision = entry.revision;
    this.key = entry.key;
    this.entry = entry;
    this.previous = previous;
  }

  /**
   * The cache of encoded watch frames for this event. The map is created on first use, because most events are never
   * sent to an HTTP client.
   */
  get frames(): Map<string, Buffer> {
    this.#frames ??= new Map();
    return this.#frames;
  }

  /**
   * Saves memory by dropping the cached frames. Also drops the parsed copy of the object that this event replaced or
   * deleted. The object's bytes are kept, so it can be parsed again.
   */
  shrink(): void {
    this.#frames = null;
    this.previous?.dropValue();
    if (this.type === 'delete') this.entry.dropValue();
  }
}

export function storedEvent(event: BackendEvent): CommittedEvent {
  return new CommittedEvent(
    event.type,
    new StoredEntry(event),
    event.previous === null ? null : new StoredEntry(event.previous),
  );
}
