import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Database, RootDatabase } from 'lmdb';
import { type Backend, type BackendState, type BackendWrite, NotStored, TakenOver } from '../store.ts';
import { withWriter } from './leave.ts';
import { checkDatabaseFile } from './lmdb-file.ts';
import { decodeRecord, encodeRecord, type LogRecord, replay } from './lmdb-log.ts';
import { checkRoomToBegin, Room } from './lmdb-room.ts';

interface LmdbOptions {
  /** The database directory. Created if missing. */
  readonly path: string;
  /** Limits on the past revisions kept on disk, which let watches resume after a restart. */
  readonly historyEvents?: number;
  readonly historyBytes?: number;
  /** If false, a commit survives a process crash but not a host crash. Defaults to true. */
  readonly sync?: boolean;
}

/**
 * A write that is still in the history. When `#trim` drops the write, it deletes the key's `previous` record. If the
 * write was a deletion (`removed`), its own record is deleted too.
 */
interface Kept {
  readonly revision: number;
  readonly previous: number;
  readonly removed: boolean;
  readonly size: number;
}

/**
 * The initial size of LMDB's memory map. When the database outgrows the map, the file is remapped, which leaks the old
 * mapping and every page read through it. A large map makes that rare, and unused address space costs nothing.
 */
const ADDRESS_SPACE = 2 ** 34;
/** Batches up to this size may be committed synchronously on the main thread. */
const IN_PLACE_WRITES = 256;
/**
 * Commits run on the main thread as long as an fsync takes less than this, which is about one busy event loop turn.
 * With a disk that fast, the writer thread would only add delay, because a commit there takes several turns.
 */
const IN_PLACE_MS = 4;
const OLDEST = 'oldest';
const REVISION = 'revision';
/**
 * The key of the token that identifies the one process allowed to write. Each process that opens the database
 * overwrites the token with its own.
 */
const WRITER = 'writer';

/** Another process, possibly in another container, has the database open. */
export class StoreInUse extends Error {
  constructor(path: string) {
    super(`the database in ${path} is open in another process`);
    this.name = 'StoreInUse';
  }
}

/** Whether a live process has the database open. This relies on kernel file locks, so it works across PID namespaces. */
function isOpenElsewhere(root: RootDatabase<Buffer, number>): boolean {
  root.readerCheck();
  return /^\s*\d+ /m.test(root.readerList());
}

/**
 * Stores a log of writes in LMDB. Every write is one record, keyed by its revision. Each batch is one transaction,
 * fsynced before `commit` resolves.
 *
 * The most recent writes form the history, from which watches can resume. When a write drops out of the history, the
 * previous record of the same key is no longer needed, and is deleted.
 *
 * **Invariant:** only one process writes. A second process normally fails to open the database, but two that start at
 * the same moment may both succeed. Each transaction therefore checks that the stored WRITER token is its own.
 */
export class LmdbBackend implements Backend {
  readonly #path: string;
  readonly #root: RootDatabase<Buffer, number>;
  readonly #meta: Database<number | string, string>;
  readonly #writer = randomUUID();
  readonly #maxEvents: number;
  readonly #maxBytes: number;
  #kept: Kept[] = [];
  #head = 0;
  #keptBytes = 0;
  #oldest = 0;
  readonly #room: Room;
  /** Reused for every record, which is safe because LMDB copies a value on `put` inside a transaction. */
  readonly #scratch = Buffer.allocUnsafeSlow(64 * 1024);
  /**
   * Whether each commit calls fsync. Without fsync, a commit of any size is faster on the main thread than on LMDB's
   * writer thread.
   */
  readonly #sync: boolean;
  /** Moving average of the disk time of a main-thread commit. */
  #syncMs = 0;
  /** Whether the last commit failed. */
  #failing = false;

  /**
   * Loads the lmdb package and opens the database. Rejects if the database is in use (StoreInUse), the directory is not
   * writable or the file is corrupt.
   */
  static async open(options: LmdbOptions): Promise<LmdbBackend> {
    checkDatabaseFile(join(options.path, 'data.mdb'));
    checkRoomToBegin(options.path);
    // The CommonJS build of lmdb loads in half the time of the ESM build.
    const { open }: typeof import('lmdb') = createRequire(import.meta.url)('lmdb');
    const root = open<Buffer, number>({
      path: options.path,
      encoding: 'binary',
      cache: false,
      // A commit must not return until its data is on disk. With `overlappingSync`, it would return as soon as the data
      // was visible to readers.
      overlappingSync: false,
      noSync: options.sync === false,
      // Turn off lmdb's batching, because MemoryStore already batches the writes of each event loop turn.
      eventTurnBatching: false,
      maxDbs: 4,
      maxReaders: 8,
      noSubdir: false,
      mapSize: ADDRESS_SPACE,
    });
    // The first read would block if a process in another container had the database open and had the same PID as ours.
    // So check for other processes before reading.
    if (isOpenElsewhere(root)) {
      await root.close();
      throw new StoreInUse(options.path);
    }
    const meta = root.openDB<number | string, string>('meta', { encoding: 'json', cache: false });
    const backend = new LmdbBackend(root, meta, options);
    // This read takes a reader slot, which is how other processes detect that the database is open.
    meta.get(WRITER);
    root.transactionSync(() => void meta.put(WRITER, backend.#writer));
    return backend;
  }

  private constructor(
    root: RootDatabase<Buffer, number>,
    meta: Database<number | string, string>,
    options: LmdbOptions,
  ) {
    this.#path = options.path;
    this.#sync = options.sync ?? true;
    this.#root = root;
    this.#meta = meta;
    this.#room = new Room(join(options.path, 'data.mdb'), () => {
      const { lastPageNumber, pageSize } = root.getStats() as { lastPageNumber: number; pageSize: number };
      return (lastPageNumber + 1) * pageSize;
    });
    this.#maxEvents = options.historyEvents ?? 10_000;
    this.#maxBytes = options.historyBytes ?? 16 * 1024 * 1024;
  }

  async load(): Promise<BackendState> {
    this.#oldest = this.#number(OLDEST);
    const { entries, events } = replay(this.#records(), this.#oldest);
    return {
      revision: this.#number(REVISION),
      entries,
      history: { oldest: this.#oldest, events },
    };
  }

  #number(name: string): number {
    return Number(this.#meta.get(name) ?? 0);
  }

  *#records(): Generator<LogRecord> {
    for (const { key, value } of this.#root.getRange({ start: 0, snapshot: true })) {
      if (typeof key !== 'number') continue;
      const record = decodeRecord(key, value);
      if (record.revision > this.#oldest) this.#keep(record, value.length);
      yield record;
    }
  }

  #keep(record: { revision: number; previous: number; removed: boolean }, size: number): void {
    this.#kept.push({ revision: record.revision, previous: record.previous, removed: record.removed, size });
    this.#keptBytes += size;
  }

  /**
   * Commits a batch on one of two threads:
   * - The main thread, if the disk is fast and the batch is small. This has the lowest latency.
   * - Otherwise LMDB's writer thread, which keeps the event loop free. Such a commit takes several event loop turns,
   *   because each of its steps waits for the main thread.
   */
  async commit(batch: readonly BackendWrite[], revision: number): Promise<void> {
    const before = { head: this.#head, length: this.#kept.length, bytes: this.#keptBytes, oldest: this.#oldest };
    try {
      this.#room.have(
        batch.reduce((sum, { bytes, last }) => sum + (bytes ?? last ?? '').length, 0),
        batch.length,
      );
      await this.#commit(batch, revision);
      this.#failing = false;
    } catch (error) {
      this.#head = before.head;
      this.#kept.length = before.length;
      this.#keptBytes = before.bytes;
      this.#oldest = before.oldest;
      this.#failing = true;
      throw await this.#classifyFailure(error as Error, revision);
    }
    if (this.#head > 4096) {
      this.#kept = this.#kept.slice(this.#head);
      this.#head = 0;
    }
  }

  async #commit(batch: readonly BackendWrite[], revision: number): Promise<void> {
    const write = (): void => {
      if (this.#meta.get(WRITER) !== this.#writer)
        throw new TakenOver(`another Perdure has taken over the database in ${this.#path}`);
      this.#write(batch, revision);
    };
    // After a failure, avoid the writer thread: lmdb prints each of that thread's failures to the terminal.
    if (this.#failing || !this.#sync) this.#root.transactionSync(write);
    else if (batch.length <= IN_PLACE_WRITES && this.#syncMs < IN_PLACE_MS) {
      let began = 0;
      this.#root.transactionSync(() => {
        write();
        began = performance.now();
      });
      // Cap this measurement before averaging, because a single slow fsync does not mean that the next will be slow.
      this.#syncMs += (Math.min(performance.now() - began, 2 * IN_PLACE_MS) - this.#syncMs) / 8;
    } else {
      // Commits on the writer thread are not timed, so the average would stay high after a period of slow disk I/O.
      // Lower it a little with each commit, so that the main thread is eventually tried again.
      this.#syncMs *= 0.99;
      await withWriter(() => this.#root.transaction(write));
    }
  }

  /**
   * Returns the error to throw for a failed commit. A failed transaction normally writes nothing, so the error becomes
   * NotStored, which lets the store accept further writes. The original error is kept if another process has taken over
   * the database, or if the batch was stored despite the error.
   */
  async #classifyFailure(error: Error & { commitError?: Promise<never> }, revision: number): Promise<Error> {
    const cause: Error = (await error.commitError?.catch((reason: Error) => reason)) ?? error;
    if (this.#meta.get(WRITER) !== this.#writer || this.#number(REVISION) >= revision) return cause;
    return cause instanceof NotStored ? cause : new NotStored(`${this.#path}: ${cause.message}`, { cause });
  }

  #write(batch: readonly BackendWrite[], revision: number): void {
    for (const write of batch) {
      const record = encodeRecord(write, this.#scratch);
      this.#root.put(write.revision, record);
      this.#keep({ revision: write.revision, previous: write.previous, removed: write.bytes === null }, record.length);
    }
    this.#trim();
    this.#meta.put(OLDEST, this.#oldest);
    this.#meta.put(REVISION, revision);
  }

  /** Drops the oldest events until the history is within its limits. */
  #trim(): void {
    while (this.#kept.length - this.#head > this.#maxEvents || this.#keptBytes > this.#maxBytes) {
      const gone = this.#kept[this.#head]!;
      this.#head++;
      this.#keptBytes -= gone.size;
      this.#oldest = gone.revision;
      if (gone.previous !== 0) this.#root.remove(gone.previous);
      if (gone.removed) this.#root.remove(gone.revision);
    }
  }

  async close(): Promise<void> {
    await this.#root.close();
  }
}
