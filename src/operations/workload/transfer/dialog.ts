import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import type { Context } from '../../base/context.ts';
import { BOOTSTRAP, requestFor, type Secrets, type ShellRequest } from './transfer.ts';

const STDERR_TAIL = 2000;

/**
 * A command that runs in a container in stages. At each stage, the command prints a line and then waits for a line of
 * input.
 */
export class Dialog {
  readonly #input = new PassThrough();
  readonly #lines: AsyncIterator<string>;
  readonly #connection = new AbortController();
  readonly #signal: AbortSignal;
  #errors = '';

  constructor({ client, signal }: Context, { launcher = [], ...request }: ShellRequest, secrets: Secrets) {
    const [output, errors] = [new PassThrough(), new PassThrough({ encoding: 'utf8' })];
    const note = (text: string): void => {
      this.#errors = (this.#errors + text).slice(-STDERR_TAIL);
    };
    errors.on('data', note);
    this.#signal = signal;
    this.#lines = createInterface({ input: output })[Symbol.asyncIterator]();
    this.#input.write(requestFor('"$@"', request.command, secrets));
    const streams = { input: this.#input, output, errors, signal: AbortSignal.any([signal, this.#connection.signal]) };
    void client
      .exec({ ...request, command: [...launcher, ...BOOTSTRAP] }, streams)
      .catch((error: Error) => note(error.message))
      .finally(() => output.end());
  }

  /**
   * Waits for the command to print a line that starts with `word`, and returns the rest of that line.
   * @throws Error if the command ends first
   */
  async expect(word: string, onOther?: (line: string) => void): Promise<string> {
    for (;;) {
      const { done, value } = await this.#lines.next();
      this.#signal.throwIfAborted();
      if (done) throw new Error(this.#errors.trim() || `the command ended before it printed "${word}"`);
      if (`${value} `.startsWith(`${word} `)) return value.slice(word.length + 1);
      onOther?.(value);
    }
  }

  proceed(word = ''): void {
    this.#input.write(`${word}\n`);
  }

  /** Closes the connection, so that the command sees the end of its input. */
  close(): void {
    this.#connection.abort();
  }
}
