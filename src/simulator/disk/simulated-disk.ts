import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { below, mixSector, SECTOR_BYTES, type SectorFate, sectorFates } from './sector.ts';

/** Disk fault settings. A test or fault plan may change them while the disk is in use. Probabilities are in [0, 1]. */
export interface DiskFaults {
  /** Sync latency is uniformly distributed between the minimum and the maximum. */
  minSyncMs: number;
  maxSyncMs: number;
  /** Probability that a sync stalls for an additional `stallMs`. */
  stallChance: number;
  stallMs: number;
  /** Probability that a sync fails with EIO. Its data may be lost permanently, as with a real kernel. */
  syncErrorChance: number;
  /** Writes that would end beyond this fail with ENOSPC. */
  capacityBytes: number;
  /** Probability that a crash flips a bit in an unsynced sector. */
  bitFlipChance: number;
}

export const SOUND_DISK: DiskFaults = {
  minSyncMs: 0,
  maxSyncMs: 0,
  stallChance: 0,
  stallMs: 0,
  syncErrorChance: 0,
  capacityBytes: 1024 * 1024 * 1024,
  bitFlipChance: 0,
};

/** Counts of disk events, so that a run can show that it exercised each fault. */
export interface DiskCounters {
  syncs: number;
  syncErrors: number;
  stalls: number;
  full: number;
  crashes: number;
  kills: number;
  readonly sectors: Record<SectorFate, number>;
}

export class DiskError extends Error {
  readonly code: 'EIO' | 'ENOSPC';
  constructor(code: 'EIO' | 'ENOSPC', what: string) {
    super(`${code}: ${what}`);
    this.name = 'DiskError';
    this.code = code;
  }
}

/** One process's handle on the disk. After the process dies, its writes are ignored and its syncs never complete. */
export interface OpenDisk {
  /** Writes to the page cache. On DiskError ENOSPC, nothing is written. */
  write(offset: number, bytes: Buffer): void;
  /** Resolves when all earlier writes are on the medium (the persistent storage). Rejects with DiskError EIO. */
  sync(): Promise<void>;
  /**
   * Reads from the medium instead of the page cache. The two can differ, because the cache still holds pages whose sync
   * failed. Use the returned buffer immediately; do not keep it.
   */
  readMedium(): Buffer;
}

const EMPTY = Buffer.alloc(SECTOR_BYTES);

/** A sync in progress: the sectors that it covers, with their previous content on the medium. */
interface Flush {
  readonly sectors: ReadonlyMap<number, Buffer>;
}

/**
 * Returns a promise that never settles. Each call creates a new promise, because a shared promise would keep every
 * waiter in memory.
 */
const never = (): Promise<never> => new Promise(() => {});

/**
 * A block device with a page cache. **Invariant:** only data covered by a successful sync is guaranteed to survive
 * `crash`. An unsynced sector may survive, be lost, be torn, or have a flipped bit.
 *
 * All randomness comes from `random` and all time from `clock`, so the same seed and calls produce the same bytes.
 */
export class SimulatedDisk {
  readonly faults: DiskFaults;
  readonly counters: DiskCounters = {
    syncs: 0,
    syncErrors: 0,
    stalls: 0,
    full: 0,
    crashes: 0,
    kills: 0,
    sectors: { kept: 0, lost: 0, torn: 0, flipped: 0 },
  };
  readonly #random: Random;
  readonly #clock: Clock;
  /** The medium's content overlaid with the page cache, which is what the process reads back. */
  #cache = Buffer.alloc(64 * SECTOR_BYTES);
  #sizeBytes = 0;
  /**
   * The sectors written since the last sync began. Each maps to its old content, so that a crash can undo the write. If
   * a sync is in progress, even that old content may not have reached the medium yet.
   */
  #dirty = new Map<number, Buffer>();
  #flush: Flush | null = null;
  /** Sectors dropped by a failed sync: clean in the cache, but with old content on the medium. */
  readonly #forgotten = new Map<number, Buffer>();
  #generation = 0;

  constructor(random: Random, clock: Clock, faults: Partial<DiskFaults> = {}) {
    this.#random = random;
    this.#clock = clock;
    this.faults = { ...SOUND_DISK, ...faults };
  }

  /** Bytes up to the end of the last sector ever written. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Opens the disk for a new process. The previous process must be dead. */
  open(): OpenDisk {
    const generation = this.#generation;
    const alive = (): boolean => generation === this.#generation;
    return {
      write: (offset, bytes) => {
        if (alive()) this.#write(offset, bytes);
      },
      sync: () => (alive() ? this.#sync(alive) : never()),
      readMedium: () => this.#medium(),
    };
  }

  #write(offset: number, bytes: Buffer): void {
    const end = offset + bytes.length;
    if (end > this.faults.capacityBytes) {
      this.counters.full++;
      throw new DiskError('ENOSPC', `no space for ${bytes.length} bytes at ${offset}`);
    }
    this.#reserve(end);
    const last = Math.ceil(end / SECTOR_BYTES);
    for (let sector = Math.floor(offset / SECTOR_BYTES); sector < last; sector++) {
      if (!this.#dirty.has(sector)) this.#dirty.set(sector, this.#forgotten.get(sector) ?? this.#copy(sector));
      this.#forgotten.delete(sector);
    }
    bytes.copy(this.#cache, offset);
    this.#sizeBytes = Math.max(this.#sizeBytes, last * SECTOR_BYTES);
  }

  #reserve(end: number): void {
    if (end <= this.#cache.length) return;
    const grown = Buffer.alloc(Math.max(Math.ceil(end / SECTOR_BYTES) * SECTOR_BYTES, this.#cache.length * 2));
    this.#cache.copy(grown);
    this.#cache = grown;
  }

  /**
   * Copies a sector's current content. For a sector that was never written, returns a shared empty buffer instead. That
   * saves most of the copying, because most writes append.
   */
  #copy(sector: number): Buffer {
    if (sector * SECTOR_BYTES >= this.#sizeBytes) return EMPTY;
    return Buffer.from(this.#cache.subarray(sector * SECTOR_BYTES, (sector + 1) * SECTOR_BYTES));
  }

  async #sync(alive: () => boolean): Promise<void> {
    if (this.#flush !== null) throw new Error('one sync at a time');
    const flush: Flush = { sectors: this.#dirty };
    this.#flush = flush;
    this.#dirty = new Map();
    const fails = this.#random.float() < this.faults.syncErrorChance;
    const delayMs = this.#syncDelayMs();
    if (delayMs > 0) await new Promise<void>((resolve) => this.#clock.setTimer(delayMs, resolve));
    if (!alive()) return never();
    this.#flush = null;
    if (!fails) {
      this.counters.syncs++;
      return;
    }
    this.counters.syncErrors++;
    this.#forget(flush);
    throw new DiskError('EIO', 'sync failed');
  }

  #syncDelayMs(): number {
    const { minSyncMs, maxSyncMs, stallChance, stallMs } = this.faults;
    const delayMs = minSyncMs + (maxSyncMs > minSyncMs ? this.#random.float() * (maxSyncMs - minSyncMs) : 0);
    if (stallChance === 0 || this.#random.float() >= stallChance) return delayMs;
    this.counters.stalls++;
    return delayMs + stallMs;
  }

  /**
   * Simulates the data loss of a failed sync. After EIO, a kernel marks the pages clean even if they were not written,
   * so no later sync retries them. Here, each sector of the sync has a 50% chance of never reaching the medium.
   */
  #forget(flush: Flush): void {
    for (const [sector, old] of flush.sectors) {
      if (below(this.#random, 2) === 0) continue;
      const newer = this.#dirty.get(sector);
      if (newer === undefined) this.#forgotten.set(sector, old);
      else this.#dirty.set(sector, old);
    }
  }

  /** Simulates power loss: the process and the page cache are lost. */
  crash(): void {
    this.#generation++;
    this.counters.crashes++;
    for (const [sector, old] of this.#forgotten) this.#set(sector, old);
    this.#forgotten.clear();
    const flushed = this.#settle(this.#flush?.sectors ?? new Map(), (sector) => this.#dirty.get(sector));
    for (const [sector, content] of flushed) if (this.#dirty.has(sector)) this.#dirty.set(sector, content);
    const written = this.#settle(this.#dirty, () => undefined);
    for (const [sector, content] of [...flushed, ...written]) this.#set(sector, content);
    this.#dirty = new Map();
    this.#flush = null;
  }

  /**
   * Randomly picks what each unsynced sector holds after a crash: its old content, its new content, or a damaged
   * version.
   * @param sectors the old content of each sector
   * @param newer returns a sector's new content, or undefined to take it from the page cache. An interrupted sync needs
   * this, because later writes may have replaced the content that it was writing.
   */
  #settle(sectors: ReadonlyMap<number, Buffer>, newer: (sector: number) => Buffer | undefined): [number, Buffer][] {
    const fates = sectorFates(this.#random, sectors.size, this.faults.bitFlipChance);
    return [...sectors].map(([sector, old], i) => {
      const fate = fates[i]!;
      this.counters.sectors[fate]++;
      return [sector, mixSector(this.#random, fate, old, newer(sector) ?? this.#copy(sector))];
    });
  }

  #set(sector: number, content: Buffer): void {
    content.copy(this.#cache, sector * SECTOR_BYTES);
  }

  /** Simulates SIGKILL: the process's unsynced writes stay in the page cache but are not on the medium. */
  kill(): void {
    this.#generation++;
    this.counters.kills++;
    for (const [sector, old] of this.#flush?.sectors ?? []) this.#dirty.set(sector, old);
    this.#flush = null;
  }

  #medium(): Buffer {
    // Fast path: with no unsynced sectors, the medium equals the cache. No copy is needed, because the log that uses
    // this disk never rewrites a synced sector.
    if (this.#dirty.size === 0 && this.#flush === null && this.#forgotten.size === 0) {
      return this.#cache.subarray(0, this.#sizeBytes);
    }
    const medium = Buffer.allocUnsafeSlow(this.#sizeBytes);
    this.#cache.copy(medium, 0, 0, this.#sizeBytes);
    for (const layer of [this.#dirty, this.#flush?.sectors ?? [], this.#forgotten]) {
      for (const [sector, old] of layer) old.copy(medium, sector * SECTOR_BYTES);
    }
    return medium;
  }
}
