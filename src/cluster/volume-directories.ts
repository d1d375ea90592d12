import { lstat, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { VolumeLayout } from '../api/shared/volume-layout.ts';
import { type NewVolume, type VolumeBackend, VolumeFault } from '../controllers/framework/volume-backend.ts';
import { removeTree } from '../node/runtimes/process/others-files.ts';
import type { LoopVolumes } from './loop-volumes.ts';
import type { ProjectQuota } from './project-quota.ts';
import { layOut } from './volume-root.ts';

/**
 * The valid volume names, which are derived from PVC UIDs. The pattern rejects any name that could escape the volumes'
 * root directory.
 */
const NAME = /^[a-zA-Z0-9][a-zA-Z0-9._-]*$/;

interface VolumeDirectoriesOptions {
  /** Pauses the pods that use a volume while it is copied. Returns a function that resumes them. */
  readonly hold?: (volume: string) => () => void;
  readonly quota?: Quota;
  /** If true, `enforce` defaults to `loop` for volumes that do not set it. */
  readonly loopByDefault?: boolean;
  /** The layout for volumes that specify none. Default: `open`. */
  readonly layout?: VolumeLayout;
}

type Quota = Pick<ProjectQuota, 'limit' | 'forget'>;

export interface VolumeDirectories extends Required<VolumeBackend> {
  loops(): Promise<LoopVolumes>;
}

/**
 * A volume backend that stores volumes as directories under one root. All nodes on this host can reach them, so
 * `attach` and `detach` have nothing to do. The size is enforced by a project quota if the file system supports it, and
 * is otherwise only recorded. Volumes with `enforce: loop` get their own file system.
 */
export function volumeDirectories(root: string, options: VolumeDirectoriesOptions = {}): VolumeDirectories {
  return new Directories(root, options);
}

class Directories implements VolumeDirectories {
  readonly #root: string;
  readonly #hold: (volume: string) => () => void;
  readonly #loopByDefault: boolean;
  readonly #layout: VolumeLayout;
  #quota: Promise<Quota> | null;
  #loop: Promise<LoopVolumes> | null = null;

  constructor(root: string, options: VolumeDirectoriesOptions) {
    const { hold = () => () => {}, quota, loopByDefault = false, layout = 'open' } = options;
    this.#layout = layout;
    this.#loopByDefault = loopByDefault;
    this.#root = root;
    this.#hold = hold;
    this.#quota = quota === undefined ? null : Promise.resolve(quota);
  }

  readonly create: VolumeDirectories['create'] = async (volume) => {
    const path = this.#pathOf(volume.name);
    if (volume.block === true) throw new VolumeFault('infeasible', 'volumeMode Block is not supported');
    if (volume.copyOf !== null) await this.stage(volume.copyOf);
    if (volume.enforce === 'loop' || (volume.enforce === undefined && this.#loopByDefault)) {
      const { copyOf, sizeBytes, layout = this.#layout } = volume;
      const fill = (to: string): Promise<void> => (copyOf === null ? layOut(to, layout) : this.#fill(copyOf, to));
      await (await this.loops()).create(path, sizeBytes, fill);
      return { path, limit: 'file-system' };
    }
    await this.#makeDirectory(path, volume);
    if (await (await this.#quotas()).limit(path, volume.sizeBytes)) return { path, limit: 'project-quota' };
    if (volume.enforce !== 'quota') return { path, limit: 'none' };
    await removeTree(path);
    throw new VolumeFault(
      'infeasible',
      'parameter enforce is quota, but the file system of the data directory does not support project quotas',
    );
  };

  readonly delete: VolumeDirectories['delete'] = async (name) => {
    const path = this.#pathOf(name);
    const partial = await this.#isLoop(`${path}.partial`);
    if (partial || (await this.#isLoop(path))) await (await this.loops()).remove(path);
    else if ((await lstat(path).catch(() => null)) !== null) await (await this.#quotas()).forget(path);
    await removeTree(path);
  };

  readonly attach: VolumeDirectories['attach'] = async () => {};
  readonly detach: VolumeDirectories['detach'] = async () => {};

  readonly expand: VolumeDirectories['expand'] = async (name, sizeBytes) => {
    const path = this.#pathOf(name);
    if (await this.#isLoop(path)) await (await this.loops()).expand(path, sizeBytes);
    return true;
  };

  readonly growFileSystem: VolumeDirectories['growFileSystem'] = async (name, sizeBytes) => {
    const path = this.#pathOf(name);
    if (await this.#isLoop(path)) await (await this.loops()).growFileSystem(path);
    else await (await this.#quotas()).limit(path, sizeBytes);
  };

  readonly stage: VolumeDirectories['stage'] = async (name) => {
    if (NAME.test(name) && (await this.#isLoop(join(this.#root, name))))
      await (await this.loops()).stage(join(this.#root, name));
  };

  #pathOf(name: string): string {
    if (!NAME.test(name)) throw new Error(`volume name ${JSON.stringify(name)} is not a plain file name`);
    return join(this.#root, name);
  }

  /** Loads the code for loop volumes on first use, because few volumes are loop volumes. */
  loops(): Promise<LoopVolumes> {
    this.#loop ??= import('./loop-volumes.ts').then(({ LoopVolumes: Backend }) => new Backend());
    return this.#loop;
  }

  #quotas(): Promise<Quota> {
    this.#quota ??= import('./project-quota.ts').then(({ ProjectQuota: Backend }) => new Backend(this.#root));
    return this.#quota;
  }

  async #isLoop(path: string): Promise<boolean> {
    return (await lstat(`${path}.img`).catch(() => null)) !== null;
  }

  async #makeDirectory(path: string, { copyOf, layout = this.#layout }: NewVolume): Promise<void> {
    if (copyOf !== null) {
      const { copyTree } = await import('./copy-tree.ts');
      const there = await lstat(path).catch(() => null);
      if (there === null) await copyTree(this.#pathOf(copyOf), path, () => this.#hold(copyOf));
      return;
    }
    await mkdir(path, { recursive: true });
    await layOut(path, layout);
  }

  async #fill(copyOf: string, to: string): Promise<void> {
    const { copyContent } = await import('./copy-tree.ts');
    await copyContent(this.#pathOf(copyOf), to, () => this.#hold(copyOf));
  }
}

/** The volume backend for simulated pods. Its paths do not exist on disk. */
export const simulatedVolumeBackend: VolumeBackend = {
  create: async ({ name }) => ({ path: `/simulated/${name}` }),
  delete: async () => {},
  attach: async () => {},
  detach: async () => {},
  expand: async () => true,
  growFileSystem: async () => {},
};
