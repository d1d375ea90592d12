import { existsSync, mkdirSync, openSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parsedObject } from '../base/json.ts';
import { isInside } from '../host/paths.ts';
import { currentBoot, processNamespace } from '../host/proc.ts';
import { isThere, ownStartTicks } from '../host/processes.ts';
import { shellQuote } from '../operations/base/text.ts';
import type { Backend } from '../store/store.ts';
import { admitDirectory, inspectDirectory, markDirectory } from './directory-mark.ts';
import { placeOf } from './directory-place.ts';
import { clearDirectory, entriesOf } from './directory-shape.ts';
import { readIfThere, writeDurably } from './durable-file.ts';
import { takeLockFile } from './lock-file.ts';

/** The state that a running Perdure records in its data directory. */
export interface RunningState {
  readonly pid: number;
  /** The process start time, which guards against PID reuse. 0 if unknown. See `ownStartTicks`. */
  readonly startTicks: number;
  /**
   * The host's boot ID. It is needed because, after a reboot, a service can have the same PID and start time as before.
   * Releases before 0.3.0 did not write it.
   */
  readonly boot?: string;
  readonly server: string;
  readonly port: number;
  readonly dataDir: string;
  /** Identifies the directory (see `placeOf`), to detect copies. The first release did not write this. */
  readonly place?: string;
  /** The PID namespace that `pid` belongs to. The first release did not write this. */
  readonly container?: string;
  readonly runtime: string;
  readonly startedAt: string;
  readonly ready: boolean;
}

/** The data directory: its layout and locking. Everything in it is readable by its owner only. */
export class DataDirectory {
  readonly path: string;
  #instance: string;

  constructor(path: string) {
    this.path = path;
    this.#instance = path;
  }

  /**
   * The ID that determines the names of this cluster's resources on the host, such as networks. Read it only after
   * locking the directory.
   */
  get instance(): string {
    return this.#instance;
  }

  /** Creates the directory, or a subdirectory of it, with mode 0700. */
  ensure(...parts: readonly string[]): string {
    const path = join(this.path, ...parts);
    mkdirSync(path, { recursive: true, mode: 0o700 });
    return path;
  }

  file(...parts: readonly string[]): string {
    return join(this.path, ...parts);
  }

  get kubeconfig(): string {
    return this.file('kubeconfig');
  }

  get log(): string {
    return this.file('perdure.log');
  }

  /** Opens the log for appending and returns the file descriptor. Creates the data directory if it is missing. */
  openLog(): number {
    this.admit();
    return this.#explaining(() => openSync(this.log, 'a', 0o600));
  }

  read(name: string): string | null {
    return this.#explaining(() => readIfThere(this.file(name)));
  }

  /** Writes a file atomically, with mode 0600. */
  write(name: string, text: string): void {
    this.#explaining(() => writeDurably(this.file(name), text));
  }

  /** The state of the process that runs on this directory, or null when none does. */
  running(): RunningState | null {
    const state = this.last();
    if (state === null || !isThere(state.pid, state.startTicks)) return null;
    if (state.boot !== undefined && state.boot !== currentBoot()) return null;
    // A copy of a data directory still has the original's state.json. Make sure that the process runs on this
    // directory, and not on the original.
    const place = state.place ?? placeOf(state.dataDir);
    return place === placeOf(this.path) ? state : null;
  }

  /**
   * The state recorded by the last Perdure process that ran here. It remains after that process exits, so that the next
   * start can reuse the port. Null if state.json is missing, is another program's, or was lost in a power failure.
   */
  last(): RunningState | null {
    const state = parsedObject<RunningState>(this.read('state.json'));
    const { pid, startTicks: ticks, port, dataDir, server } = state ?? {};
    const whole =
      Number.isSafeInteger(pid) &&
      pid! > 0 &&
      typeof ticks === 'number' &&
      typeof port === 'number' &&
      typeof dataDir === 'string' &&
      typeof server === 'string';
    return whole ? (state as RunningState) : null;
  }

  /**
   * Whether the last Perdure process to use this directory started in another container and has not removed its lock
   * file.
   */
  isElsewhere(): boolean {
    const container = this.last()?.container;
    return container !== undefined && container !== processNamespace() && this.read('lock') !== null;
  }

  /**
   * Creates the directory if it is missing. An existing directory must be empty or hold a cluster. For any other
   * directory, throws an error with advice.
   */
  admit(): void {
    this.#explaining(() => {
      admitDirectory(this.path);
      this.ensure();
    });
  }

  /** Marks the directory as Perdure's before the first start, for example to load images into it. */
  begin(): void {
    this.admit();
    if (!this.isOurs()) this.#explaining(() => markDirectory(this.path, null));
  }

  /** Whether the directory holds a cluster. */
  isOurs(): boolean {
    return this.#explaining(() => inspectDirectory(this.path) === 'ours');
  }

  #explaining<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      throw explained(error as Error, this.path);
    }
  }

  /**
   * Locks the directory and returns its database, which stores the API objects. To release the lock, close the database
   * and call `unlock`. Throws if another process holds the lock.
   *
   * Two locks are taken:
   * 1. The database's exclusive lock. It works across containers, so it is taken before any file is changed.
   * 2. The lock file. It names a PID, which means nothing in another container.
   */
  async lock(): Promise<Backend> {
    this.admit();
    const running = this.running();
    if (running !== null && running.pid !== process.pid) throw new Error(inUse(this.path, running.pid));
    const { LmdbBackend, StoreInUse } = await import('../store/backends/lmdb.ts');
    let store: Backend | null = null;
    try {
      store = await LmdbBackend.open({ path: this.ensure('store') });
      const holder = takeLockFile(this.file('lock'), ownStartTicks(), isThere);
      if (holder !== null)
        throw new Error('pid' in holder ? inUse(this.path, holder.pid) : leftBy(this.path, holder.machine));
      this.#instance = markDirectory(this.path, this.last()?.dataDir ?? null).instance;
      return store;
    } catch (error) {
      await store?.close();
      this.#undoFirstStart();
      throw error instanceof StoreInUse ? new Error(inUseElsewhere(this.path)) : explained(error as Error, this.path);
    }
  }

  /**
   * Removes the empty log and store after a failed first start. Otherwise the next start would mistake them for files
   * that Perdure did not create.
   */
  #undoFirstStart(): void {
    const { log } = this;
    try {
      if (entriesOf(this.path)?.some((name) => !['perdure.log', 'store'].includes(name)) !== false) return;
      if ((entriesOf(this.file('store')) ?? []).length > 0 || (readIfThere(log) ?? '') !== '') return;
      rmSync(log, { force: true });
      if (existsSync(this.file('store'))) rmdirSync(this.file('store'));
    } catch {
      // Ignore the error: the directory has become read-only, and the files that remain are empty.
    }
  }

  unlock(): void {
    rmSync(this.file('lock'), { force: true });
  }

  /** Deletes the cluster's files. Any other entries of the directory are kept, and their names are returned. */
  remove(): string[] {
    return clearDirectory(this.path);
  }
}

const REASONS: Readonly<Record<string, string>> = {
  EACCES: 'or a file in it is not accessible to this user',
  EPERM: 'or a file in it is not accessible to this user',
  EROFS: 'is on a read-only file system',
  ENOSPC: 'is on a full file system',
  EDQUOT: 'is on a file system where your quota is exceeded',
  ENOTDIR: 'is not a directory',
  EEXIST: 'is not a directory',
  ENOENT: 'cannot be created: its parent is read-only or a broken symlink',
  ELOOP: 'is a symlink loop',
};

/** Adds advice to a file system error in the data directory. Returns other errors unchanged. */
export function explained(error: Error, path: string): Error {
  const { code = '', syscall = '', path: at = path } = error as NodeJS.ErrnoException;
  const reason = REASONS[code];
  // The error is about a file outside the data directory, such as a system file or one that the user named.
  if (!isInside(at, path) && !isInside(path, at)) return error;
  if (reason === undefined || ['bind', 'connect', 'listen', 'spawn'].includes(syscall.split(' ')[0]!)) return error;
  const room = ['ENOSPC', 'EDQUOT'].includes(code) ? 'Free some space, or choose' : 'Choose';
  return new Error(`${path} ${reason}. ${room} another --data-dir.`, { cause: error });
}

const leftBy = (path: string, host: string): string =>
  `${path} is on a network file system and was last used on ${host}, which has not recorded a shutdown. Stop Perdure there. If that host is gone, delete ${join(path, 'lock')} and start again.`;

const inUseElsewhere = (path: string): string =>
  `Perdure is already running in ${path}, in another container. Stop it there, or choose another --data-dir.`;

function inUse(path: string, pid: number): string {
  return `Perdure is already running in ${path} (pid ${pid}). Use it, stop it with "perdure down --data-dir ${shellQuote(path)}", or choose another --data-dir.`;
}
