import { randomInt } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { choosePort } from '../../src/cluster/free-port.ts';
import { startCli } from './cli.ts';
import { killedServers } from './kills.ts';
import { stdoutOf } from './process.ts';
import { until } from './waiting.ts';

/** A cluster with real processes, in a data directory of its own. */
export class Perdure {
  readonly dataDir = mkdtempSync(join(tmpdir(), 'perdure-e2e-'));
  readonly #enter: readonly string[];

  /** `enter`: a command that runs what follows it, such as one that goes into a namespace first. */
  constructor(enter: readonly string[] = []) {
    this.#enter = enter;
  }

  command(args: readonly string[], timeoutMs = 180_000): Promise<string> {
    const options = { enter: this.#enter, timeoutMs, env: { NO_COLOR: '1' } };
    return stdoutOf(startCli([...args, '--data-dir', this.dataDir], options));
  }

  /** While a cluster is down, another would take the default port, and any connection an ephemeral one. Its port is therefore neither. */
  async up(...args: readonly string[]): Promise<string> {
    const isNew = !existsSync(join(this.dataDir, 'state.json'));
    const port = isNew ? [`--port=${await choosePort('127.0.0.1', [randomInt(10_000, 30_000)])}`] : [];
    return this.command(['up', '--detach', ...port, ...args]);
  }

  get kubeconfig(): string {
    return join(this.dataDir, 'kubeconfig');
  }

  get state(): { readonly pid: number; readonly server: string } {
    return JSON.parse(readFileSync(join(this.dataDir, 'state.json'), 'utf8'));
  }

  get credentials(): { readonly administratorToken: string } {
    return JSON.parse(readFileSync(join(this.dataDir, 'credentials.json'), 'utf8'));
  }

  /** kill -9; resolves when the process is gone. */
  async kill(): Promise<void> {
    const { pid } = this.state;
    process.kill(pid, 'SIGKILL');
    await until(`pid ${pid} is gone`, () => {
      try {
        process.kill(pid, 0);
        return false;
      } catch {
        return true;
      }
    });
  }

  /** Rejects afterwards if a database was killed for its memory, or had a crash restart. A test that wants that deletes the pod first. */
  async remove(): Promise<void> {
    // Some tests leave their cluster down or frozen.
    const killed = await Promise.race([killedServers(this.kubeconfig), pause(10_000, [], { ref: false })]).catch(
      () => [],
    );
    await this.command(['reset', '--yes']).catch(() => {});
    rmSync(this.dataDir, { recursive: true, force: true });
    if (killed.length > 0) throw new Error(`killed for lack of memory, or crashed: ${killed.join(', ')}`);
  }
}
