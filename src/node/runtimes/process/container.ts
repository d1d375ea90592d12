import { existsSync, type FSWatcher, mkdirSync, statSync, watch } from 'node:fs';
import { join } from 'node:path';
import type { Clock, Timer } from '../../../base/clock.ts';
import { requireBoot } from '../../../host/proc.ts';
import type { ContainerState } from '../runtime.ts';
import { holdLeftovers, type Leftovers } from './leftovers.ts';
import type { Privileges } from './privileges.ts';
import { isAlive, type ProcessIdentity, readIdentity, readText, signal } from './processes.ts';

/** The record written to disk before a container starts, so that a later Perdure can adopt it. */
export interface ContainerFile {
  readonly boot: string;
  readonly state: ContainerState;
  readonly logPath: string;
  readonly environment: readonly (readonly [string, string])[];
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  /** The container's privileges. Records written by earlier Perdure releases lack this field. */
  readonly rights?: Privileges;
  /**
   * The pod's IP address, if the pod shares the host's network. Records written by earlier Perdure releases lack this
   * field.
   */
  readonly address?: string;
  readonly workingDir: string;
  /** Overrides the image's stop signal. */
  readonly stopSignal?: string;
  /** The memory limit. */
  readonly memoryBytes?: number;
  readonly stdin: boolean;
  readonly tty: boolean;
  readonly stdinOnce: boolean;
  /** The layers of each image volume. */
  readonly mountedImages?: readonly (readonly string[])[];
}

/**
 * How often to check that a container taken over from an earlier Perdure process is still alive. The container's shim
 * is not a child of the current Perdure process, so no event fires if the shim dies.
 */
const CHECK_MS = 5_000;
const SOON_MS = 100;

/**
 * A container that this process started or took over. A native helper process, the shim, supervises the container and
 * records its state in files. This class watches those files until the container exits.
 */
export class ProcessContainer {
  readonly directory: string;
  file: ContainerFile;
  readonly exited: Promise<ContainerState>;
  state: ContainerState;
  identity: ProcessIdentity | null = null;
  readonly #clock: Clock;
  readonly #onExit: (container: ProcessContainer) => void;
  readonly #oomKilled: () => boolean;
  #finished: (state: ContainerState) => void = () => undefined;
  #started: (() => void) | null = null;
  #watcher: FSWatcher | null = null;
  #leftovers: Leftovers | null = null;
  #check: Timer | null = null;
  #kill: { readonly at: number; readonly timer: Timer } | null = null;

  constructor(options: {
    readonly directory: string;
    readonly file: ContainerFile;
    readonly clock: Clock;
    readonly oomKilled: () => boolean;
    readonly onExit: (container: ProcessContainer) => void;
  }) {
    this.directory = options.directory;
    this.file = options.file;
    this.state = options.file.state;
    this.#clock = options.clock;
    this.#onExit = options.onExit;
    this.#oomKilled = options.oomKilled;
    this.exited = new Promise((resolve) => {
      this.#finished = resolve;
    });
  }

  /** Starts watching the files in which the shim records the container's state. Call it before the shim starts. */
  follow(): void {
    this.#watcher = watch(this.directory, { persistent: false }, () => this.look());
    this.#watcher.on('error', () => undefined);
  }

  /** Resolves when the container's process is running or has exited. */
  started(): Promise<void> {
    return new Promise((resolve) => {
      this.#started = resolve;
      this.look();
    });
  }

  /**
   * Takes over a container that an earlier Perdure process created. If the shim has not started the container yet, the
   * start is cancelled for good.
   */
  adopt(): void {
    this.follow();
    if (this.file.boot !== requireBoot()) {
      this.#end(255, 'the host was rebooted');
      return;
    }
    if (!existsSync(join(this.directory, 'pid')) && claimStart(this.directory)) {
      this.#end(128, 'Perdure exited before the container started');
      return;
    }
    this.look();
    this.#checkLater();
  }

  /** Reads the shim's files and updates the container's state from them. */
  look(): void {
    if (this.state.phase === 'exited') return;
    if (this.identity === null) this.identity = readIdentity(this.directory);
    const code = readText(join(this.directory, 'exit'));
    if (code !== null && code !== '') {
      this.#end(Number(code), '');
      return;
    }
    if (this.identity !== null && existsSync(join(this.directory, 'started')) && this.state.phase === 'created') {
      this.state = { ...this.state, phase: 'running', pid: this.identity.pid };
      // A container that shares a PID namespace can leave processes behind when it exits. They are recognized by the
      // container's mount namespace, which the shim records in the `mnt` file. A container with a private PID namespace
      // has no such file, because the kernel kills all its processes when PID 1 exits.
      const mounts = readText(join(this.directory, 'mnt'));
      if (mounts !== null) this.#leftovers = holdLeftovers(this.identity, mounts);
      this.#started?.();
    }
  }

  /** Handles the shim's exit. The shim has either recorded the container's exit code, or was killed before it could. */
  shimExited(): void {
    this.look();
    if (this.state.phase === 'exited') return;
    if (this.identity === null || !isAlive(this.identity)) this.#end(137, '');
    // The container outlived its shim. Usually both are being killed, so check again soon.
    else this.#checkLater(SOON_MS);
  }

  #checkLater(delayMs = CHECK_MS): void {
    if (this.state.phase === 'exited' || this.#check !== null) return;
    this.#check = this.#clock.setTimer(delayMs, () => {
      this.#check = null;
      this.look();
      if (this.state.phase !== 'exited' && (this.identity === null || !isAlive(this.identity))) {
        // Handle the exit slightly later, because the shim writes the exit code only after the container's process has
        // ended.
        this.#clock.defer(() => this.shimExited());
      }
      this.#checkLater();
    });
  }

  /** Sends the stop signal, then SIGKILL after the grace period. A later call can shorten the grace period. */
  stop(stopSignal: string, graceMs: number): Promise<ContainerState> {
    if (this.state.phase !== 'exited') {
      this.look();
      const identity = this.identity;
      const at = this.#clock.monotonic() + graceMs;
      if (identity !== null && (this.#kill === null || at < this.#kill.at)) {
        if (this.#kill === null && graceMs > 0) signal(identity, stopSignal);
        this.#kill?.timer.cancel();
        const kill = (): void => {
          if (!signal(identity, 'SIGKILL')) this.shimExited();
        };
        this.#kill = { at, timer: this.#clock.setTimer(Math.max(0, graceMs), kill) };
      }
    }
    return this.exited;
  }

  #end(exitCode: number, why: string): void {
    if (this.state.phase === 'exited') return;
    const problem = readText(join(this.directory, 'error')) ?? '';
    const neverRan = !existsSync(join(this.directory, 'started'));
    const reason = neverRan ? 'StartError' : this.#oomKilled() ? 'OOMKilled' : exitCode === 0 ? 'Completed' : 'Error';
    const message = why || (neverRan ? problem : '');
    const finishedAt = modified(join(this.directory, 'exit')) ?? this.#clock.now();
    const code = neverRan && why === '' ? 128 : exitCode;
    this.state = {
      ...this.state,
      phase: 'exited',
      exitCode: code,
      finishedAt,
      reason,
      ...(message === '' ? {} : { message }),
    };
    this.#leftovers?.kill();
    this.release();
    this.#started?.();
    this.#finished(this.state);
    this.#onExit(this);
  }

  /** Stops watching. The container keeps running. */
  release(): void {
    this.#watcher?.close();
    this.#check?.cancel();
    this.#kill?.timer.cancel();
    this.#leftovers?.release();
    this.#watcher = null;
    this.#leftovers = null;
  }
}

/**
 * Prevents a shim from starting its container, and returns false if it is too late. This function races with the shim
 * to create a directory named `go`. The shim starts the container only if it wins.
 */
function claimStart(directory: string): boolean {
  try {
    mkdirSync(join(directory, 'go'));
    return true;
  } catch {
    return false;
  }
}

function modified(path: string): number | null {
  try {
    return Math.round(statSync(path).mtimeMs);
  } catch {
    return null;
  }
}
