import { existsSync } from 'node:fs';
import type { NodeFailures } from '../node-failures.ts';
import type { Fault, Faults } from './fault.ts';
import { FAULT_MARKER, type FaultHost } from './host.ts';
import type { Injector } from './injector.ts';

/** Implements `Faults` for a cluster. The injector is loaded on first use, so that it does not slow down startup. */
export class FaultPlane implements Faults {
  #host: FaultHost | null = null;
  #failures: NodeFailures | null = null;
  #injector: Promise<Injector> | null = null;

  /** Removes the faults that a killed Perdure left behind. Call it before the nodes start. */
  async open(host: FaultHost): Promise<void> {
    this.#host = host;
    if (host.real === null || !existsSync(host.directory.file(FAULT_MARKER))) return;
    const { recover } = await import('./recover.ts');
    await recover({ ...host, ...host.real }).catch(host.onError);
  }

  attach(failures: NodeFailures | null): void {
    this.#failures = failures;
  }

  /**
   * Heals all faults except `power-off` and `cut-off`, which are recorded in Node annotations and survive a restart.
   */
  async close(): Promise<void> {
    const injector = this.#injector;
    this.#host = null;
    await (await injector)?.close();
  }

  /**
   * Cuts the power of a node whose failure annotation is `power-off`, as realistically as this host allows. Resolves
   * with a message that describes the outcome.
   */
  readonly cutPower = async (node: string) => (await this.#load()).cutPower(node);
  readonly available = async () => (await this.#load()).available();
  readonly inject = async (fault: Fault) => (await this.#load()).inject(fault);
  readonly heal = async (id: string) => (await this.#load()).heal(id);
  readonly healAll = async () => (await this.#load()).healAll();
  readonly active = async () => (await this.#load()).active();

  #load(): Promise<Injector> {
    const host = this.#host;
    if (host === null) throw new Error('the cluster is starting or stopping');
    this.#injector ??= import('./injector.ts').then(({ Injector }) => new Injector(host, () => this.#failures));
    return this.#injector;
  }
}
