import { PassThrough, Writable } from 'node:stream';
import type { ExecRequest, PodExec } from '../client/exec.ts';
import { shortened } from '../operations/base/text.ts';
import type { Reply } from './history.ts';
import { unknown } from './workloads/shared.ts';
import type { Exchange } from './workloads/workload.ts';

/** `ask` closes the database client if it prints more than this many lines without completing a reply. */
const MAX_LINES = 1000;
const MAX_LINE_LENGTH = 64 * 1024;

/** A command in a container whose output is read line by line. */
export class LineProcess {
  /** Resolves when the command has ended: with null if it succeeded, or else with its error. */
  readonly ended: Promise<string | null>;
  readonly #input = new PassThrough();
  readonly #closed = new AbortController();
  #onLine: (line: string) => void;
  #onEnd: (error: string) => void = () => {};
  #endedWith: string | undefined;

  constructor(client: PodExec, request: ExecRequest, onLine: (line: string) => void = () => {}) {
    this.#onLine = onLine;
    let partial = '';
    const output = new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        const lines = (partial + chunk.toString()).split('\n');
        partial = (lines.pop() ?? '').slice(-MAX_LINE_LENGTH);
        for (const line of lines) if (line.trim() !== '') this.#onLine(line.trim());
        done();
      },
    });
    this.ended = client
      .exec(request, { input: this.#input, output, signal: this.#closed.signal })
      .then(
        () => null,
        // If a failed command wrote nothing to stderr, the API server's error quotes the command, which can be a whole
        // script. Remove that part.
        (error: Error) => error.message.replace(/: error executing command \[.*/s, ''),
      )
      .then((error) => {
        this.#endedWith = error ?? 'the client exited';
        this.#onEnd(this.#endedWith);
        return error;
      });
  }

  get isRunning(): boolean {
    return this.#endedWith === undefined && !this.#closed.signal.aborted;
  }

  send(text: string): void {
    this.#input.write(text);
  }

  /**
   * Sends a request and waits for the reply. Calls must not overlap. If the command exits without replying, the result
   * has the outcome `unknown`.
   */
  ask({ send, reply }: Exchange): Promise<Reply> {
    return new Promise((resolve) => {
      const lines: string[] = [];
      const finish = ({ outcome, error }: Reply): void => {
        this.#onLine = this.#onEnd = () => {};
        resolve({ outcome, ...(error !== undefined && { error: shortened(error, 300) }) });
      };
      this.#onEnd = (error) => finish(unknown(lines.join(' ') || error));
      this.#onLine = (line) => {
        if (lines.push(line) > MAX_LINES) return this.close('the client printed no answer');
        const complete = reply(lines);
        if (complete !== undefined) finish(complete);
      };
      if (this.#endedWith === undefined) this.send(send);
      else this.#onEnd(this.#endedWith);
    });
  }

  close(why = 'the drill closed the client'): void {
    this.#closed.abort(new Error(why));
  }
}
