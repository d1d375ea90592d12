import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/**
 * A child process that runs a command of the shim, Perdure's native helper program. The command is either a fault
 * (`native/faults.c`) or the egress relay. The process exits when its stdin closes.
 */
export class Helper {
  readonly #child;
  readonly #lines: AsyncIterator<string>;
  readonly #ended: Promise<void>;

  constructor(shim: string, args: readonly (string | number)[]) {
    const child = spawn(shim, args.map(String), {
      argv0: args[0] === 'egress' ? 'perdure-relay' : 'perdure-fault',
      env: {},
      stdio: 'pipe',
    });
    let stderr = '';
    child.stderr.on('data', (text) => {
      stderr += text;
    });
    child.stdin.on('error', () => undefined);
    this.#child = child;
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    this.#ended = new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code, signal) => {
        if (code === 0) resolve();
        else reject(new Error(`${args.slice(0, 3).join(' ')}: ${stderr.trim() || `exited with ${signal ?? code}`}`));
      });
    });
    this.#ended.catch(() => undefined);
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Returns the next line of output. Rejects with the command's stderr if it exits first. */
  async line(): Promise<string> {
    const { done, value } = await this.#lines.next();
    if (!done) return value;
    await this.#ended;
    throw new Error('the helper exited without a result');
  }

  async numbers(): Promise<number[]> {
    return (await this.line()).split(' ').map(Number);
  }

  send(line: string | number): void {
    this.#child.stdin.write(`${line}\n`);
  }

  /** Closes the command's stdin and waits for the command to exit. Rejects if the command failed. */
  end(): Promise<void> {
    this.#child.stdin.end();
    return this.#ended;
  }

  /** Like `end`, but ignores failure. */
  stop(): Promise<void> {
    return this.end().catch(() => undefined);
  }
}
