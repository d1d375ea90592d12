import { PassThrough, Readable, Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { nameSuffix } from '../../../base/random.ts';
import type { ExecRequest } from '../../../client/exec.ts';
import type { Context } from '../../base/context.ts';
import { assign, assignAll, compact } from '../../databases/shell/script.ts';
import bootstrap from './bootstrap.sh?raw' with { type: 'text' };
import { Digest } from './digest.ts';
import measure from './measure.sh?raw' with { type: 'text' };
import { encodeWords, isComplete, type Measured, mismatch, type Receipt, withLine } from './receipt.ts';

/**
 * The input and output of a command. If neither `input` nor `output` is given, the command's output is measured in the
 * container and then discarded.
 */
export interface Streams {
  readonly input?: AsyncIterable<Buffer> | undefined;
  /** Receives the command's output. The transfer does not end this stream. */
  readonly output?: Writable | undefined;
  /**
   * A command in the container that compresses the output, or decompresses the input. To decompress, also set `source`
   * to the length and checksum of the uncompressed data.
   */
  readonly filter?: string | undefined;
  /** The length and checksum that the command's input must have. */
  readonly source?: Measured | undefined;
  /** Saves the time of a checksum, for output that is discarded. The result's `sha256` is then empty. */
  readonly onlySize?: boolean | undefined;
  /** Called with the last part of the command's stderr if the command succeeds. */
  readonly onMessages?: ((text: string) => void) | undefined;
}

/** The length and checksum of the uncompressed data that the command printed or received. */
export interface Transferred extends Measured {
  readonly lines: number;
  /** The length and checksum of the output after the filter has compressed it. */
  readonly wire?: Measured;
}

/** The command ran, and exited with a status other than 0. The message is the end of its stderr. */
export class CommandFailed extends Error {}

const STDERR_TAIL = 2000;
/**
 * The size of the output buffer. It holds several messages of the exec connection, so that the connection is not paused
 * after every message.
 */
const BUFFER_BYTES = 1024 * 1024;
/** How long to wait for the remaining output after the command has exited. */
const TAIL_MS = 120_000;

/** Splits stderr into the report of measure.sh and the command's own messages. */
class Stderr extends Writable {
  receipt: Receipt = {};
  text = '';
  #line = '';
  readonly #decoder = new StringDecoder();
  readonly #tag: string;
  readonly #onReceipt: () => void;

  constructor(tag: string, onReceipt: () => void) {
    super();
    this.#tag = `${tag} `;
    this.#onReceipt = onReceipt;
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    const lines = (this.#line + this.#decoder.write(chunk)).split('\n');
    this.#line = lines.pop()!.slice(-STDERR_TAIL);
    for (const line of lines) {
      const [own = '', reported] = line.split(this.#tag);
      if (own !== '') this.text = `${this.text}${own}\n`.slice(-STDERR_TAIL);
      if (reported !== undefined) this.receipt = withLine(this.receipt, reported);
    }
    this.#onReceipt();
    done();
  }
}

export type Secrets = Readonly<Record<string, string>>;

/** The command that reads a request from stdin and runs it. `requestFor` builds the request. */
export const BOOTSTRAP: readonly string[] = ['sh', '-c', compact(bootstrap), 'perdure'];

export function requestFor(script: string, args: readonly string[], secrets: Secrets): Buffer {
  const exports = Object.entries(secrets).map(([name, value]) => `export ${assign(name, value)}\n`);
  return Buffer.from(encodeWords([exports.join('') + script, ...args]));
}

/** A command for `BOOTSTRAP` to run. */
export interface ShellRequest extends ExecRequest {
  /** The words before `BOOTSTRAP`, if the container's shell is a lent one. */
  readonly launcher?: readonly string[];
}

/**
 * Removes our script from an error message. When a container runtime reports an exit code, it quotes the whole command,
 * and the long script would hide the cause.
 */
function withoutScript(error: Error): Error {
  const message = error.message.replace(BOOTSTRAP.join(' '), 'sh');
  return message === error.message ? error : Object.assign(error, { message });
}

/**
 * Runs a command in a container, and verifies that its output or input arrived whole, by comparing the length and
 * SHA-256 at both ends. The status of the exec request is not trusted, because container runtimes can drop output and
 * still report success. The container needs `sh`, `cat`, `tee`, `wc`, and either `sha256sum` or `openssl`.
 * `secrets` become environment variables. They are sent on stdin, so they appear in no process's arguments.
 * @throws CommandFailed, or Error if the transfer failed
 */
export async function transfer(
  { client, clock, random, signal }: Context,
  { launcher = [], ...request }: ShellRequest,
  { input, output, filter, source, onlySize, onMessages }: Streams,
  secrets: Secrets = {},
): Promise<Transferred> {
  signal.throwIfAborted();
  const tag = `perdure-${nameSuffix(random, 12)}`;
  const direction = input !== undefined ? 'in' : output !== undefined ? 'out' : 'none';
  const script = `${assignAll({ perdure_filter: filter ?? '', perdure_only_size: onlySize ? 'true' : '' })}\n${compact(measure)}`;
  const words = requestFor(script, [tag, direction, ...request.command], secrets);
  const digest = new Digest();
  const connection = new AbortController();
  const cancel = (): void => connection.abort(signal.reason);
  const fail = (error: Error): void => connection.abort(error);
  const acknowledgement = new PassThrough();
  let isWriting = false;
  let isAcknowledged = false;
  let tail: { cancel(): void } | undefined;

  const compresses = filter !== undefined && direction !== 'in';
  const wireOf = (receipt: Receipt): Receipt => (compresses ? (receipt.wire ?? {}) : receipt);
  const review = (): void => {
    const { receipt, text } = stderr;
    const wire = wireOf(receipt);
    tail?.cancel();
    if (receipt.lacks !== undefined) fail(new Error(`the container has no ${receipt.lacks} to verify the transfer`));
    else if (receipt.exit) fail(new CommandFailed(text.trim() || `the command exited with status ${receipt.exit}`));
    else if (receipt.wire?.exit) fail(new Error(text.trim() || `${filter} exited with status ${receipt.wire.exit}`));
    else if (direction === 'in' || isAcknowledged || isWriting || !isComplete(receipt) || !isComplete(wire)) return;
    else if (direction === 'out' && digest.bytes < wire.bytes)
      tail = clock.setTimer(TAIL_MS, () => fail(new Error(`only ${digest.bytes} of ${wire.bytes} bytes arrived`)));
    else {
      isAcknowledged = true;
      acknowledgement.write('\n');
    }
  };
  const stderr = new Stderr(tag, review);
  const stdout = new Writable({
    highWaterMark: BUFFER_BYTES,
    write(chunk: Buffer, _encoding, done) {
      if (output === undefined) return done();
      digest.add(chunk);
      isWriting = true;
      tail?.cancel();
      output.write(chunk, (error) => {
        isWriting = false;
        if (error) return fail(output.errored ?? error);
        done();
        review();
      });
    },
  });
  async function* withData(data: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    yield words;
    yield* source === undefined ? digest.through(data) : data;
  }
  acknowledgement.write(words);
  const stdin = input === undefined ? acknowledgement : Readable.from(withData(input), { objectMode: false });

  signal.addEventListener('abort', cancel);
  output?.on('error', fail);
  try {
    const streams = { input: stdin, output: stdout, errors: stderr, signal: connection.signal };
    await client.exec({ ...request, command: [...launcher, ...BOOTSTRAP] }, streams).catch((error: unknown) => {
      // Once everything has arrived, it does not matter how the connection ends.
      if (!isAcknowledged) throw withoutScript(error as Error);
    });
  } finally {
    tail?.cancel();
    signal.removeEventListener('abort', cancel);
    stdin.destroy();
  }
  connection.signal.throwIfAborted();
  const { receipt } = stderr;
  const wire = wireOf(receipt);
  if (!isComplete(receipt) || !receipt.copied || !isComplete(wire) || !wire.copied)
    throw new Error(stderr.text.trim() || 'the command ended before the transfer was confirmed');
  const here = source ?? digest.result();
  const wrong = direction === 'none' ? null : direction === 'in' ? mismatch(here, receipt) : mismatch(wire, here);
  if (wrong !== null)
    throw new Error(`${source ? 'it is not what the source sent' : 'the transfer was damaged'}: ${wrong}`);
  onMessages?.(stderr.text);
  return { bytes: receipt.bytes, sha256: receipt.sha256, lines: receipt.lines, ...(compresses && { wire: here }) };
}
