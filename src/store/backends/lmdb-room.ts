import {
  closeSync,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { NotStored } from '../store.ts';

const PAGE_BYTES = 4096;
/**
 * The number of pages to reserve per write. A write stores one record and may trim old records from the history. For
 * each of these records, LMDB copies the B-tree pages from the root down to the record.
 */
const PAGES_PER_WRITE = 8;
const PAGES_PER_COMMIT = 32;
const STEP_BYTES = 512 * 1024;
const ZEROS = Buffer.alloc(STEP_BYTES);
const FULL = ['ENOSPC', 'EDQUOT'];

/** The disk space that LMDB needs to create a database, before `Room` can preallocate any. */
const BEGINNING_BYTES = 256 * 1024;

/**
 * Throws ENOSPC if there is no disk space for a new database. LMDB memory-maps both its files, and the process would be
 * killed by a signal if no disk blocks backed them.
 */
export function checkRoomToBegin(directory: string): void {
  const isThere = (name: string): boolean =>
    (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0) > 0;
  if (isThere('data.mdb') && isThere('lock.mdb')) return;
  const created = mkdirSync(directory, { recursive: true });
  const probe = join(directory, `room.${process.pid}`);
  try {
    writeFileSync(probe, Buffer.alloc(BEGINNING_BYTES));
  } catch (error) {
    rmSync(probe, { force: true });
    // Remove the new directory again. A later start would not recognize a partly created database directory.
    if (created !== undefined) rmSync(created, { recursive: true });
    else if (readdirSync(directory).length === 0) rmdirSync(directory);
    throw error;
  }
  rmSync(probe, { force: true });
}

/**
 * Preallocates space in the database file ahead of writes. LMDB crashes with a double free if the disk fills up during
 * a write, so it must never see a full disk.
 */
export class Room {
  readonly #path: string;
  readonly #used: () => number;
  /** Preallocated bytes that are known to be unused. */
  #left = 0;

  /** `used` returns the number of bytes of the file that hold data. */
  constructor(path: string, used: () => number) {
    this.#path = path;
    this.#used = used;
  }

  /** Reserves space for `records` records that total `bytes` bytes. Throws NotStored if the disk is full. */
  have(bytes: number, records: number): void {
    const needed = bytes + (records * PAGES_PER_WRITE + PAGES_PER_COMMIT) * PAGE_BYTES;
    if (this.#left < needed) this.#left = this.#make(needed);
    this.#left -= needed;
  }

  #make(needed: number): number {
    const file = openSync(this.#path, 'r+');
    const { size } = fstatSync(file);
    const left = size - this.#used();
    try {
      if (left >= needed) return left;
      const missing = Math.max(STEP_BYTES, needed - left);
      // Write zeros rather than leave a hole, so that the blocks are allocated.
      for (let written = 0; written < missing; )
        written += writeSync(file, ZEROS, 0, Math.min(STEP_BYTES, missing - written), size + written);
      return left + missing;
    } catch (error) {
      if (!FULL.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
      ftruncateSync(file, size);
      throw new NotStored(`no space left on device for ${this.#path}`, { cause: error });
    } finally {
      closeSync(file);
    }
  }
}
