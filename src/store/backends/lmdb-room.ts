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
/** Pages on the way to a record, in each of the trees, and of what leaves the history for it. */
const PAGES_PER_WRITE = 8;
const PAGES_PER_COMMIT = 32;
const STEP_BYTES = 512 * 1024;
const ZEROS = Buffer.alloc(STEP_BYTES);
const FULL = ['ENOSPC', 'EDQUOT'];

/** What the library writes before `Room` can see to it. */
const BEGINNING_BYTES = 256 * 1024;

/**
 * Throws ENOSPC when a database that is not there yet finds no room. The library maps both its files into memory: without blocks
 * behind them the process ends by a signal.
 */
export function checkRoomToBegin(directory: string): void {
  const isThere = (name: string): boolean =>
    (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0) > 0;
  if (isThere('data.mdb') && isThere('lock.mdb')) return;
  const made = mkdirSync(directory, { recursive: true });
  const probe = join(directory, `room.${process.pid}`);
  try {
    writeFileSync(probe, Buffer.alloc(BEGINNING_BYTES));
  } catch (error) {
    rmSync(probe, { force: true });
    // As it was: a directory with the beginning of a database is nobody's.
    if (made !== undefined) rmSync(made, { recursive: true });
    else if (readdirSync(directory).length === 0) rmdirSync(directory);
    throw error;
  }
  rmSync(probe, { force: true });
}

/**
 * Keeps room in the file of a database ahead of what is written to it. The library does not survive a disk that gets
 * full while it writes (it frees memory twice), so it must never meet one.
 */
export class Room {
  readonly #path: string;
  readonly #used: () => number;
  /** Bytes that can still be written without asking. */
  #left = 0;

  /** `used` tells how many bytes of the file have something in them. */
  constructor(path: string, used: () => number) {
    this.#path = path;
    this.#used = used;
  }

  /** Sees to it that so many bytes in so many records find room. Throws NotStored when the disk has none. */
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
      // Zeros, not a hole: they have to take up blocks.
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
