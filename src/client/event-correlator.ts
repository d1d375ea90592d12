import type { Clock } from '../base/clock.ts';
import { rfc3339 } from '../base/time.ts';

export interface EventSource {
  readonly component: string;
  /** The node name, if the source runs on a node. */
  readonly host?: string;
}

/** The limits and time windows of upstream's recorder (client-go tools/record). */
const CACHE_SIZE = 4096;
const SIMILAR_LIMIT = 10;
const SIMILAR_WINDOW_MS = 600_000;
const BURST = 25;
const REFILL_MS = 300_000;

export interface EventDraft {
  readonly source: EventSource;
  readonly namespace: string;
  readonly name: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly annotations: Readonly<Record<string, string>> | undefined;
  readonly involvedObject: {
    readonly kind: string;
    readonly apiVersion: string;
    readonly namespace?: string;
    readonly name?: string;
    readonly uid?: string;
    readonly fieldPath?: string;
    readonly resourceVersion?: string;
  };
}

interface Known {
  readonly draft: EventDraft;
  readonly firstSeen: number;
  message: string;
  lastSeen: number;
  count: number;
  /** The count last sent to the server; 0 before the first write. */
  written: number;
}

interface EventWrite {
  readonly namespace: string;
  readonly name: string;
  /** The full event, for a create request. */
  readonly object: Readonly<Record<string, unknown>>;
  /** The change since the last write, or null for a new event. */
  readonly patch: Readonly<Record<string, unknown>> | null;
}

/** Deduplicates, aggregates and rate-limits the events of one source. */
export class EventCorrelator {
  readonly #clock: Clock;
  readonly #known = new Map<string, Known>();
  /**
   * The distinct recent messages of each group of similar events. A group has few messages, so they are kept in an
   * array, which takes a tenth of the memory of a Set.
   */
  readonly #similar = new Map<string, { readonly messages: string[]; last: number }>();
  readonly #buckets = new Map<string, { tokens: number; last: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Records an event and returns its key, or null if the event exceeds the rate limit. Pass the key to `next` to get
   * the API request to send.
   */
  observe(draft: EventDraft): { readonly key: string } | null {
    const now = this.#clock.now();
    const o = draft.involvedObject;
    const object = `${o.kind}/${o.namespace ?? ''}/${o.name ?? ''}/${o.uid ?? ''}/${o.apiVersion}`;
    // An object can get many Normal events: a workload, for example, gets one for each of its pods. Rate-limit each
    // event type separately, so that Normal events cannot crowd out Warning events.
    if (!this.#take(`${object}/${draft.type}`, now)) return null;
    const aggregate = `${object}/${o.fieldPath ?? ''}/${draft.type}/${draft.reason}`;
    const combined = this.#combine(aggregate, draft.message, now);
    const key = combined ? aggregate : `${aggregate}/${draft.message}`;
    const message = combined ? `(combined from similar events): ${draft.message}` : draft.message;
    const known = this.#known.get(key);
    if (known === undefined) {
      this.#remember(this.#known, key, { draft, firstSeen: now, message, lastSeen: now, count: 1, written: 0 });
    } else {
      known.count++;
      known.lastSeen = now;
      known.message = message;
    }
    return { key };
  }

  /**
   * Returns the create or patch to send for the event `key`, and marks it as sent. Returns null if an earlier write
   * already included the event's latest count.
   */
  next(key: string): EventWrite | null {
    const known = this.#known.get(key);
    if (known === undefined || known.written === known.count) return null;
    const { draft, count, message } = known;
    const lastTimestamp = rfc3339(known.lastSeen);
    const isNew = known.written === 0;
    known.written = count;
    return {
      namespace: draft.namespace,
      name: draft.name,
      patch: isNew ? null : { count, lastTimestamp, message },
      object: {
        apiVersion: 'v1',
        kind: 'Event',
        metadata: {
          name: draft.name,
          namespace: draft.namespace,
          ...(draft.annotations === undefined ? {} : { annotations: draft.annotations }),
        },
        involvedObject: draft.involvedObject,
        reason: draft.reason,
        message,
        source: draft.source,
        firstTimestamp: rfc3339(known.firstSeen),
        lastTimestamp,
        count,
        type: draft.type,
        reportingComponent: draft.source.component,
        reportingInstance: draft.source.host ?? '',
      },
    };
  }

  #take(key: string, now: number): boolean {
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      this.#remember(this.#buckets, key, { tokens: BURST - 1, last: now });
      return true;
    }
    bucket.tokens = Math.min(BURST, bucket.tokens + (now - bucket.last) / REFILL_MS);
    bucket.last = now;
    if (bucket.tokens < 1) return false;
    bucket.tokens--;
    return true;
  }

  /**
   * Whether to combine this event with similar events. Combining starts once events with the same object and reason
   * have had ten distinct messages. A gap of more than ten minutes resets that count.
   */
  #combine(key: string, message: string, now: number): boolean {
    let similar = this.#similar.get(key);
    if (similar === undefined || now - similar.last > SIMILAR_WINDOW_MS) {
      similar = { messages: [message], last: now };
      this.#remember(this.#similar, key, similar);
    }
    similar.last = now;
    const { messages } = similar;
    if (messages.length < SIMILAR_LIMIT && !messages.includes(message)) messages.push(message);
    return messages.length >= SIMILAR_LIMIT;
  }

  #remember<V>(map: Map<string, V>, key: string, value: V): void {
    map.delete(key);
    map.set(key, value);
    if (map.size > CACHE_SIZE) {
      const oldest = map.keys().next();
      if (oldest.done !== true) map.delete(oldest.value);
    }
  }
}
