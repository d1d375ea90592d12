/** `unknown`: the client got no definite answer, so the write may or may not have taken effect. */
export type Outcome = 'acknowledged' | 'refused' | 'unknown';

export interface Reply {
  readonly outcome: Outcome;
  /** The client's output. It is absent if the write was acknowledged. */
  readonly error?: string;
}

export interface Writer {
  /** `service`: a client pod on the node `name`. `member`: a client inside the pod `name`, connected to that member. */
  readonly via: 'service' | 'member';
  readonly name: string;
}

/** An attempt to add a value that no other write uses. Times are milliseconds since the drill started. */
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

  /** Call it before the write is sent. The write counts as unknown until the returned function records its reply. */
  begin(writer: Writer, value: number): (reply: Reply) => void {
    const pending: Write = { value, writer, startMs: this.#now(), endMs: null, outcome: 'unknown' };
    const index = this.#writes.push(pending) - 1;
    return (reply) => {
      this.#writes[index] = { ...pending, ...reply, endMs: this.#now() };
    };
  }
}
