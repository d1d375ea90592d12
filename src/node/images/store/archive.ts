import {
  closeSync,
  createReadStream,
  createWriteStream,
  existsSync,
  openSync,
  readSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { join, posix, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { TarReader } from '../tar/reader.ts';
import { compressionOf, decompress } from './decompress.ts';
import { placeOf } from './layer-records.ts';

/** Access to files by name, in a directory or an archive. */
export interface Files {
  /** Returns null if the file does not exist. */
  open(name: string): AsyncIterable<Buffer> | null;
}

const MOST_TEXT = 64 << 20;

export async function textOf(files: Files, name: string): Promise<Buffer | null> {
  const source = files.open(name);
  if (source === null) return null;
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of source) {
    length += part.length;
    if (length > MOST_TEXT) throw new Error(`${name} is larger than 64 MiB`);
    parts.push(part);
  }
  return Buffer.concat(parts);
}

/** Reads regular files from a directory. A name cannot escape the directory through `..` or a symbolic link. */
const inFolder = (folder: string): Files => ({
  open(name) {
    const path = join(folder, placeOf(name));
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return null;
    const real = realpathSync(path);
    if (!real.startsWith(join(realpathSync(folder), sep)))
      throw new Error(`${name} links to a file outside ${folder}. If you trust it, load a copy made with "cp -rL"`);
    return createReadStream(real);
  },
});

/** Indexes the files of a tar archive. Follows links, which older versions of `docker save` use for identical layers. */
export function inArchive(path: string): Files {
  const found = new Map<string, { readonly at: number; readonly size: number } | string>();
  let at = 0;
  const reader = new TarReader({
    entry({ name, type, size, target }) {
      const place = placeOf(name);
      if (type === 'file') found.set(place, { at, size });
      else if (type === 'hardlink') found.set(place, placeOf(target));
      else if (type === 'symlink') found.set(place, placeOf(posix.join('/', posix.dirname(place), target)));
    },
    data: () => undefined,
    end: () => undefined,
  });
  const file = openSync(path, 'r');
  try {
    const block = Buffer.alloc(512);
    while (readSync(file, block, 0, 512, at) === 512) {
      at += 512;
      reader.push(block);
      at += reader.skip();
    }
    if (!reader.complete) throw new Error(`${path} is truncated`);
  } finally {
    closeSync(file);
  }
  return {
    open(name) {
      let entry = found.get(placeOf(name));
      for (let links = 0; typeof entry === 'string' && links < 10; links++) entry = found.get(entry);
      if (entry === undefined || typeof entry === 'string') return null;
      if (entry.size === 0) return (async function* () {})();
      return createReadStream(path, { start: entry.at, end: entry.at + entry.size - 1 });
    },
  };
}

/**
 * Returns the path of an uncompressed, seekable form of the archive at `path`, or of standard input if `path` is null.
 * An uncompressed regular file is used in place. Anything else is first written, uncompressed, to the file `spool`.
 * Throws if the archive cannot be read.
 */
export async function plainArchive(path: string | null, spool: string): Promise<string> {
  if (path !== null && !existsSync(path)) throw new Error(`${path} does not exist`);
  if (path !== null && statSync(path).isFile() && isPlain(path)) return path;
  const source = path === null ? process.stdin : createReadStream(path);
  await pipeline(decompress(source as AsyncIterable<Buffer>), createWriteStream(spool, { mode: 0o600 }));
  return spool;
}

/**
 * Opens a directory or an archive. It can hold an OCI layout or the output of `docker save`. The arguments are the same
 * as for `plainArchive`.
 */
export async function openFiles(path: string | null, spool: string): Promise<Files> {
  if (path !== null && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return inFolder(path);
  return inArchive(await plainArchive(path, spool));
}

/** Whether an archive is uncompressed, and so allows random access. */
function isPlain(path: string): boolean {
  const file = openSync(path, 'r');
  try {
    const head = Buffer.alloc(16);
    readSync(file, head, 0, head.length, 0);
    return compressionOf(head) === null;
  } finally {
    closeSync(file);
  }
}
