import { randomUUID } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { removeTree, removeTreeSync } from './others-files.ts';
import type { Step } from './steps.ts';
import { namespacesFor, type Support, withUserXattr } from './support.ts';
import { tryOut } from './tasks.ts';

/** Where a container's writes outside volumes go. */
export interface WritableLayer {
  /** The shim step that sets the location of the overlays' upper layers. */
  readonly stage: Step;
  /** The mount options of the container's overlays. */
  readonly options: string;
  /**
   * Returns the shim step that mounts an empty directory from this layer at `path`. `flags` has the same one-letter
   * flags as the shim's `bind` and `mount` steps.
   */
  emptyAt(path: string, mode: number, flags: string): Step;
}

/**
 * Returns the overlayfs mount options that work for upper layers in `directory`. Returns null if the directory is on a
 * file system that cannot hold upper layers, such as NFS or another overlay.
 *
 * The option `volatile` (Linux 5.10) is preferred, because it avoids syncing the whole file system at each container
 * exit. Skipping the sync is safe because a layer is discarded with its container.
 */
export function overlayOptionsIn(directory: string, support: Support): string | null {
  const works = (options: string): boolean => {
    const trial = mkdtempSync(join(directory, 'trial-'));
    for (const name of ['u', 'w']) mkdirSync(join(trial, name));
    // Put the test overlay's upper directory inside its lower directory (`trial`). Real containers can have the same
    // layout, because the host's `/` may be their lower directory.
    const overlay: Step = ['overlay', '0', '/', options, 0, '', [trial]];
    const failure = tryOut([...namespacesFor(support), ['chdir', trial], ['stage', trial], overlay]);
    removeTreeSync(trial);
    return failure === null;
  };
  return [withUserXattr(support, 'volatile'), withUserXattr(support)].find(works) ?? null;
}

const inMemory = (support: Support): WritableLayer => ({
  stage: ['stage', ''],
  options: withUserXattr(support),
  emptyAt: (path, mode, flags) => ['mount', 'tmpfs', path, flags, `mode=${mode.toString(8)}`],
});

function onDisk(directory: string, options: string): WritableLayer {
  for (const name of ['u', 'w']) mkdirSync(join(directory, name), { recursive: true });
  let count = 0;
  return {
    stage: ['stage', directory],
    options,
    emptyAt(path, mode, flags) {
      const empty = join(directory, String(count++));
      mkdirSync(empty);
      chmodSync(empty, mode);
      return ['bind', empty, '', path, flags];
    },
  };
}

/** The writable layers of a node's containers: on disk, or in memory where the file system cannot hold them. */
export class WritableLayers {
  readonly #directory: string;
  readonly #support: Support;
  readonly #removing = new Set<Promise<void>>();
  #options: string | null | undefined;

  constructor(directory: string, support: Support) {
    this.#directory = directory;
    this.#support = support;
  }

  /** Removes the layers that an earlier process left, except those of the containers in `keys`. */
  open(keys: readonly string[]): void {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(this.#directory)) if (!keys.includes(name)) this.discard(name);
  }

  create(key: string): WritableLayer {
    if (this.#options === undefined) this.#options = overlayOptionsIn(this.#directory, this.#support);
    return this.#options === null ? inMemory(this.#support) : onDisk(this.pathOf(key), this.#options);
  }

  pathOf(key: string): string {
    return join(this.#directory, key);
  }

  /**
   * Renames the layer, so that its key can be reused at once. The layer is then deleted in the background, because
   * deleting a large layer is slow.
   */
  discard(key: string): void {
    if (!existsSync(this.pathOf(key))) return;
    let path = this.pathOf(randomUUID());
    try {
      renameSync(this.pathOf(key), path);
    } catch {
      // Renaming can fail on a full disk. Delete the layer under its original name instead.
      path = this.pathOf(key);
    }
    // If the removal fails, it is retried when Perdure next starts.
    const removing = removeTree(path)
      .catch(() => undefined)
      .finally(() => this.#removing.delete(removing));
    this.#removing.add(removing);
  }

  async close(): Promise<void> {
    await Promise.all(this.#removing);
  }
}
