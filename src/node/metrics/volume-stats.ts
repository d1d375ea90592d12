import type { Clock } from '../../base/clock.ts';

/** Volume usage. Capacity and free values are those of the file system; used values count only the volume. */
export interface VolumeUsage {
  readonly capacityBytes: number;
  readonly availableBytes: number;
  readonly usedBytes: number;
  readonly inodes: number;
  readonly inodesFree: number;
  readonly inodesUsed: number;
}

/** Measures a volume directory. This may walk all its files. */
export type MeasureVolume = (path: string) => Promise<VolumeUsage>;

/** How long a volume's measured usage is cached. The kubelet uses the same period. */
const KEEP_MS = 60_000;

interface Measured {
  readonly at: number;
  readonly usage: Promise<VolumeUsage | null>;
}

/** Measures volume usage on demand and caches it for a minute. Does no background work. */
export class VolumeStats {
  readonly #measure: MeasureVolume;
  readonly #clock: Clock;
  readonly #measured = new Map<string, Measured>();

  constructor(measure: MeasureVolume, clock: Clock) {
    this.#measure = measure;
    this.#clock = clock;
  }

  /** Resolves with null if the volume cannot be measured, and never rejects. Concurrent callers share one measurement. */
  of(path: string): Promise<VolumeUsage | null> {
    const now = this.#clock.monotonic();
    const known = this.#measured.get(path);
    if (known !== undefined && now - known.at < KEEP_MS) return known.usage;
    for (const [other, { at }] of this.#measured) if (now - at >= KEEP_MS) this.#measured.delete(other);
    const usage = this.#measure(path).catch(() => null);
    this.#measured.set(path, { at: now, usage });
    return usage;
  }
}
