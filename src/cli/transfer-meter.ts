import { bytesText } from '../base/bytes.ts';
import { humanDuration } from '../base/time.ts';
import type { Progress } from '../operations/base/context.ts';

type Moved = Extract<Progress, { kind: 'bytes' }>;

interface Sample {
  readonly time: number;
  readonly bytes: number;
}

/** The present rate is that of about this long, and a transfer that has not moved for this long has stalled. */
const WINDOW_MS = 10_000;
const SAMPLE_MS = 1000;

/** Describes one transfer, such as `50 MiB of 1 GiB, 5 MiB/s, 3m14s left`. Times are those of a monotonic clock. */
export class TransferMeter {
  readonly #first: Sample;
  /** From the last one before the window. */
  #samples: readonly Sample[];
  #movedAt: number;
  #latest: Moved = { kind: 'bytes', bytes: 0 };

  constructor(began: number) {
    this.#first = { time: began, bytes: 0 };
    this.#samples = [this.#first];
    this.#movedAt = began;
  }

  /** Whether this report belongs to the same transfer. The next one counts from zero again. */
  continues = ({ bytes }: Moved): boolean => bytes >= this.#latest.bytes;

  get movedAt(): number {
    return this.#movedAt;
  }

  record(moved: Moved, now: number): void {
    if (moved.bytes > this.#latest.bytes) this.#movedAt = now;
    this.#latest = moved;
    if (now - this.#samples.at(-1)!.time < SAMPLE_MS) return;
    const oldest = this.#samples.findLastIndex(({ time }) => time <= now - WINDOW_MS);
    this.#samples = [...this.#samples.slice(Math.max(0, oldest)), { time: now, bytes: moved.bytes }];
  }

  #rateSince(start: Sample, until: number): number {
    return ((this.#latest.bytes - start.bytes) * 1000) / Math.max(1, until - start.time);
  }

  text(now: number): string {
    const { bytes, totalBytes = 0, heldBy } = this.#latest;
    const amount = totalBytes > bytes ? `${bytesText(bytes)} of ${bytesText(totalBytes)}` : bytesText(bytes);
    const hasEnded = heldBy === undefined;
    if (hasEnded) return `${amount}, ${bytesText(this.#rateSince(this.#first, this.#movedAt))}/s`;
    const stillMs = now - this.#movedAt;
    if (stillMs >= WINDOW_MS) return `${amount}; nothing has moved for ${humanDuration(stillMs)}: ${heldBy}`;
    const rate = this.#rateSince(this.#samples[0]!, now);
    const isEstimable = totalBytes > bytes && rate > 0 && now - this.#first.time >= SAMPLE_MS;
    const left = isEstimable ? `, ${humanDuration(Math.ceil((totalBytes - bytes) / rate) * 1000)} left` : '';
    return `${amount}, ${bytesText(rate)}/s${left}`;
  }
}
