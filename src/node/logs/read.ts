import { Readable } from 'node:stream';
import type { LogOptions } from '../../apiserver/streaming/node-endpoint.ts';
import { parseTime } from '../../base/time.ts';
import type { FileInfo, FileSystem } from '../files.ts';
import { parseLine, renderLine } from './lines.ts';

const CHUNK = 64 * 1024;
/** An upper bound on the number of rotated log files. */
const MOST_FILES = 9;

interface LogSource {
  readonly files: FileSystem;
  readonly path: string;
  readonly now: number;
  /**
   * Registers a callback for the container's exit, and returns an unsubscribe function. This field is null if the
   * container was not running when the log was requested. If the container has exited since, the callback runs at once.
   */
  readonly onEnd: ((ended: () => void) => () => void) | null;
}

/** Offset from which the last `count` lines of a file begin. */
async function tailOffset(files: FileSystem, path: string, size: number, count: number): Promise<number> {
  if (count === 0) return size;
  let left = count;
  let end = size;
  let first = true;
  while (end > 0) {
    const from = Math.max(0, end - CHUNK);
    const chunk = await files.readRange(path, from, end - from);
    for (let i = chunk.length - 1; i >= 0; i--) {
      // A trailing newline ends the last line rather than starting a new one.
      if (chunk[i] === 10 && !(first && i === chunk.length - 1) && --left === 0) return from + i + 1;
    }
    first = false;
    end = from;
  }
  return 0;
}

class LogStream extends Readable {
  readonly #source: LogSource;
  readonly #options: LogOptions;
  readonly #since: number | null;
  #offset = 0;
  #fileId = '';
  #rest = '';
  #left: number;
  /**
   * The number of lines still to return, for a request with `tailLines` but without `follow`. The container may write
   * more lines during the read, and without this limit the client would get more than it asked for.
   */
  #linesLeft: number;
  #started = false;
  #reading = false;
  #wanted = false;
  #changed = false;
  #over: boolean;
  #cleanup: (() => void)[] = [];

  constructor(source: LogSource, options: LogOptions) {
    super();
    this.#source = source;
    this.#options = options;
    this.#left = options.limitBytes ?? Number.POSITIVE_INFINITY;
    this.#linesLeft = (options.follow ? undefined : options.tailLines) ?? Number.POSITIVE_INFINITY;
    this.#over = source.onEnd === null || !options.follow;
    this.#since =
      options.sinceTime !== undefined
        ? parseTime(options.sinceTime)
        : options.sinceSeconds !== undefined
          ? source.now - options.sinceSeconds * 1000
          : null;
  }

  override _read(): void {
    this.#wanted = true;
    void this.#pump();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    for (const stop of this.#cleanup) stop();
    done(error);
  }

  async #pump(): Promise<void> {
    this.#changed = true;
    if (this.#reading || this.destroyed) return;
    this.#reading = true;
    try {
      if (!this.#started) await this.#begin();
      while (this.#wanted && this.#changed && !this.destroyed) {
        // Clear the flag before reading. If the log changes during the read, the flag is set again and the loop
        // repeats.
        this.#changed = false;
        const { more, ended } = await this.#step();
        if (ended) {
          this.push(null);
          return;
        }
        this.#changed ||= more;
      }
    } catch (error) {
      this.destroy(error as Error);
    } finally {
      this.#reading = false;
    }
  }

  async #begin(): Promise<void> {
    this.#started = true;
    const { files, path, onEnd } = this.#source;
    const info = await files.info(path);
    this.#fileId = info?.id ?? '';
    if (info !== null && this.#options.tailLines !== undefined) {
      this.#offset = await tailOffset(files, path, info.size, this.#options.tailLines);
    }
    if (this.#over || onEnd === null) return;
    // Watch the directory, because rotation replaces the file.
    const directory = path.slice(0, path.lastIndexOf('/'));
    if (info !== null) this.#cleanup.push(files.watch(directory, () => void this.#pump()));
    this.#cleanup.push(
      onEnd(() => {
        this.#over = true;
        void this.#pump();
      }),
    );
  }

  async #step(): Promise<{ more: boolean; ended: boolean }> {
    const { files } = this.#source;
    const last = this.#over;
    const place = await this.#place();
    if (place === null) return { more: false, ended: last };
    const { path, info, next } = place;
    if (info.size < this.#offset) this.#offset = 0;
    const length = Math.min(CHUNK, info.size - this.#offset);
    if (length <= 0) {
      if (next === null) return { more: false, ended: last };
      this.#fileId = next;
      this.#offset = 0;
      return { more: true, ended: false };
    }
    const chunk = await files.readRange(path, this.#offset, length).catch(() => null);
    // The log was rotated during the read, so the data may be from another file. Retry.
    if (chunk === null || (await files.info(path))?.id !== info.id) return { more: true, ended: false };
    this.#offset += chunk.length;
    return this.#emit(chunk);
  }

  /**
   * Finds the current path of the log file that is being read, and the ID of the next newer file. The path changes when
   * rotation renames the file to `.1`, then `.2` and so on. If the file has been deleted, the oldest remaining file is
   * returned instead.
   */
  async #place(): Promise<{ path: string; info: FileInfo; next: string | null } | null> {
    const { files, path } = this.#source;
    const newest = await files.info(path);
    if (newest !== null && (this.#fileId === '' || newest.id === this.#fileId)) {
      this.#fileId = newest.id;
      return { path, info: newest, next: null };
    }
    if (this.#fileId === '') return null;
    let next = newest?.id ?? null;
    let oldest: { path: string; info: FileInfo; next: string | null } | null = null;
    // Rotation only moves files to higher numbers, so an ascending scan cannot miss a file. A number may be briefly
    // unused during rotation.
    for (let i = 1; i <= MOST_FILES; i++) {
      const info = await files.info(`${path}.${i}`);
      if (info === null) continue;
      oldest = { path: `${path}.${i}`, info, next };
      if (info.id === this.#fileId) return oldest;
      next = info.id;
    }
    this.#offset = 0;
    this.#fileId = oldest?.info.id ?? newest?.id ?? this.#fileId;
    return oldest ?? (newest === null ? null : { path, info: newest, next: null });
  }

  #emit(chunk: Uint8Array): { more: boolean; ended: boolean } {
    const lines = (this.#rest + Buffer.from(chunk).toString('latin1')).split('\n');
    this.#rest = lines.pop() ?? '';
    let out = '';
    const wanted = lines.slice(0, this.#linesLeft);
    this.#linesLeft -= wanted.length;
    for (const raw of wanted) {
      const line = parseLine(raw);
      if (line !== null) out += renderLine(line, this.#options.timestamps, this.#since);
    }
    if (out === '') return { more: true, ended: this.#linesLeft === 0 };
    let bytes = Buffer.from(out, 'latin1');
    if (bytes.length > this.#left) bytes = bytes.subarray(0, this.#left);
    this.#left -= bytes.length;
    this.#wanted = this.push(bytes);
    return { more: true, ended: this.#left <= 0 || this.#linesLeft === 0 };
  }
}

/** Streams the log of one container instance (pkg/kubelet/kuberuntime/logs). Files rotated before the call are not read. */
export function readLog(source: LogSource, options: LogOptions): Readable {
  return new LogStream(source, options);
}
