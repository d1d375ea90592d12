import { deepEqual } from '../../base/json.ts';
import type { Period } from './types.ts';

export const KEEP_MS = 24 * 3_600_000;
const MAX_BYTES = 50_000_000;
/**
 * The monitor calls `Recording.cover` regularly while it observes the cluster. If two calls are further apart than
 * this, the time between them counts as unobserved.
 */
const MAX_GAP_MS = 10_000;
const FLUSH_EVERY_MS = 5000;
const PRUNE_EVERY_MS = 600_000;
const FORMAT = JSON.stringify({ perdureHistory: 1 });

/** Where a recording is kept between runs, as lines of JSON. Its methods must not throw. */
export interface HistoryStore {
  read(): readonly string[];
  append(lines: readonly string[]): void;
  replace(lines: readonly string[]): void;
}

/** The value of a series from `atMs` until the next sample. Null means that the series has no value in that time. */
export interface Sample<T = unknown> {
  readonly atMs: number;
  readonly value: T | null;
}

const sampleLine = (set: string, series: string, { atMs, value }: Sample): string =>
  JSON.stringify([atMs, set, series, value]);
const coverLine = ({ fromMs, toMs }: Period): string => JSON.stringify([fromMs, toMs]);
const bytesOf = (lines: readonly string[]): number => lines.reduce((sum, line) => sum + Buffer.byteLength(line) + 1, 0);

/** Named series of values for each StatefulSet, and the periods in which they were observed. Bounded in age and size. */
export class Recording {
  readonly #store: HistoryStore | undefined;
  readonly #maxBytes: number;
  readonly #sets = new Map<string, Map<string, Sample[]>>();
  #covered: Period[] = [];
  #isCovering = false;
  #pending: string[] = [];
  #bytes = 0;
  #flushedMs = 0;
  #prunedMs = 0;

  constructor(nowMs: number, store?: HistoryStore, maxBytes = MAX_BYTES) {
    this.#store = store;
    this.#maxBytes = maxBytes;
    const [format, ...lines] = store?.read() ?? [];
    if (format === FORMAT) for (const line of lines) this.#load(line);
    this.#prune(nowMs);
  }

  get covered(): readonly Period[] {
    return this.#covered;
  }

  sets(): readonly string[] {
    return [...this.#sets.keys()];
  }

  /**
   * Returns those series of a StatefulSet whose names begin with `prefix`. The keys are the names without the prefix.
   */
  series<T>(set: string, prefix: string): ReadonlyMap<string, readonly Sample<T>[]> {
    const found = new Map<string, readonly Sample<T>[]>();
    for (const [name, samples] of this.#sets.get(set) ?? [])
      if (name.startsWith(prefix)) found.set(name.slice(prefix.length), samples as Sample<T>[]);
    return found;
  }

  /** Adds a sample to a series, unless the value equals the series' current value. */
  record(set: string, series: string, atMs: number, value: unknown): void {
    const last = this.#sets.get(set)?.get(series)?.at(-1);
    if (deepEqual(last?.value ?? null, value)) return;
    const sample = { atMs: Math.max(atMs, last?.atMs ?? 0), value };
    this.#add(set, series, sample);
    this.#pending.push(sampleLine(set, series, sample));
  }

  /** Marks the time up to now as fully recorded. */
  cover(nowMs: number): void {
    const last = this.#covered.at(-1);
    if (last !== undefined && nowMs < last.toMs) return;
    const continues = this.#isCovering && last !== undefined && nowMs - last.toMs <= MAX_GAP_MS;
    if (!continues && last !== undefined) this.#pending.push(coverLine(last));
    this.#addCover({ fromMs: continues ? last.fromMs : nowMs, toMs: nowMs });
    this.#isCovering = true;
    if (nowMs - this.#flushedMs >= FLUSH_EVERY_MS) this.flush(nowMs);
  }

  /** Starts a gap in the recording. The time from now until the next call of `cover` counts as unobserved. */
  interrupt(): void {
    this.#isCovering = false;
  }

  flush(nowMs: number): void {
    const lines = [...this.#pending, ...this.#covered.slice(-1).map(coverLine)];
    this.#flushedMs = nowMs;
    this.#pending = [];
    this.#bytes += bytesOf(lines);
    if (this.#bytes > this.#maxBytes || nowMs - this.#prunedMs >= PRUNE_EVERY_MS) this.#prune(nowMs);
    else this.#store?.append(lines);
  }

  #add(set: string, series: string, sample: Sample): void {
    const all = this.#sets.get(set) ?? new Map<string, Sample[]>();
    this.#sets.set(set, all);
    const samples = all.get(series);
    if (samples === undefined) all.set(series, [sample]);
    else samples.push(sample);
  }

  #addCover(period: Period): void {
    if (this.#covered.at(-1)?.fromMs === period.fromMs) this.#covered.pop();
    this.#covered.push(period);
  }

  /**
   * Loads one line, and ignores it if it is malformed. A crash can leave half a line at the end of the store. Ignoring
   * that line is safe, because a period is marked as observed only after its samples are written.
   */
  #load(line: string): void {
    let entry: unknown;
    try {
      entry = JSON.parse(line);
    } catch {
      return;
    }
    if (!Array.isArray(entry) || typeof entry[0] !== 'number') return;
    const [atMs, second, series, value = null] = entry;
    if (typeof second === 'number') this.#addCover({ fromMs: atMs, toMs: second });
    else if (typeof second === 'string' && typeof series === 'string') this.#add(second, series, { atMs, value });
  }

  /**
   * Drops expired samples. Then repeatedly drops the older half of the recording, until the rest fills at most half of
   * the size limit.
   */
  #prune(nowMs: number): void {
    this.#prunedMs = nowMs;
    for (let keepMs = KEEP_MS; ; keepMs = Math.floor(keepMs / 2)) {
      const hasForgotten = this.#forgetBefore(nowMs - keepMs);
      if (!hasForgotten && keepMs < KEEP_MS && keepMs > 0) continue;
      const lines = [FORMAT];
      for (const [set, all] of this.#sets)
        for (const [series, samples] of all) for (const sample of samples) lines.push(sampleLine(set, series, sample));
      lines.push(...this.#covered.map(coverLine));
      const fits = bytesOf(lines) <= this.#maxBytes / 2;
      if (!fits && keepMs > 0) continue;
      // If even the current values are too large, empty the store completely. The observed periods must not be stored
      // without their samples, or the next run would believe that those periods were fully recorded.
      const kept = fits ? lines : [];
      this.#bytes = bytesOf(kept);
      this.#store?.replace(kept);
      return;
    }
  }

  /**
   * Drops the samples before `horizonMs`. A value applies until the next sample, so the sample that is still in effect
   * at `horizonMs` is kept. Null samples and one-time events (the `note/` series) never count as in effect.
   */
  #forgetBefore(horizonMs: number): boolean {
    let hasForgotten = false;
    for (const [set, all] of this.#sets) {
      for (const [series, samples] of all) {
        const holding = samples.findLastIndex(({ atMs }) => atMs <= horizonMs);
        const lasts = samples[holding]?.value !== null && !series.startsWith('note/');
        hasForgotten = samples.splice(0, lasts ? holding : holding + 1).length > 0 || hasForgotten;
        if (samples.length === 0) all.delete(series);
      }
      if (all.size === 0) this.#sets.delete(set);
    }
    this.#covered = this.#covered
      .filter(({ toMs }) => toMs >= horizonMs)
      .map(({ fromMs, toMs }) => ({ fromMs: Math.max(fromMs, horizonMs), toMs }));
    return hasForgotten;
  }
}
