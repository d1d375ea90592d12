import type { CommittedEvent } from './entry.ts';
import type { StoreEvent } from './store.ts';

/** Size limits of the history. The defaults easily hold five minutes of typical use. */
export interface HistoryLimits {
  readonly maxEvents: number;
  readonly maxBytes: number;
}

export const DEFAULT_HISTORY: HistoryLimits = { maxEvents: 100_000, maxBytes: 32 * 1024 * 1024 };

/**
 * How many of the newest events keep their parsed values and encoded watch frames. Most watches start from a recent
 * revision, so these are the events that get replayed. Older events keep only their serialized bytes. The parsed values
 * and frames do not count toward `maxBytes`.
 */
const RECENT = 512;

/** The latest committed events in revision order, bounded by count and bytes. Holds every event after `oldest`. */
export class History {
  readonly #limits: HistoryLimits;
  #events: CommittedEvent[] = [];
  #head = 0;
  #bytes = 0;
  /** The history holds every event whose revision is greater than this value. */
  oldest: number;

  constructor(oldest: number, limits: HistoryLimits = DEFAULT_HISTORY) {
    this.oldest = oldest;
    this.#limits = limits;
  }

  push(event: CommittedEvent): void {
    this.#events.push(event);
    this.#events[this.#events.length - RECENT]?.shrink();
    this.#bytes += event.entry.bytes.length;
    while (this.#events.length - this.#head > this.#limits.maxEvents || this.#bytes > this.#limits.maxBytes)
      this.#drop();
    if (this.#head > 1024 && this.#head * 2 > this.#events.length) {
      this.#events = this.#events.slice(this.#head);
      this.#head = 0;
    }
  }

  #drop(): void {
    const event = this.#events[this.#head]!;
    this.#events[this.#head] = undefined as never;
    this.#head++;
    this.#bytes -= event.entry.bytes.length;
    this.oldest = event.revision;
  }

  /** Events under `prefix` with a revision above `after`, in order. */
  since(after: number, prefix: string): StoreEvent[] {
    const found: StoreEvent[] = [];
    for (let i = this.#firstAfter(after); i < this.#events.length; i++) {
      const event = this.#events[i]!;
      if (event.key.startsWith(prefix)) found.push(event);
    }
    return found;
  }

  #firstAfter(revision: number): number {
    let low = this.#head;
    let high = this.#events.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#events[middle]!.revision <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
