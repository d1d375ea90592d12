import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

/** The magic number and field offsets of the two meta pages at the start of a database (`MDB_meta` in lmdb's mdb.c). */
const MAGIC = 0xbeefc0de;
const AT = { magic: 24, pageSize: 48, lastPage: 144, transaction: 152 } as const;
const META_BYTES = 160;
const LARGEST_PAGE = 65_536;

interface Meta {
  readonly pageSize: number;
  readonly lastPage: number;
  readonly transaction: number;
}

function metaAt(file: number, offset: number): Meta | null {
  const page = Buffer.alloc(META_BYTES);
  if (readSync(file, page, 0, META_BYTES, offset) < META_BYTES || page.readUInt32LE(AT.magic) !== MAGIC) return null;
  return {
    pageSize: page.readUInt32LE(AT.pageSize),
    lastPage: Number(page.readBigUInt64LE(AT.lastPage)),
    transaction: Number(page.readBigUInt64LE(AT.transaction)),
  };
}

/**
 * Throws if the file is not an LMDB database or is truncated. A missing or empty file passes, as a new database.
 *
 * LMDB reads through a memory map, so a damaged file would kill the process with a signal instead of causing an
 * exception. Call this function before LMDB opens the file.
 */
export function checkDatabaseFile(path: string): void {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw error;
  }
  try {
    const { size } = fstatSync(file);
    if (size === 0) return;
    const first = metaAt(file, 0);
    const second = first === null || first.pageSize > LARGEST_PAGE ? null : metaAt(file, first.pageSize);
    const newest = second !== null && second.transaction > first!.transaction ? second : first;
    if (newest !== null && size >= (newest.lastPage + 1) * newest.pageSize) return;
  } finally {
    closeSync(file);
  }
  throw new Error(
    `${path} is corrupt or truncated. It holds all objects of the cluster: restore it from a backup, or start over with "perdure reset".`,
  );
}
