import type { TarEntry, TarSink } from '../tar/reader.ts';
import { type Owners, ROOT } from './owners.ts';

/** The limits for one layer. An image that exceeds them is rejected. */
export interface LayerLimits {
  readonly files: number;
  readonly bytes: number;
}
export const LAYER_LIMITS: LayerLimits = { files: 3_000_000, bytes: 200 * 2 ** 30 };

const HEAD = 40;
const ARENA = 1 << 18;
const LONGEST = 4095;
const WHITEOUT = '.wh.';

/** Normalizes an archive path to stay inside the layer: `/` is the layer's root, and `..` cannot go above it. */
export function placeOf(name: string): string {
  const parts: string[] = [];
  for (const part of name.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return parts.join('/');
}

/**
 * Whether an image may set this extended attribute. Attributes that control overlayfs are not allowed, and neither are
 * security labels from another host.
 */
const mayHave = (name: string): boolean =>
  name === 'security.capability' || (name.startsWith('user.') && !name.startsWith('user.overlay.'));

interface Stamp {
  readonly mode?: number;
  readonly uid?: number;
  readonly gid?: number;
  readonly time?: number;
  readonly nanoseconds?: number;
}
const NOTHING: Stamp = {};

/**
 * Converts the tar entries of a layer into records. Each record is an instruction for the native helper that writes the
 * files (`native/unpack.c`).
 */
export class LayerRecords implements TarSink {
  readonly #limits: LayerLimits;
  readonly #folders = new Map<string, TarEntry>();
  /**
   * The parent directories of all entries so far. The archive does not necessarily have an entry for each of these
   * directories.
   */
  readonly #parents = new Set<string>(['.']);
  #full: Buffer[] = [];
  #arena = Buffer.allocUnsafe(ARENA);
  #used = 0;
  #path = '';
  #open: TarEntry | null = null;
  files = 0;
  bytes = 0;
  readonly #owners = new Map<string, readonly [number, number]>();

  constructor(limits: LayerLimits = LAYER_LIMITS) {
    this.#limits = limits;
  }

  /** Returns the records produced since the last call. */
  take(): Buffer[] {
    const out = this.#full;
    if (this.#used > 0) {
      out.push(this.#arena.subarray(0, this.#used));
      this.#arena = this.#arena.subarray(this.#used);
      this.#used = 0;
      if (this.#arena.length < HEAD + 2 * LONGEST) this.#arena = Buffer.allocUnsafe(ARENA);
    }
    this.#full = [];
    return out;
  }

  entry(entry: TarEntry): void {
    this.#open = null;
    if (++this.files > this.#limits.files) throw new Error(`a layer has more than ${this.#limits.files} files`);
    const path = placeOf(entry.name);
    const slash = path.lastIndexOf('/');
    const name = path.slice(slash + 1);
    for (let end = slash; end > 0; end = path.lastIndexOf('/', end - 1)) {
      const parent = path.slice(0, end);
      if (this.#parents.has(parent)) break;
      this.#parents.add(parent);
    }
    if (name.startsWith(WHITEOUT)) {
      this.#whiteout(path.slice(0, Math.max(slash, 0)), name);
      return;
    }
    if (entry.type === 'directory') {
      this.#record('d', path === '' ? '.' : path, entry);
      this.#folders.set(path === '' ? '.' : path, entry);
    } else if (path === '') return;
    else if (entry.type === 'symlink') this.#record('l', path, entry, entry.target);
    else if (entry.type === 'hardlink') this.#record('h', path, entry, placeOf(entry.target));
    else if (entry.type === 'fifo') this.#record('p', path, entry);
    else if (entry.type === 'file') {
      this.#record('f', path, entry);
      this.#open = entry;
    }
    this.#note(path, entry);
    // Device nodes are skipped: a container gets its own /dev and cannot open other devices.
    this.#path = path;
    if (entry.type === 'directory') this.#attributes(entry);
  }

  data(offset: number, bytes: Buffer): void {
    if (this.#open === null) return;
    this.bytes += bytes.length;
    if (this.bytes > this.#limits.bytes) throw new Error(`a layer has more than ${this.#limits.bytes} bytes`);
    for (let at = 0; at < bytes.length; at += ARENA / 2) {
      const piece = bytes.subarray(at, at + ARENA / 2);
      this.#record('w', '', NOTHING, piece, offset + at);
    }
  }

  end(size: number): void {
    if (this.#open === null) return;
    this.#record('c', '', NOTHING, '', size);
    this.#attributes(this.#open);
    this.#open = null;
  }

  /** Ends the layer. Directory times are set last, because creating files changes them. */
  finish(): void {
    for (const [path, entry] of this.#folders) this.#record('t', path, entry);
    this.#record('e', '', NOTHING);
  }

  /** The directories without an entry in this layer. They keep the metadata of the lower layers. */
  get implied(): string[] {
    return [...this.#parents].filter((path) => !this.#folders.has(path));
  }

  /** Handles an entry that deletes files of lower layers (OCI image-spec, "Whiteouts"). */
  #whiteout(folder: string, name: string): void {
    const hidden = name.slice(WHITEOUT.length);
    if (hidden === `${WHITEOUT}.opq`) this.#record('o', folder, NOTHING);
    else if (!hidden.startsWith(WHITEOUT) && !['', '.', '..'].includes(hidden))
      this.#record('r', folder === '' ? hidden : `${folder}/${hidden}`, NOTHING);
  }

  get owners(): Owners {
    return this.#owners;
  }

  #note(path: string, { type, uid, gid, target }: TarEntry): void {
    const owner = type === 'hardlink' ? (this.#owners.get(placeOf(target)) ?? ROOT) : ([uid, gid] as const);
    if (path !== '' && (owner[0] !== 0 || owner[1] !== 0)) this.#owners.set(path, owner);
    else this.#owners.delete(path);
  }

  #attributes(entry: TarEntry): void {
    for (const [name, value] of entry.attributes)
      if (mayHave(name) && this.#path !== '')
        this.#record('x', this.#path, NOTHING, Buffer.concat([Buffer.from(`${name}\0`, 'latin1'), value]));
  }

  #record(kind: string, path: string, stamp: Stamp, value: string | Buffer = '', number = stamp.time ?? 0): void {
    if (path.length > LONGEST || (typeof value === 'string' && value.length > LONGEST))
      throw new Error(`a layer has a file with a name of more than ${LONGEST} characters`);
    const length = HEAD + path.length + value.length;
    if (length > this.#arena.length - this.#used) {
      if (this.#used > 0) this.#full.push(this.#arena.subarray(0, this.#used));
      this.#arena = Buffer.allocUnsafe(Math.max(ARENA, length));
      this.#used = 0;
    }
    const at = this.#used;
    const arena = this.#arena;
    arena.writeUInt32LE(kind.charCodeAt(0), at);
    arena.writeUInt32LE((stamp.mode ?? 0) & 0o7777, at + 4);
    arena.writeUInt32LE((stamp.uid ?? 0) >>> 0, at + 8);
    arena.writeUInt32LE((stamp.gid ?? 0) >>> 0, at + 12);
    arena.writeUInt32LE(stamp.nanoseconds ?? 0, at + 16);
    arena.writeUInt32LE(path.length, at + 20);
    arena.writeUInt32LE(value.length, at + 24);
    arena.writeUInt32LE(0, at + 28);
    arena.writeBigInt64LE(BigInt(number), at + 32);
    arena.write(path, at + HEAD, 'latin1');
    if (typeof value === 'string') arena.write(value, at + HEAD + path.length, 'latin1');
    else value.copy(arena, at + HEAD + path.length);
    this.#used = at + length;
  }
}
