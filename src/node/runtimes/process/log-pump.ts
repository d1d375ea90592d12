import { execFile } from 'node:child_process';
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';

/** The kubelet's default log rotation: five files of 10 MiB. */
export const LOG_BYTES = 10 * 1024 * 1024;
export const LOG_FILES = 5;
const CHUNK_BYTES = 256 * 1024;
const MAX_LINE_BYTES = 16 * 1024;
const GIVE_BACK_BYTES = 8 << 20;
const FULL = ['ENOSPC', 'EDQUOT'];
const POSITION_BYTES = 64;
/** The retry delay after a failed log write. */
const AGAIN_MS = 1_000;
type Stream = 'stdout' | 'stderr';

type LogListener = (stream: Stream, bytes: Buffer) => void;

/**
 * Converts the raw output files of a container that Perdure 0.1.0 started into the CRI log format. Each line is stamped
 * with the time it was read. The read position is kept on disk, so no output is lost while Perdure is down.
 */
export class LogPump {
  readonly #directory: string;
  readonly #logPath: string;
  readonly #positionFile: string;
  readonly #clock: Clock;
  readonly #position: Record<Stream, number> = { stdout: 0, stderr: 0 };
  readonly #listened: Record<Stream, number> = { stdout: 0, stderr: 0 };
  readonly listeners = new Set<LogListener>();
  readonly #given: Record<Stream, number> = { stdout: 0, stderr: 0 };
  #scheduled = false;

  constructor(options: {
    readonly directory: string;
    readonly logPath: string;
    readonly positionFile: string;
    readonly clock: Clock;
  }) {
    this.#directory = options.directory;
    this.#logPath = options.logPath;
    this.#positionFile = options.positionFile;
    this.#clock = options.clock;
    mkdirSync(dirname(options.logPath), { recursive: true });
    try {
      Object.assign(this.#position, JSON.parse(readFileSync(options.positionFile, 'utf8')));
    } catch {
      // The container has not logged anything yet.
    }
    Object.assign(this.#listened, this.#position);
  }

  /** Schedules a read. Calls within one turn are coalesced. */
  wake(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.defer(() => {
      this.#scheduled = false;
      this.drain(false);
    });
  }

  /** Reads all available output. `final` includes an unterminated last line. If the disk is full, the read is retried later. */
  drain(final: boolean): void {
    try {
      const moved = [this.#read('stdout', final), this.#read('stderr', final)];
      if (!moved.includes(true)) return;
      this.#keepPosition();
    } catch (error) {
      if (!FULL.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
      if (!final) this.#clock.setTimer(AGAIN_MS, () => this.wake());
      return;
    }
    const { size = 0 } = statSync(this.#logPath, { throwIfNoEntry: false }) ?? {};
    if (size > LOG_BYTES) this.#rotate();
    this.#punchHole('stdout');
    this.#punchHole('stderr');
  }

  #rotate(): void {
    for (let i = LOG_FILES - 1; i >= 1; i--) {
      const from = i === 1 ? this.#logPath : `${this.#logPath}.${i - 1}`;
      if (existsSync(from)) renameSync(from, `${this.#logPath}.${i}`);
    }
  }

  /**
   * Saves the read position by overwriting the file in place, always with the same length. On a full disk, recreating
   * the file would leave it empty.
   */
  #keepPosition(): void {
    const file = openSync(this.#positionFile, constants.O_RDWR | constants.O_CREAT, 0o600);
    try {
      writeSync(file, JSON.stringify(this.#position).padEnd(POSITION_BYTES), 0);
    } finally {
      closeSync(file);
    }
  }

  /**
   * Frees the disk space of output that has already been read, by punching a hole in the raw output file. File offsets
   * do not change, so the container can keep writing.
   */
  #punchHole(stream: Stream): void {
    const end = this.#position[stream] - (this.#position[stream] % 4096);
    if (end - this.#given[stream] < GIVE_BACK_BYTES) return;
    this.#given[stream] = end;
    const args = ['--punch-hole', '--offset', '0', '--length', String(end), join(this.#directory, stream)];
    // Best effort: a file system without holes keeps the blocks until the container is removed.
    execFile('fallocate', args, () => undefined);
  }

  #read(stream: Stream, final: boolean): boolean {
    let file: number;
    try {
      file = openSync(join(this.#directory, stream), 'r');
    } catch {
      return false;
    }
    const before = this.#position[stream];
    try {
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      for (;;) {
        const count = readSync(file, chunk, 0, CHUNK_BYTES, this.#position[stream]);
        if (count === 0) break;
        const bytes = chunk.subarray(0, count);
        this.#emit(stream, bytes);
        const used = this.#append(stream, bytes, final && count < CHUNK_BYTES);
        this.#position[stream] += used;
        if (used < count && count < CHUNK_BYTES) break;
      }
    } finally {
      closeSync(file);
    }
    return this.#position[stream] !== before;
  }

  #emit(stream: Stream, bytes: Buffer): void {
    const start = this.#position[stream];
    const fresh = bytes.subarray(Math.max(0, this.#listened[stream] - start));
    this.#listened[stream] = Math.max(this.#listened[stream], start + bytes.length);
    if (fresh.length > 0) for (const listener of this.listeners) listener(stream, Buffer.from(fresh));
  }

  /** Appends complete lines to the log. Returns the number of bytes consumed. */
  #append(stream: Stream, bytes: Buffer, final: boolean): number {
    const stamp = `${new Date(this.#clock.now()).toISOString().slice(0, -1)}000000Z ${stream} `;
    const parts: (Buffer | string)[] = [];
    let at = 0;
    while (at < bytes.length) {
      const newline = bytes.indexOf(10, at);
      const end = newline < 0 ? bytes.length : newline;
      if (end - at > MAX_LINE_BYTES) {
        parts.push(`${stamp}P `, bytes.subarray(at, at + MAX_LINE_BYTES), '\n');
        at += MAX_LINE_BYTES;
      } else if (newline >= 0) {
        parts.push(`${stamp}F `, bytes.subarray(at, end), '\n');
        at = end + 1;
      } else if (final) {
        parts.push(`${stamp}P `, bytes.subarray(at, end), '\n');
        at = end;
      } else break;
    }
    if (parts.length > 0)
      appendWhole(
        this.#logPath,
        Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part))),
      );
    return at;
  }
}

/** Appends all the bytes or none. A failed write is retried in full, so a partial one would duplicate output. */
function appendWhole(path: string, bytes: Buffer): void {
  const file = openSync(path, 'a');
  const { size } = fstatSync(file);
  try {
    writeFileSync(file, bytes);
  } catch (error) {
    ftruncateSync(file, size);
    throw error;
  } finally {
    closeSync(file);
  }
}
