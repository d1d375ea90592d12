import { createHash, randomBytes } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { parsedObject } from '../../../base/json.ts';
import { processStat, requireBoot } from '../../../host/proc.ts';
import type { OtherUsers } from '../../runtimes/process/other-users.ts';
import type { ImageReference } from '../reference.ts';
import type { StoredImage } from './image.ts';
import { LAYER_LIMITS, type LayerLimits } from './layer-records.ts';
import type { Owners } from './owners.ts';
import { deleteTree, giveToOwners, type Helper, syncFolder, unpackLayer } from './unpack.ts';

/** The metadata stored next to a layer. */
interface LayerNote {
  readonly bytes: number;
  readonly files: number;
  readonly implied?: readonly string[];
  /**
   * The host's boot ID when the layer was written. The field is removed once the layer is synced to disk. An ID from an
   * earlier boot therefore means that the host rebooted before a sync was recorded, so the layer may have lost files.
   */
  readonly boot?: string;
}

const hex = (digest: string): string => digest.slice(digest.indexOf(':') + 1);
const ticksOf = (pid: number): string => processStat(pid)?.[19] ?? '0';

/** An image's name in the store: by tag, or by digest if it has no tag. */
export function nameOf({ registry, repository, tag, normalised }: ImageReference): string {
  return tag === '' ? normalised : `${registry}/${repository}:${tag}`;
}

const digestOf = ({ normalised }: ImageReference): string | null => {
  const at = normalised.indexOf('@');
  return at < 0 ? null : normalised.slice(at + 1);
};
/**
 * Returns `{ digest }` for a reference such as `app@sha256:…`, and otherwise `{}`. An image that the user loads under
 * such a name is stored with the digest from the name.
 */
export const pinnedTo = (reference: ImageReference): { readonly digest?: string } => {
  const digest = digestOf(reference);
  return digest === null ? {} : { digest };
};
const repositoryOf = (name: string): string => name.replace(/@.*$/, '').replace(/:[^/:]+$/, '');

/** Adds the layers of a new image, and protects them from garbage collection until the image itself is stored. */
export interface Adding {
  /** Whether the layer is already present. Also protects it from garbage collection. */
  has(layer: string): boolean;
  /** Unpacks a layer unless it is present. Throws if the archive does not match the digest. */
  layer(digest: string, open: () => AsyncIterable<Buffer>): Promise<void>;
}

/**
 * Stores images and layers in a directory. `names/` has a file for each image name, and `layers/` a directory for each
 * layer, shared by all images and containers. Several processes may use the store at once. Layers and names appear
 * atomically. The unfinished work of a killed process stays in `work/` until a later sweep removes it.
 */
export class ImageStore {
  readonly directory: string;
  readonly #clock: Clock;
  readonly #helper: Helper;
  readonly #limits: LayerLimits;
  /** Returns the layers of each image that a container uses. */
  readonly #used: () => Iterable<readonly string[]>;
  readonly #unpacking = new Map<string, Promise<void>>();
  #syncing: Promise<void> = Promise.resolve();

  constructor(options: {
    readonly directory: string;
    readonly clock: Clock;
    readonly helper: Helper;
    readonly used: () => Iterable<readonly string[]>;
    readonly limits?: LayerLimits;
  }) {
    this.directory = options.directory;
    this.#clock = options.clock;
    this.#helper = options.helper;
    this.#used = options.used;
    this.#limits = options.limits ?? LAYER_LIMITS;
  }

  /** The directory that holds a layer's files. */
  layerPath(layer: string): string {
    return join(this.directory, 'layers', hex(layer));
  }

  /** Like `layerPath`, but follows the link if the layer is a symlink into another store. */
  layerFiles(layer: string): string {
    const path = this.layerPath(layer);
    return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true ? readlinkSync(path) : path;
  }

  /**
   * Returns the directories that the layer's archive only implies, such as `tmp` if it has an entry for `tmp/file` but
   * none for `tmp`. The layer specifies no owner or mode for them.
   */
  impliedIn(layer: string): readonly string[] {
    return this.#note(layer)?.implied ?? [];
  }

  find(reference: ImageReference): StoredImage | null {
    const digest = digestOf(reference);
    const named = this.#read(this.#nameFile(nameOf(reference)));
    if (named !== null && (digest === null || named.digest === digest)) return this.#complete(named);
    if (digest === null) return null;
    const repository = `${reference.registry}/${reference.repository}`;
    const same = this.list().find((image) => image.digest === digest && repositoryOf(image.name) === repository);
    return same === undefined ? null : this.#complete(same);
  }

  /** Returns the image if all its layers are intact, or null if one may have been lost, as in a power failure. */
  #complete(image: StoredImage): StoredImage | null {
    return image.layers.every((layer) => this.#isWhole(layer)) ? image : null;
  }

  #isWhole(layer: string): boolean {
    const note = this.#note(layer);
    return (
      note !== null && (note.boot === undefined || note.boot === requireBoot()) && existsSync(this.layerPath(layer))
    );
  }

  #note(layer: string): LayerNote | null {
    return parsedObject<LayerNote>(this.#text(`${this.layerPath(layer)}.json`)) as LayerNote | null;
  }

  /** Resolves once everything added so far is synced to disk. */
  settled(): Promise<void> {
    return this.#syncing;
  }

  /** Syncs new layers in the background, so that containers can start without waiting. */
  #syncLater(): void {
    const waiting = this.#names('layers')
      .filter((name) => name.endsWith('.json'))
      .map((name) => name.slice(0, -'.json'.length))
      .filter((layer) => this.#note(layer)?.boot === requireBoot());
    if (waiting.length === 0) return;
    this.#syncing = this.#syncing.then(async () => {
      await syncFolder(join(this.directory, 'layers'), this.#helper);
      for (const layer of waiting) {
        const { boot: _, ...note } = this.#note(layer) ?? {};
        if ('bytes' in note) this.#write(`${this.layerPath(layer)}.json`, JSON.stringify(note));
      }
    });
    this.#syncing.catch(() => undefined);
  }

  /** Lists the images, sorted by name. */
  list(): StoredImage[] {
    return this.#names('names')
      .map((file) => this.#read(join(this.directory, 'names', file)))
      .filter((image) => image !== null)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Adds the images that `make` returns. `make` must add all their layers first, or throw. */
  async add(
    make: (adding: Adding) => Promise<readonly Omit<StoredImage, 'addedAt' | 'sizeBytes'>[]>,
  ): Promise<StoredImage[]> {
    const work = this.#begin();
    const keep = (layer: string): void => writeFileSync(join(work, `${hex(layer)}.kept`), '');
    const has = (layer: string): boolean => {
      keep(layer);
      return this.#isWhole(layer);
    };
    try {
      const images = await make({
        has,
        layer: async (digest, open) => {
          if (!has(digest)) await this.#unpackOnce(digest, open);
        },
      });
      const added = images.map((image) =>
        this.#save({ ...image, sizeBytes: this.#sizeOf(image.layers), addedAt: this.#clock.now() }),
      );
      this.#syncLater();
      return added;
    } finally {
      await this.#delete(work);
    }
  }

  /**
   * Creates a work directory. Its name identifies the current process, so that `#sweep` does not delete the directory
   * while the process is running.
   */
  #begin(): string {
    const owner = `${process.pid}.${ticksOf(process.pid)}`;
    const work = join(this.directory, 'work', `${owner}.${randomBytes(6).toString('hex')}`);
    mkdirSync(work, { recursive: true, mode: 0o700 });
    return work;
  }

  #save(image: StoredImage): StoredImage {
    this.#write(this.#nameFile(image.name), JSON.stringify(image));
    return image;
  }

  /** Unpacks a layer. If this store is already unpacking the same layer, waits for that to finish instead. */
  async #unpackOnce(digest: string, open: () => AsyncIterable<Buffer>): Promise<void> {
    let running = this.#unpacking.get(digest);
    if (running === undefined) {
      const work = this.#begin();
      running = this.#unpack(digest, open(), join(work, 'layer')).finally(() => {
        this.#unpacking.delete(digest);
        return this.#delete(work);
      });
      this.#unpacking.set(digest, running);
    }
    await running;
  }

  async #unpack(digest: string, source: AsyncIterable<Buffer>, folder: string): Promise<void> {
    mkdirSync(folder);
    chmodSync(folder, 0o755);
    const found = await unpackLayer(source, folder, this.#helper, this.#limits);
    if (found.digest !== digest) throw new Error(`a layer has the digest ${found.digest}, expected ${digest}`);
    mkdirSync(join(this.directory, 'layers'), { recursive: true, mode: 0o700 });
    const { bytes, files, implied } = found;
    const note: LayerNote = { bytes, files, implied, boot: requireBoot() };
    // Remove any incomplete earlier copy.
    if (!this.#isWhole(digest)) await this.#deleteLayer(digest);
    this.#write(`${this.layerPath(digest)}.json`, JSON.stringify(note));
    try {
      renameSync(folder, this.layerPath(digest));
    } catch (error) {
      // The error is harmless if another process has unpacked the same layer in the meantime.
      if (!existsSync(this.layerPath(digest))) throw error;
    }
    if (!this.#helper.root && found.owners.size > 0)
      this.#write(`${this.#ownedPath(digest)}.json`, JSON.stringify({ owners: [...found.owners] }));
  }

  #ownedPath(layer: string): string {
    return join(this.directory, 'owned', hex(layer));
  }

  /**
   * Returns the file owners that a layer's archive specified. Without root, unpacking cannot set them, so they are
   * recorded separately. Returns null when Perdure runs as root, because the files on disk then have their real owners.
   */
  ownersIn(layer: string): Owners | null {
    if (this.#helper.root) return null;
    const text = this.#text(`${this.#ownedPath(layer)}.json`);
    return new Map(parsedObject<{ owners: [string, [number, number]][] }>(text)?.owners ?? []);
  }

  /**
   * Returns a directory with copies of the layer's files that belong to non-root users. A rootless Perdure unpacks
   * every file as its own user, so those files have the wrong owner in the layer itself. Each copy belongs to the
   * subordinate host ID of its real owner.
   *
   * The directory is created on first use. Returns null if the layer has no such files, or was stored by a Perdure
   * release that did not record owners.
   */
  async owned(layer: string, others: OtherUsers): Promise<string | null> {
    const path = this.#ownedPath(layer);
    if (existsSync(path)) return path;
    const owners = this.ownersIn(layer);
    if (owners === null || owners.size === 0) return null;
    const work = this.#begin();
    const folder = join(work, 'owned');
    try {
      mkdirSync(folder);
      chmodSync(folder, statSync(this.layerPath(layer)).mode & 0o7777);
      await giveToOwners(this.layerFiles(layer), folder, owners, this.#helper, others);
      // Another caller may have created the directory in the meantime.
      if (!existsSync(path)) renameSync(folder, path);
    } finally {
      await this.#delete(work);
    }
    return path;
  }

  async #deleteLayer(layer: string): Promise<void> {
    for (const path of [this.layerPath(layer), this.#ownedPath(layer)]) {
      rmSync(`${path}.json`, { force: true });
      await this.#delete(path);
    }
  }

  #sizeOf(layers: readonly string[]): number {
    return layers.map((layer) => this.#note(layer)?.bytes ?? 0).reduce((sum, bytes) => sum + bytes, 0);
  }

  /**
   * Removes the given image names, and then deletes the layers that no remaining image or container uses. Returns the
   * number of bytes freed.
   */
  async remove(names: readonly string[]): Promise<number> {
    for (const name of names) rmSync(this.#nameFile(name), { force: true });
    return this.#sweep();
  }

  /** The images that no container uses. */
  unused(): StoredImage[] {
    const used = new Set([...this.#used()].map((layers) => layers.join()));
    return this.list().filter(({ layers }) => !used.has(layers.join()));
  }

  async #sweep(): Promise<number> {
    let freed = 0;
    for (const name of this.#names('work')) {
      const [pid = '', ticks] = name.split('.');
      if (ticksOf(Number(pid)) !== ticks) await this.#delete(join(this.directory, 'work', name));
    }
    const wanted = (): Set<string> =>
      new Set(
        [
          ...this.list().flatMap(({ layers }) => layers),
          ...[...this.#used()].flat(),
          ...this.#names('work').flatMap((name) =>
            this.#names('work', name).map((file) => file.replace(/\.kept$/, '')),
          ),
        ].map(hex),
      );
    // Older Perdure releases deleted a layer without deleting its entries in the `owned` directory. Remove those
    // entries.
    for (const layer of this.#names('owned').map((name) => name.replace('.json', '')))
      if (!existsSync(this.layerPath(layer))) await this.#deleteLayer(layer);
    for (const layer of this.#names('layers').filter((name) => !name.endsWith('.json'))) {
      if (wanted().has(layer)) continue;
      const gone = join(this.directory, 'work', `0.gone.${randomBytes(6).toString('hex')}`);
      mkdirSync(join(this.directory, 'work'), { recursive: true, mode: 0o700 });
      const path = join(this.directory, 'layers', layer);
      renameSync(path, gone);
      // Undo the rename if another process has started using the layer since the check above.
      if (wanted().has(layer)) {
        renameSync(gone, path);
        continue;
      }
      freed += this.#sizeOf([layer]);
      await this.#deleteLayer(layer);
      await this.#delete(gone);
    }
    return freed;
  }

  async #delete(folder: string): Promise<void> {
    if (existsSync(folder)) await deleteTree(folder, this.#helper);
  }

  #nameFile(name: string): string {
    return join(this.directory, 'names', `${createHash('sha256').update(name).digest('hex')}.json`);
  }

  #names(...folder: readonly string[]): string[] {
    const path = join(this.directory, ...folder);
    return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(path) : [];
  }

  #text(path: string): string | null {
    try {
      return readFileSync(path, 'utf8');
    } catch {
      return null;
    }
  }

  #read(path: string): StoredImage | null {
    const image = parsedObject<StoredImage>(this.#text(path));
    return image !== null && Array.isArray(image.layers) ? (image as StoredImage) : null;
  }

  #write(path: string, text: string): void {
    mkdirSync(join(path, '..'), { recursive: true, mode: 0o700 });
    const half = `${path}.${randomBytes(6).toString('hex')}.tmp`;
    writeFileSync(half, text, { mode: 0o600 });
    renameSync(half, path);
  }
}
