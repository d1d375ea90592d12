import type { DataReport, Span } from './report.ts';

interface Change {
  readonly fromMs: number;
  /** Who takes writes; null: nobody, for this reason. */
  readonly member: string | null;
  readonly why: string;
}

/** Who took the writes of a set from one moment to the next. */
export class WriteLine {
  readonly #changes: Change[] = [];

  /** What there is to tell of it; null when it is no news. */
  add(change: Change): 'stopped' | 'stay stopped' | 'resumed' | null {
    const last = this.#changes.at(-1);
    if (last?.member === change.member) {
      if (last.why === change.why) return null;
      this.#changes.splice(-1, 1, { ...last, why: change.why });
      return this.#changes.length > 1 ? 'stay stopped' : null;
    }
    this.#changes.push(change);
    if (change.member === null) return last === undefined ? null : 'stopped';
    return last?.member === null && this.#changes.length > 2 ? 'resumed' : null;
  }

  /** Times count from the origin. `isNew`: the wait for its first leader is no outage, if one came. */
  spans(originMs: number, untilMs: number, isNew: boolean): Pick<DataReport, 'leaders' | 'outages' | 'stoppedMs'> {
    const since = (atMs: number): number => Math.round(Math.max(0, atMs - originMs));
    const spans: (Change & Span)[] = this.#changes
      .map((change, index, all) => ({
        ...change,
        fromMs: since(change.fromMs),
        toMs: since(all[index + 1]?.fromMs ?? untilMs),
      }))
      .slice(isNew && this.#changes.length > 1 ? 1 : 0)
      .filter(({ fromMs, toMs }) => toMs > fromMs);
    const outages = spans.flatMap(({ member, fromMs, toMs, why }) => (member === null ? [{ fromMs, toMs, why }] : []));
    return {
      leaders: spans.flatMap(({ member, fromMs, toMs }) => (member === null ? [] : [{ fromMs, toMs, member }])),
      outages,
      stoppedMs: outages.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0),
    };
  }
}
