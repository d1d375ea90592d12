import { numberIn, textIn } from './numbers.ts';
import { noPax, type Pax, readPax } from './pax.ts';
import { mapBefore, mapIn, type Part, partsOf } from './sparse.ts';

type TarType = 'file' | 'hardlink' | 'symlink' | 'directory' | 'fifo' | 'other';

/** One entry of a tar archive. Its file names are Latin-1 strings, with one character per byte. */
export interface TarEntry {
  readonly name: string;
  readonly type: TarType;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** The modification time, in seconds since the epoch. */
  readonly time: number;
  readonly nanoseconds: number;
  /** The size of the file, including holes. */
  readonly size: number;
  readonly target: string;
  readonly attributes: readonly (readonly [name: string, value: Buffer])[];
}

/** Receives the contents of an archive: for each entry its header, its data in order, and its end. */
export interface TarSink {
  entry(entry: TarEntry): void;
  data(offset: number, bytes: Buffer): void;
  end(size: number): void;
}

const BLOCK = 512;
/** The size limit for long names, extended headers and sparse maps, which are held in memory. */
const MOST_META = 16 << 20;
const TYPES: Readonly<Record<string, TarType>> = {
  '\0': 'file',
  '0': 'file',
  '7': 'file',
  S: 'file',
  '1': 'hardlink',
  '2': 'symlink',
  '5': 'directory',
  '6': 'fifo',
};

/** Entry types that have no data, whatever their size field says. */
const WITHOUT_DATA = '123456';

type State = 'header' | 'meta' | 'more-map' | 'map' | 'data' | 'padding' | 'over';

/**
 * A streaming tar reader for the ustar, pax and GNU formats. No tar library is used, because the existing ones misread
 * GNU sparse files and await a promise for every small file. Throws on invalid input.
 */
export class TarReader {
  readonly #sink: TarSink;
  #state: State = 'header';
  /** Buffered input: an incomplete block or, in the `meta` state, an incomplete metadata entry. */
  #held: Buffer[] = [];
  #heldLength = 0;
  /** The number of unread bytes in the current entry's data or, in the `padding` state, in its padding. */
  #left = 0;
  /** The number of padding bytes after the current entry's data. */
  #padding = 0;
  #metaType = '';
  #pax: Pax = noPax();
  #longName: string | null = null;
  #longTarget: string | null = null;
  #header: Buffer = Buffer.alloc(0);
  /** Whether the current data belongs to an entry that was passed to the sink. */
  #inEntry = false;
  #map: number[] = [];
  #mapText: Buffer = Buffer.alloc(0);
  #parts: Part[] | null = null;
  #part = 0;
  #at = 0;
  #size = 0;

  constructor(sink: TarSink) {
    this.#sink = sink;
  }

  /** Whether the archive may end here. Some archives have no end marker and simply stop after an entry. */
  get complete(): boolean {
    return this.#state === 'over' || (this.#state === 'header' && this.#heldLength === 0);
  }

  push(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length && this.#state !== 'over') {
      if (this.#state === 'data' || this.#state === 'padding') {
        const length = Math.min(this.#left, chunk.length - at);
        if (this.#state === 'data') this.#deliver(chunk.subarray(at, at + length));
        at += length;
        this.#left -= length;
        if (this.#left === 0) this.#afterData();
        continue;
      }
      const wanted = (this.#state === 'meta' ? this.#left : BLOCK) - this.#heldLength;
      const piece = chunk.subarray(at, at + wanted);
      at += piece.length;
      if (piece.length < wanted) {
        this.#held.push(Buffer.from(piece));
        this.#heldLength += piece.length;
        return;
      }
      const whole = this.#held.length === 0 ? piece : Buffer.concat([...this.#held, piece]);
      this.#held = [];
      this.#heldLength = 0;
      this.#gathered(whole);
    }
  }

  /** Skips the data of the current entry. Returns the number of bytes that the caller must seek past. */
  skip(): number {
    if (this.#state !== 'data' && this.#state !== 'padding') return 0;
    const length = this.#state === 'data' ? this.#left + this.#padding : this.#left;
    this.#state = 'header';
    this.#inEntry = false;
    return length;
  }

  #gathered(bytes: Buffer): void {
    if (this.#state === 'header') this.#readHeader(bytes);
    else if (this.#state === 'meta') this.#readMeta(bytes);
    else if (this.#state === 'more-map') {
      this.#map.push(...mapIn(bytes, 0, 21));
      if (bytes[504] !== 0 && this.#map.length < MOST_META) return;
      this.#begin(numberIn(this.#header, 483, 12));
    } else {
      // A pax sparse map is at the start of the data, padded to a whole block.
      this.#map = [];
      this.#left -= BLOCK;
      this.#mapText = Buffer.concat([this.#mapText, bytes]);
      const map = mapBefore(this.#mapText);
      if (map === null && this.#left >= BLOCK && this.#mapText.length < MOST_META) return;
      if (map === null) throw new Error('the archive is damaged: a sparse file has no map');
      this.#mapText = Buffer.alloc(0);
      this.#map = map;
      this.#begin(Number(this.#pax.fields.get('GNU.sparse.realsize')));
    }
  }

  #readHeader(block: Buffer): void {
    if (block.every((byte) => byte === 0)) {
      this.#state = 'over';
      return;
    }
    let sum = 0;
    for (let i = 0; i < BLOCK; i++) sum += i >= 148 && i < 156 ? 32 : block[i]!;
    if (numberIn(block, 148, 8) !== sum) throw new Error('this is not a tar archive, or it is damaged');
    const type = String.fromCharCode(block[156]!);
    const stated = this.#pax.fields.get('size');
    this.#left = 'LKxg'.includes(type) || stated === undefined ? numberIn(block, 124, 12) : Number(stated);
    if (!(Number.isSafeInteger(this.#left) && this.#left >= 0)) throw new Error('the archive is damaged: invalid size');
    if (WITHOUT_DATA.includes(type)) this.#left = 0;
    this.#padding = (BLOCK - (this.#left % BLOCK)) % BLOCK;
    if ('LKxg'.includes(type)) {
      if (this.#left > MOST_META) throw new Error('a header of the archive is larger than 16 MiB');
      this.#metaType = type;
      this.#state = 'meta';
      if (this.#left === 0) this.#readMeta(Buffer.alloc(0));
      return;
    }
    this.#header = Buffer.from(block);
    this.#map = [];
    const { fields, map } = this.#pax;
    if (type === 'S') {
      this.#map = mapIn(block, 386, 4);
      if (block[482] !== 0) this.#state = 'more-map';
      else this.#begin(numberIn(block, 483, 12));
    } else if (fields.get('GNU.sparse.major') === '1') this.#state = 'map';
    else if (fields.has('GNU.sparse.map') || map.length > 0) {
      this.#map = fields.get('GNU.sparse.map')?.split(',').map(Number) ?? map;
      this.#begin(Number(fields.get('GNU.sparse.size')));
    } else this.#begin(null);
  }

  #readMeta(data: Buffer): void {
    const text = (): string => textIn(data, 0, data.length);
    if (this.#metaType === 'L') this.#longName = text();
    else if (this.#metaType === 'K') this.#longTarget = text();
    else if (this.#metaType === 'x') readPax(data, this.#pax);
    // Global headers (`g`) are ignored, as container engines do.
    this.#left = this.#padding;
    this.#state = this.#left > 0 ? 'padding' : 'header';
    this.#inEntry = false;
  }

  /** Starts an entry once its header is complete. `size` is the real size of a sparse file, or null. */
  #begin(size: number | null): void {
    const block = this.#header;
    const { fields, attributes } = this.#pax;
    const type = TYPES[String.fromCharCode(block[156]!)] ?? 'other';
    const prefix = block.toString('latin1', 257, 263) === 'ustar\0' ? textIn(block, 345, 155) : '';
    const short = textIn(block, 0, 100);
    const name =
      fields.get('GNU.sparse.name') ??
      fields.get('path') ??
      this.#longName ??
      (prefix === '' ? short : `${prefix}/${short}`);
    const [, seconds = '', fraction = ''] = /^(-?\d+)(?:\.(\d+))?$/.exec(fields.get('mtime') ?? '') ?? [];
    const id = (key: string, at: number): number => Number(fields.get(key) ?? numberIn(block, at, 8));
    const isFile = type === 'file' && !name.endsWith('/');
    if (size !== null && !(Number.isSafeInteger(size) && size >= 0))
      throw new Error('the archive is damaged: a sparse file has no size');
    this.#parts = size === null ? null : partsOf(this.#map, size, this.#left);
    this.#part = 0;
    this.#at = 0;
    this.#size = isFile ? (size ?? this.#left) : 0;
    this.#sink.entry({
      name,
      // Old tar formats mark a directory only by a trailing slash.
      type: type === 'file' && !isFile ? 'directory' : type,
      mode: numberIn(block, 100, 8),
      uid: id('uid', 108),
      gid: id('gid', 116),
      time: seconds === '' ? numberIn(block, 136, 12) : Number(seconds),
      nanoseconds: Number(fraction.slice(0, 9).padEnd(9, '0')),
      size: this.#size,
      target: fields.get('linkpath') ?? this.#longTarget ?? textIn(block, 157, 100),
      attributes,
    });
    this.#pax = noPax();
    this.#longName = null;
    this.#longTarget = null;
    this.#inEntry = true;
    this.#state = 'data';
    if (this.#left === 0) this.#afterData();
  }

  #deliver(bytes: Buffer): void {
    if (this.#parts === null) {
      this.#sink.data(this.#at, bytes);
      this.#at += bytes.length;
      return;
    }
    for (let done = 0; done < bytes.length; ) {
      const { offset, length } = this.#parts[this.#part]!;
      const piece = bytes.subarray(done, done + length - this.#at);
      this.#sink.data(offset + this.#at, piece);
      done += piece.length;
      this.#at += piece.length;
      if (this.#at < length) continue;
      this.#part++;
      this.#at = 0;
    }
  }

  #afterData(): void {
    if (this.#state === 'data' && this.#inEntry) {
      this.#inEntry = false;
      this.#sink.end(this.#size);
      this.#left = this.#padding;
      this.#state = 'padding';
      if (this.#left > 0) return;
    }
    this.#state = 'header';
  }
}
