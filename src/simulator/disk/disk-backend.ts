import { type LogRecord, replay } from '../../store/backends/lmdb-log.ts';
import type { Backend, BackendState, BackendWrite } from '../../store/store.ts';
import type { KnownValues } from './known-values.ts';
import { encodeFrame, frameOf, type RecoveredLog, recoverLog } from './log-format.ts';
import type { OpenDisk, SimulatedDisk } from './simulated-disk.ts';

interface DiskBackendOptions {
  /** Number of past events that `load` returns, so that watches can resume after a restart. The log itself keeps everything. */
  readonly historyEvents?: number;
  readonly known?: KnownValues;
}

/**
 * A store backend that writes an append-only log to a simulated disk. Each batch is one frame, synced before `commit` resolves.
 * The log is never compacted, since simulations are short. An instance belongs to one process: after the disk's `crash` or
 * `kill`, create a new one and call `load`.
 */
export class DiskBackend implements Backend {
  readonly #disk: OpenDisk;
  readonly #historyEvents: number;
  readonly #known: KnownValues | undefined;
  #endBytes = 0;
  #checksum = 0;

  constructor(disk: SimulatedDisk, options: DiskBackendOptions = {}) {
    this.#disk = disk.open();
    this.#historyEvents = options.historyEvents ?? 10_000;
    this.#known = options.known;
  }

  /**
   * Recovers the state from the log. Rejects with DiskError or LogDamaged.
   *
   * Clients can read whatever is recovered, so all of it must survive the next crash. A killed process may have left
   * its last batch only in the page cache, so the cache is synced first. The log is then read from the disk itself,
   * because the cache can still hold pages whose sync failed.
   */
  async load(): Promise<BackendState> {
    await this.sync(this.#disk);
    const { frames, endBytes } = this.recover(this.#disk.readMedium());
    this.#endBytes = endBytes;
    this.#checksum = frames.at(-1)?.checksum ?? 0;
    const records = frames.flatMap((frame): readonly LogRecord[] => frame.records);
    const { entries, events } = replay(records, 0);
    const kept = Math.max(0, events.length - this.#historyEvents);
    const known = this.#known;
    return {
      revision: frames.at(-1)?.revision ?? 0,
      entries: known === undefined ? entries : entries.map((entry) => known.recall(entry)),
      history: { oldest: events[kept - 1]?.revision ?? 0, events: events.slice(kept) },
    };
  }

  /**
   * Appends a batch to the log and syncs it. If the disk fails, this method rejects with DiskError, and the store then
   * refuses writes until it is reopened.
   */
  async commit(batch: readonly BackendWrite[], revision: number): Promise<void> {
    const frame = encodeFrame(batch, revision, this.#checksum);
    this.#known?.written(this.#endBytes, frame, frameOf(batch, revision, frame));
    this.#disk.write(this.#endBytes, frame);
    await this.sync(this.#disk);
    this.#endBytes += frame.length;
    this.#checksum = frame.readUInt32LE(4);
  }

  /** `sync` and `recover` are separate methods so that a mutation test can override either. */
  protected sync(disk: OpenDisk): Promise<void> {
    return disk.sync();
  }

  protected recover(image: Buffer): RecoveredLog {
    const known = this.#known;
    return known === undefined ? recoverLog(image) : recoverLog(image, (from, offset) => known.frameAt(from, offset));
  }

  async close(): Promise<void> {}
}
