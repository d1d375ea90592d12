// A client that inserts numbered rows one after another, and remembers which were acknowledged.
import { spawn } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';

const DEBIAN = '/usr/lib/postgresql';
const BETWEEN_WRITES_MS = 200;
const BETWEEN_CONNECTIONS_MS = 800;

/** Debian's wrapper is a Perl script, which costs more than the connection. */
export function programOf(name: string): string {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN) : [];
  return versions.map((version) => join(DEBIAN, version, 'bin', name)).findLast(existsSync) ?? name;
}

export interface Write {
  readonly n: number;
  readonly sentAt: number;
  readonly acknowledgedAt: number;
}

let lastNumber = 0;

export class LedgerWriter {
  readonly writes: Write[] = [];
  readonly #stopping = new AbortController();

  /** `env` has libpq's variables. After `patienceMs` without an answer it reconnects, and never cancels a commit. */
  constructor(table: string, env: Readonly<Record<string, string>>, patienceMs: number) {
    void (async () => {
      while (!this.#stopping.signal.aborted) {
        await this.#session(table, env, patienceMs);
        await pause(BETWEEN_CONNECTIONS_MS);
      }
    })();
  }

  async #session(table: string, env: Readonly<Record<string, string>>, patienceMs: number): Promise<void> {
    const psql = spawn(programOf('psql'), ['-XAtq', '-v', 'ON_ERROR_STOP=1'], {
      env: { ...process.env, ...env },
      stdio: ['pipe', 'pipe', 'ignore'],
      signal: this.#stopping.signal,
    });
    for (const emitter of [psql, psql.stdin]) emitter.on('error', () => {});
    const lines = createInterface({ input: psql.stdout })[Symbol.asyncIterator]();
    for (;;) {
      const n = ++lastNumber;
      const sentAt = Date.now();
      const timer = setTimeout(() => psql.kill('SIGKILL'), patienceMs);
      psql.stdin.write(`insert into ${table} values (${n}) returning n;\n`);
      const { value } = await lines.next();
      clearTimeout(timer);
      if (value !== String(n)) return void psql.kill('SIGKILL');
      this.writes.push({ n, sentAt, acknowledgedAt: Date.now() });
      await pause(BETWEEN_WRITES_MS);
    }
  }

  hasWrittenSince = (time: number): boolean => (this.writes.at(-1)?.sentAt ?? 0) > time;

  /** The longest time between two acknowledgements, in milliseconds. */
  longestPause(since: number): number {
    const times = this.writes.map(({ acknowledgedAt }) => acknowledgedAt).filter((time) => time > since);
    return times.reduce((longest, time, index) => Math.max(longest, time - (times[index - 1] ?? since)), 0);
  }

  stop(): void {
    this.#stopping.abort();
  }
}
