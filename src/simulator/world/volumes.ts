import type { Clock } from '../../base/clock.ts';
import { VolumeFault } from '../../controllers/framework/volume-backend.ts';
import type { VolumeBackend } from '../../controllers/provisioner/controller.ts';
import type { Journal, JournalEntry } from '../observe/journal.ts';
import type { SeededRandom } from '../time/seeded-random.ts';

/** Storage fault settings, which fault injection changes. */
interface VolumeFaults {
  failChance: number;
  delayMs: number;
}

/** A volume's state in the storage system. */
interface Stored {
  sizeBytes: number;
  /** The size of the volume's file system. A node that mounts the volume sees this size. */
  fileSystemBytes: number;
  readonly attachedTo: Set<string>;
  /** The volume's initial content. A clone starts with the content of its source, and any other volume starts empty. */
  readonly base: string;
  /** Number of writes to the volume. */
  writes: number;
}

/** Maximum size to which a volume can be expanded. */
const LARGEST_BYTES = 7 * 1024 ** 3;
/** Fraction of failures that occur after the operation has taken effect, which models a lost response. */
const FAILS_AFTERWARDS = 0.3;

/**
 * A simulated external storage system. Operations may be delayed or fail, run serially per volume, and are recorded in
 * the journal. A volume holds no real data. Its content is represented by its write history: `pvc-a:3>pvc-b:1` means
 * that pvc-a was written three times and then cloned to pvc-b, which was written once.
 */
export class SimulatedVolumes {
  readonly faults: VolumeFaults = { failChance: 0, delayMs: 0 };
  /** The interface for controllers and kubelets. */
  readonly backend: VolumeBackend;
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  readonly #journal: Journal;
  readonly #stored = new Map<string, Stored>();
  /** The last operation queued for each volume. */
  readonly #busy = new Map<string, Promise<unknown>>();
  /** Mounted volumes, by pod UID. */
  readonly #mounted = new Map<string, readonly string[]>();
  /**
   * The names of deleted volumes. With the `declared` option, `#of` creates any unknown volume on first use, and this
   * set keeps it from bringing a deleted volume back. Null without that option.
   */
  readonly #deleted: Set<string> | null;

  /**
   * If `declared` is true, a volume that this class did not create is assumed to exist. This is needed to simulate a
   * copy of a live cluster, whose volumes were provisioned elsewhere.
   */
  constructor(clock: Clock, random: SeededRandom, journal: Journal, declared: boolean) {
    this.#deleted = declared ? new Set() : null;
    this.#clock = clock;
    this.#random = random;
    this.#journal = journal;
    journal.on((entry) => this.#written(entry));
    this.backend = {
      create: ({ name, sizeBytes, copyOf }) =>
        this.#do('create', name, () => {
          this.#create(name, sizeBytes, copyOf);
          return { path: `/simulated/${name}` };
        }),
      delete: (name) =>
        this.#do('delete', name, () => {
          this.#deleted?.add(name);
          if (this.#stored.delete(name)) this.#record('deleted', name);
        }),
      attach: (name, node) => this.#do('attach', name, () => this.#attach(name, node)),
      detach: (name, node) =>
        this.#do('detach', name, () => {
          if (this.#stored.get(name)?.attachedTo.delete(node)) this.#record('detached', name, node);
        }),
      expand: (name, sizeBytes) =>
        this.#do('expand', name, () => {
          const stored = this.#of(name);
          if (this.#deleted === null && sizeBytes > Math.max(stored.sizeBytes, LARGEST_BYTES))
            throw new VolumeFault('infeasible', 'the storage system has no volumes of that size');
          stored.sizeBytes = Math.max(stored.sizeBytes, sizeBytes);
          return true;
        }),
      growFileSystem: (name, sizeBytes) =>
        this.#do('grow the file system of', name, () => {
          const stored = this.#of(name);
          stored.fileSystemBytes = Math.max(stored.fileSystemBytes, Math.min(sizeBytes, stored.sizeBytes));
        }),
    };
  }

  /** The sizes in bytes of a volume and of its file system, or null if the volume does not exist. */
  sizes(name: string): { readonly volume: number; readonly fileSystem: number } | null {
    const stored = this.#stored.get(name);
    return stored === undefined ? null : { volume: stored.sizeBytes, fileSystem: stored.fileSystemBytes };
  }

  heal(): void {
    this.faults.failChance = 0;
    this.faults.delayMs = 0;
  }

  async #do<T>(what: string, name: string, act: () => T): Promise<T> {
    const work = (this.#busy.get(name) ?? Promise.resolve()).then(async () => {
      const { delayMs, failChance } = this.faults;
      if (delayMs > 0)
        await new Promise<void>((resolve) => this.#clock.setTimer(this.#random.float() * delayMs, resolve));
      if (!this.#random.chance(failChance)) return act();
      if (this.#random.chance(FAILS_AFTERWARDS)) act();
      throw new Error(`the storage system failed to ${what} a volume`);
    });
    this.#busy.set(
      name,
      work.catch(() => undefined),
    );
    return work;
  }

  #of(name: string): Stored {
    const stored = this.#stored.get(name);
    if (stored !== undefined) return stored;
    if (this.#deleted?.has(name) !== false) throw new Error(`the storage system has no volume ${name}`);
    const found: Stored = { sizeBytes: 0, fileSystemBytes: 0, attachedTo: new Set(), base: '', writes: 0 };
    this.#stored.set(name, found);
    return found;
  }

  #create(name: string, sizeBytes: number, copyOf: string | null): void {
    if (this.#stored.has(name)) return;
    let base = '';
    if (copyOf !== null) {
      const source = this.#of(copyOf);
      base = `${source.base}${copyOf}:${source.writes}>`;
    }
    this.#stored.set(name, { sizeBytes, fileSystemBytes: sizeBytes, attachedTo: new Set(), base, writes: 0 });
    this.#record('created', name, undefined, base);
  }

  #attach(name: string, node: string): void {
    const { attachedTo } = this.#of(name);
    if (attachedTo.has(node)) return;
    attachedTo.add(node);
    this.#record('attached', name, node);
  }

  #record(what: 'created' | 'deleted' | 'attached' | 'detached', volume: string, node?: string, base?: string): void {
    this.#journal.add({
      kind: 'storage',
      what,
      volume,
      ...(node === undefined ? {} : { node }),
      ...(base === undefined ? {} : { base }),
    });
  }

  /** Counts each container start as one write to every volume that its pod has mounted. */
  #written(entry: JournalEntry): void {
    if (entry.kind === 'mounted') this.#mounted.set(entry.podUid, entry.volumes ?? []);
    else if (entry.kind === 'unmounted') this.#mounted.delete(entry.podUid);
    else if (entry.kind === 'started') {
      for (const name of this.#mounted.get(entry.container.podUid) ?? []) {
        const stored = this.#stored.get(name);
        if (stored !== undefined) stored.writes++;
      }
    }
  }
}
