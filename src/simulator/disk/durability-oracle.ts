import { Compacted, type Expectation, type Store, type StoreEvent } from '../../store/store.ts';

/** A write that the store accepted. It may become durable whether or not it is acknowledged. */
export interface Attempt {
  readonly revision: number;
  readonly type: 'put' | 'delete';
  readonly key: string;
  readonly text: string;
}

const same = (a: Attempt, b: Attempt): boolean => a.type === b.type && a.key === b.key && a.text === b.text;
const show = (a: Attempt | undefined): string =>
  a === undefined ? 'nothing' : `${a.type} ${a.key} at ${a.revision} (${a.text.slice(0, 24)})`;

/** Converts a store event to the write that caused it. */
function attemptOf(event: StoreEvent): Attempt {
  const { type, revision, key } = event;
  return { type, revision, key, text: event.entry.bytes.toString('utf8') };
}

/**
 * Checks that a store retains its writes across process and host crashes (invariant S15 in src/simulator/README.md).
 * The caller reports every write when it is started, acknowledged or seen by a watch. Each time the store is reopened,
 * the oracle compares its content with those reports. Violations are collected in `breaches`.
 */
export class DurabilityOracle {
  readonly breaches: string[] = [];
  readonly #prefix: string;
  readonly #historyEvents: number;
  /** Writes that survived all earlier crashes, in revision order. */
  readonly #past: Attempt[] = [];
  readonly #state = new Map<string, Attempt>();
  /** Writes since the last reopening, in the order in which they were accepted. */
  #begun: Attempt[] = [];
  #nextSeen = 0;
  #visible = 0;
  acknowledgedCount = 0;
  lostCount = 0;
  unacknowledgedSurvivors = 0;
  compactedCount = 0;

  constructor(prefix: string, historyEvents: number) {
    this.#prefix = prefix;
    this.#historyEvents = historyEvents;
  }

  #breach(text: string): void {
    this.breaches.push(text);
  }

  /** Revision of the newest write known to have survived all crashes so far. */
  get settledRevision(): number {
    return this.#past.at(-1)?.revision ?? 0;
  }

  /**
   * Records a write that the store accepted. Reports a breach if the write's precondition, `expected`, does not match
   * the latest write to the key, even if that latest write is not committed yet.
   */
  begun(attempt: Attempt, expected: Expectation): void {
    const last = this.#begun.at(-1)?.revision ?? this.settledRevision;
    const before = this.#begun.findLast(({ key }) => key === attempt.key) ?? this.#state.get(attempt.key);
    const current = before === undefined || before.type === 'delete' ? 0 : before.revision;
    const wanted = expected.kind === 'absent' ? 0 : expected.revision;
    if (current !== wanted) this.#breach(`${show(attempt)} was taken on top of ${current}, it expected ${wanted}`);
    if (attempt.revision <= last) this.#breach(`${show(attempt)} was given a revision not above ${last}`);
    if (attempt.revision <= this.#visible) this.#breach(`${show(attempt)} reuses a revision that was already visible`);
    this.#begun.push(attempt);
  }

  acknowledged(revision: number): void {
    this.acknowledgedCount++;
    this.#visible = Math.max(this.#visible, revision);
  }

  /**
   * Checks the events of a watch that started when the store was reopened. The events must match the accepted writes in
   * order, with no gaps.
   */
  seen(events: readonly StoreEvent[]): void {
    for (const event of events) {
      const reported = attemptOf(event);
      const expected = this.#begun[this.#nextSeen++];
      if (expected === undefined || expected.revision !== reported.revision || !same(expected, reported)) {
        this.#breach(`a watch received ${show(reported)} where ${show(expected)} is next`);
      }
      this.#visible = Math.max(this.#visible, reported.revision);
    }
  }

  /** Reports a breach when the store fails to open. The store must tolerate every disk fault that the run injects. */
  unusable(error: Error): void {
    this.#breach(`the store does not open: ${error.message}`);
  }

  /** Checks that a reopened store holds what must have survived, and starts tracking the new process. */
  reopened(store: Store): void {
    const { revision } = store;
    if (revision < this.#visible)
      this.#breach(`revision ${this.#visible} was visible, the store is back at ${revision}`);
    const survivors = this.#begun.filter((attempt) => attempt.revision <= revision);
    this.unacknowledgedSurvivors += survivors.filter((attempt) => attempt.revision > this.#visible).length;
    this.lostCount += this.#begun.length - survivors.length;
    for (const attempt of survivors) {
      this.#past.push(attempt);
      if (attempt.type === 'put') this.#state.set(attempt.key, attempt);
      else this.#state.delete(attempt.key);
    }
    if (revision !== this.settledRevision) this.#breach(`revision ${revision} belongs to no write that was accepted`);
    this.#begun = [];
    this.#nextSeen = 0;
    this.#visible = revision;
    this.#compareEntries(store);
  }

  #compareEntries(store: Store): void {
    const { entries } = store.list(this.#prefix);
    for (const entry of entries) {
      const expected = this.#state.get(entry.key);
      const text = entry.bytes.toString('utf8');
      if (expected?.revision !== entry.revision || expected.text !== text) {
        this.#breach(`the store has ${entry.key} at ${entry.revision} (${text.slice(0, 24)}), not ${show(expected)}`);
      }
    }
    if (entries.length < this.#state.size) this.#breach(`${this.#state.size - entries.length} keys are missing`);
  }

  /** All committed writes, in order. */
  #committed(store: Store): readonly Attempt[] {
    return [...this.#past, ...this.#begun.filter((attempt) => attempt.revision <= store.revision)];
  }

  /**
   * Checks a watch resumed from `revision`. It must deliver every later write in order, each with the state that it replaced. It
   * may fail with Compacted only if that revision is outside the retained history.
   */
  resumed(store: Store, revision: number): void {
    const expected = this.#committed(store).filter((attempt) => attempt.revision > revision);
    const events: StoreEvent[] = [];
    try {
      store.watch(this.#prefix, revision, (batch) => events.push(...batch)).stop();
    } catch (error) {
      if (!(error instanceof Compacted)) throw error;
      this.compactedCount++;
      if (expected.length <= this.#historyEvents) this.#breach(`history after ${revision} is gone too early`);
      return;
    }
    this.#compareEvents(revision, expected, events);
    this.#compareListThen(store, revision, events);
  }

  #compareEvents(revision: number, expected: readonly Attempt[], events: readonly StoreEvent[]): void {
    if (events.length !== expected.length) {
      this.#breach(`a watch from ${revision} got ${events.length} events of ${expected.length}`);
    }
    events.forEach((event, i) => {
      const reported = attemptOf(event);
      const wanted = expected[i];
      if (wanted === undefined || reported.revision !== wanted.revision || !same(reported, wanted)) {
        this.#breach(`a watch from ${revision} got ${show(reported)}, not ${show(wanted)}`);
      }
    });
  }

  #listAt(store: Store, revision: number): Map<string, { readonly revision: number }> | null {
    try {
      return new Map(store.list(this.#prefix, { revision }).entries.map((entry) => [entry.key, entry]));
    } catch (error) {
      if (!(error instanceof Compacted)) throw error;
      this.#breach(`a watch from ${revision} is served, a list at ${revision} is not`);
      return null;
    }
  }

  /** Checks that listing the store at `revision` and then applying `events` gives the store's current content. */
  #compareListThen(store: Store, revision: number, events: readonly StoreEvent[]): void {
    const then = this.#listAt(store, revision);
    if (then === null) return;
    for (const event of events) {
      const before = then.get(event.key) ?? null;
      if (before?.revision !== event.previous?.revision) {
        this.#breach(
          `the event at ${event.revision} replaces ${event.previous?.revision}, the list had ${before?.revision}`,
        );
      }
      if (event.type === 'put') then.set(event.key, event.entry);
      else then.delete(event.key);
    }
    for (const { key, revision: now } of store.list(this.#prefix).entries) {
      if (then.get(key)?.revision !== now) this.#breach(`list at ${revision} and its events miss ${key} at ${now}`);
      then.delete(key);
    }
    if (then.size > 0) this.#breach(`list at ${revision} and its events have ${[...then.keys()].join()} too many`);
  }
}
