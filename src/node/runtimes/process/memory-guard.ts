import type { Clock, Timer } from '../../../base/clock.ts';
import type { ProcessContainer } from './container.ts';
import { ProcessTable } from './process-table.ts';
import { statusOf } from './processes.ts';

const POLL_MS = 1_000;

/**
 * Enforces memory limits when cgroups are unavailable. Once a second, it kills any container that is over its limit.
 * Between checks, a container can use as much memory as the host has. Polling stops when no running container has a
 * limit.
 */
export class MemoryGuard {
  readonly #clock: Clock;
  readonly #containers: () => Iterable<ProcessContainer>;
  readonly #killed = new Set<string>();
  #timer: Timer | null = null;

  constructor(clock: Clock, containers: () => Iterable<ProcessContainer>) {
    this.#clock = clock;
    this.#containers = containers;
  }

  /** Starts polling. Call it when a container has a limit. */
  begin(): void {
    this.#timer ??= this.#clock.setTimer(POLL_MS, () => {
      this.#timer = null;
      if (this.#check()) this.begin();
    });
  }

  /** Whether this guard killed the container. */
  killed(id: string): boolean {
    return this.#killed.has(id);
  }

  forget(id: string): void {
    this.#killed.delete(id);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** Checks all containers once. Returns whether any running container has a limit. */
  #check(): boolean {
    let table: ProcessTable | null = null;
    for (const container of this.#containers()) {
      const { memoryBytes } = container.file;
      if (memoryBytes === undefined || container.state.phase === 'exited') continue;
      table ??= new ProcessTable();
      if (container.identity === null || ownMemory(table.containerOf(container.identity.pid)) <= memoryBytes) continue;
      this.#killed.add(container.state.id);
      void container.stop('SIGKILL', 0);
    }
    return table !== null;
  }
}

/** The anonymous memory of the processes, plus their shared memory counted once. */
function ownMemory(pids: readonly number[]): number {
  let own = 0;
  let shared = 0;
  for (const pid of pids) {
    const status = statusOf(pid);
    own += bytesOf(status, 'RssAnon');
    shared = Math.max(shared, bytesOf(status, 'RssShmem'));
  }
  return own + shared;
}

function bytesOf(status: string, field: string): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0) * 1024;
}
