/** How a write ended. `unknown` means that the client got no definite answer, so the write may have taken effect. */
export type Outcome = 'acknowledged' | 'refused' | 'unknown';

export interface Reply {
  readonly outcome: Outcome;
  /** The client's output. It is absent if the write was acknowledged. */
  readonly error?: string;
}

export interface Writer {
  /**
   * How the writer reaches the database. With `service`, it runs in a client pod on the node `name` and connects
   * through a Service. With `member`, it runs inside the database pod `name` and connects only to that member.
   */
  readonly via: 'service' | 'member';
  readonly name: string;
  /** Counts the member's earlier pods. One of them may still run, if it was removed while its node was cut off. */
  readonly earlierPods?: number;
}

/** One attempt to insert a unique value into the database. Times are milliseconds since the drill started. */
export interface Write extends Reply {
  readonly value: number;
  readonly writer: Writer;
  readonly startMs: number;
  /** Null while the client is waiting for the answer. */
  readonly endMs: number | null;
}

export type Acknowledged = Write & { readonly endMs: number };

export const isAcknowledged = (write: Write): write is Acknowledged =>
  write.outcome === 'acknowledged' && write.endMs !== null;

/** Every write of a drill, in the order in which they began. */
export class History {
  readonly #writes: Write[] = [];
  readonly #now: () => number;
  #lastValue = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get writes(): readonly Write[] {
    return this.#writes;
  }

  nextValue(): number {
    return ++this.#lastValue;
  }

  /**
   * Records the start of a write, and must be called before the write is sent. Returns a function that records the
   * reply. Until that function is called, the write's outcome is `unknown`.
   */
  begin(writer: Writer, value: number): (reply: Reply) => void {
    const pending: Write = { value, writer, startMs: this.#now(), endMs: null, outcome: 'unknown' };
    const index = this.#writes.push(pending) - 1;
    return (reply) => {
      this.#writes[index] = { ...pending, ...reply, endMs: this.#now() };
    };
  }
}
