import { deepEqual } from '../../../base/json.ts';
import type { Reason } from '../../../operations/base/reason.ts';
import type { DataReport } from './report.ts';

interface Change {
  readonly fromMs: number;
  /** The member that accepts writes, or why none does. */
  readonly writer: string | Reason;
}

const isOutage = (writer: Change['writer']): writer is Reason => typeof writer !== 'string';

/** Which member of a StatefulSet accepted writes, over time. */
export class WriteHistory {
  readonly #changes: Change[] = [];

  /**
   * Records which member accepts writes now, or why none does. Returns how write availability changed, or null if there
   * is nothing to report.
   */
  add(change: Change): 'stopped' | 'reason-changed' | 'resumed' | null {
    const { writer } = change;
    const last = this.#changes.at(-1);
    if (last !== undefined && deepEqual(last.writer, writer)) return null;
    const wasOutage = last !== undefined && isOutage(last.writer);
    if (wasOutage && isOutage(writer)) {
      this.#changes.splice(-1, 1, { ...last, writer });
      return this.#changes.length > 1 ? 'reason-changed' : null;
    }
    this.#changes.push(change);
    if (isOutage(writer)) return last === undefined ? null : 'stopped';
    return wasOutage && this.#changes.length > 2 ? 'resumed' : null;
  }

  /**
   * Returns the outages, and the periods in which each leader accepted writes. Times are relative to `originMs`. A new
   * StatefulSet starts without a leader. That first period is not an outage, unless no leader ever appears.
   */
  spans(originMs: number, untilMs: number, isNew: boolean): Pick<DataReport, 'leaders' | 'outages' | 'stoppedMs'> {
    const since = (atMs: number): number => Math.round(Math.max(0, atMs - originMs));
    const spans = this.#changes
      .map(({ writer, fromMs }, index, all) => ({
        writer,
        fromMs: since(fromMs),
        toMs: since(all[index + 1]?.fromMs ?? untilMs),
      }))
      .slice(isNew && this.#changes.length > 1 ? 1 : 0)
      .filter(({ fromMs, toMs }) => toMs > fromMs);
    const outages = spans.flatMap(({ writer, ...span }) =>
      isOutage(writer) ? [{ ...span, why: writer.message, reason: writer.reason, params: writer.params }] : [],
    );
    return {
      leaders: spans.flatMap(({ writer, ...span }) => (isOutage(writer) ? [] : [{ ...span, member: writer }])),
      outages,
      stoppedMs: outages.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0),
    };
  }
}
