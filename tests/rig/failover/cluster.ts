// A local cluster with real pods and real faults, for long runs of failover. Benchmarks load it too, so it has types.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OBSERVER } from '../../../src/api/shared/node-failure.ts';
import type { HttpClient } from '../../../src/client/http.ts';
import { connect } from '../../../src/cluster/connect.ts';
import { DataDirectory } from '../../../src/cluster/data-directory.ts';
import type { Fault, Faults } from '../../../src/cluster/faults/fault.ts';
import { connectFaults } from '../../../src/cluster/faults/remote.ts';
import { choosePort } from '../../../src/cluster/free-port.ts';
import { packageDirectory } from '../../../src/cluster/package-directory.ts';
import { start, stdoutOf } from '../process.ts';

export const PROGRAM = join(packageDirectory(), 'bin', 'perdure');
export const NODES = ['node-1', 'node-2', 'node-3'];

export class FaultyCluster {
  readonly directory = new DataDirectory(mkdtempSync(join(tmpdir(), 'perdure-failover-')));
  readonly faults: Faults = connectFaults(this.directory.path);
  client!: HttpClient;
  /** Its `exec` also reaches a node that is cut off. */
  observer!: HttpClient;
  #removal: Promise<void> | undefined;

  perdure(args: readonly string[]): Promise<string> {
    const command = [process.execPath, PROGRAM, ...args, '--data-dir', this.directory.path];
    return stdoutOf(start(command, { env: { KUBECONFIG: this.directory.kubeconfig, NO_COLOR: '1' } }));
  }

  /** The cluster is detached, so it would outlive this process. */
  removeOnSignal(stopClients: () => void): void {
    for (const signal of ['SIGINT', 'SIGTERM'])
      process.once(signal, () => {
        stopClients();
        void this.remove().finally(() => process.exit(1));
      });
  }

  async up(): Promise<void> {
    const nodes = ['--nodes', String(NODES.length), '--zones', 'a,b,c', '--eviction-hard', ''];
    const port = this.client === undefined ? await choosePort('127.0.0.1', []) : 0;
    await this.perdure(['up', '--detach', '--loop-volumes', '--port', String(port), ...nodes]);
    this.client ??= await connect(this.directory);
    this.observer ??= await connect(this.directory, { user: OBSERVER, groups: ['system:masters'] });
  }

  /** The process of the API server, the controllers and the node agents. */
  get pid(): number {
    return JSON.parse(readFileSync(this.directory.file('state.json'), 'utf8')).pid;
  }

  /** Returns the function that heals it. */
  async inject(fault: Fault): Promise<() => Promise<unknown>> {
    const injection = await this.faults.inject(fault);
    if (injection.status !== 'injected') throw new Error(`a fault was not injected: ${JSON.stringify(injection)}`);
    return () => this.faults.heal(injection.id);
  }

  disconnect(): void {
    this.client?.close();
    this.observer?.close();
  }

  remove(): Promise<void> {
    this.#removal ??= this.#remove();
    return this.#removal;
  }

  async #remove(): Promise<void> {
    await this.faults.healAll().catch(() => {});
    this.disconnect();
    // An error here must not hide the one that ended the run.
    await this.perdure(['reset', '--yes']).then(
      () => rmSync(this.directory.path, { recursive: true, force: true }),
      (error: Error) => console.error(error.message),
    );
  }
}
