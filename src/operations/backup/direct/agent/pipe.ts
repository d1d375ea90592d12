import { spawnSync } from 'node:child_process';
import { on } from 'node:events';
import { constants, type FileHandle, open } from 'node:fs/promises';
import { Worker } from 'node:worker_threads';
import { noteStreamed } from '../../../../base/streamed-bytes.ts';
import type { Measured } from '../../../workload/transfer/receipt.ts';
import { type Direction, PIPE_CLOSED } from '../protocol.ts';
import { BLOCK_BYTES, type PipeRequest } from './pipe-thread.ts';

const BLOCKS_AHEAD = 4;
const F_SETPIPE_SZ = 1031;

/** The command at the other end has stopped reading. */
export class PipeClosed extends Error {}

/** Copies chunks into memory that can be handed to a thread. A large one, such as a decoded frame, already has its own. */
function blockOf(chunks: readonly Buffer[], bytes: number): Buffer {
  if (chunks.length === 1 && bytes >= BLOCK_BYTES) return chunks[0]!;
  const block = Buffer.allocUnsafeSlow(bytes);
  chunks.reduce((offset, chunk) => offset + chunk.copy(block, offset), 0);
  return block;
}

async function* blocksOf(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of content) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes < BLOCK_BYTES) continue;
    yield blockOf(chunks.splice(0), bytes);
    bytes = 0;
  }
  yield blockOf(chunks, bytes);
}

/** The agent's end of a named pipe. */
export class Pipe {
  readonly #file: FileHandle;
  readonly #thread: Worker;
  readonly #responses: AsyncIterator<readonly unknown[]>;
  #written = 0;

  private constructor(file: FileHandle, program: string) {
    this.#file = file;
    this.#thread = new Worker(program, { eval: true, workerData: file.fd, execArgv: [] });
    this.#responses = on(this.#thread, 'message');
  }

  /** Sandboxed runtimes and some network file systems give each pod its own pipe. The token is then missing. */
  static async open(path: string, token: string, direction: Direction, program: string): Promise<Pipe> {
    const probe = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
    try {
      const found = await probe.read(Buffer.alloc(token.length), 0, token.length, null).catch(() => null);
      if (String(found?.buffer) !== token) throw new Error('the volume does not share named pipes between pods');
      // A larger pipe saves context switches. Node.js has no fcntl, and an image without Perl is only slower.
      spawnSync('perl', ['-e', `fcntl STDIN, ${F_SETPIPE_SZ}, ${BLOCK_BYTES}`], { stdio: [probe.fd] });
      const mode = direction === 'out' ? constants.O_RDONLY : constants.O_WRONLY;
      return new Pipe(await open(path, mode | constants.O_NOFOLLOW), program);
    } finally {
      await probe.close();
    }
  }

  #post(request: PipeRequest): void {
    this.#thread.postMessage(request, request.to === 'write' ? [request.block.buffer as ArrayBuffer] : []);
  }

  async #response<T>(): Promise<T> {
    const { value } = await this.#responses.next().catch(() => ({ value: undefined }));
    if (value === undefined) throw new PipeClosed(PIPE_CLOSED);
    return value[0];
  }

  async *read(hashes: boolean): AsyncGenerator<Buffer> {
    for (let count = 0; count < BLOCKS_AHEAD; count++) this.#post({ to: 'read', hashes });
    for (let pending = BLOCKS_AHEAD; pending > 0; ) {
      const { buffer, length } = await this.#response<Uint8Array>();
      if (length === BLOCK_BYTES) this.#post({ to: 'read', hashes });
      else pending--;
      noteStreamed(length);
      if (length > 0) yield Buffer.from(buffer, 0, length);
    }
  }

  async write(content: AsyncIterable<Buffer>, hashes: boolean): Promise<void> {
    let pending = 0;
    for await (const block of blocksOf(content)) {
      this.#written += block.length;
      noteStreamed(block.length);
      this.#post({ to: 'write', hashes, block });
      if (pending < BLOCKS_AHEAD) pending++;
      else await this.#response();
    }
    for (; pending > 0; pending--) await this.#response();
  }

  /** Measures what was read or written since the last call. */
  measure(): Promise<Measured> {
    this.#post({ to: 'measure' });
    return this.#response();
  }

  /** Returns how many bytes were written. */
  async end(): Promise<number> {
    await this.#file.close();
    return this.#written;
  }
}
