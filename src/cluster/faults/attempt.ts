import { type Clock, sleep } from '../../base/clock.ts';
import type { Evidence, NotRun } from './fault.ts';

/** Reports that a fault cannot be injected. It is thrown only before the fault has changed anything. */
export class Refusal extends Error {
  readonly code: NotRun['code'];

  constructor(code: NotRun['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** The state of one fault while it is injected and active: its evidence, the resources it holds, and its undo steps. */
export class Attempt {
  readonly id: string;
  readonly evidence: Evidence[] = [];
  /** Resources that no other fault may use, such as `volume pvc-1`. */
  readonly held = new Set<string>();
  readonly #holderOf: (resource: string) => string | undefined;
  readonly #undo: (() => unknown)[] = [];

  constructor(id: string, holderOf: (resource: string) => string | undefined) {
    this.id = id;
    this.#holderOf = holderOf;
  }

  /** Throws a Refusal if another fault holds one of the resources. */
  requireFree(resources: readonly string[]): void {
    for (const resource of resources) {
      const holder = this.#holderOf(resource);
      if (holder !== undefined) throw new Refusal('Conflict', `fault ${holder} holds ${resource}. Heal it first.`);
    }
  }

  hold(resources: readonly string[]): void {
    this.requireFree(resources);
    for (const resource of resources) this.held.add(resource);
  }

  saw(code: Evidence['code'], subject: string, message: string, value?: number): void {
    this.evidence.push({ code, subject, message, ...(value === undefined ? {} : { value }) });
  }

  onHeal(step: () => unknown): void {
    this.#undo.push(step);
  }

  /**
   * Runs the steps registered with `onHeal`, newest first. Steps that fail are kept for the next call, and the first
   * error is thrown.
   */
  async undo(): Promise<void> {
    const errors: unknown[] = [];
    for (const step of this.#undo.splice(0).reverse()) {
      try {
        await step();
      } catch (error) {
        errors.push(error);
        this.#undo.unshift(step);
      }
    }
    if (errors.length > 0) throw errors[0];
    this.held.clear();
  }
}

const POLL_MS = 10;
const TIMEOUT_MS = 30_000;

/** Polls until `isSeen` returns true. Throws `failure` on timeout. */
export async function observe(clock: Clock, failure: string, isSeen: () => boolean): Promise<void> {
  const deadline = clock.monotonic() + TIMEOUT_MS;
  while (!isSeen()) {
    if (clock.monotonic() > deadline) throw new Error(`${failure} after ${TIMEOUT_MS / 1000} s`);
    await sleep(clock, POLL_MS);
  }
}
