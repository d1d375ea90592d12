import type { OtherUsers } from '../runtimes/process/other-users.ts';
import type { NodeImage, PullRequest, ResolvedImage } from '../runtimes/runtime.ts';
import { RuntimeError } from '../runtimes/runtime.ts';
import { type ImageCatalog, parseReference } from './catalog.ts';
import type { ImageReference } from './reference.ts';
import { describeStandIn } from './stand-in.ts';
import type { StoredImage } from './store/image.ts';
import type { ImageStore } from './store/image-store.ts';
import { userOfImage } from './store/image-user.ts';
import { type FolderOwner, ownersOfImplied } from './store/implied-folders.ts';
import { readInLayers } from './store/layered-files.ts';
import { asArchived, ROOT } from './store/owners.ts';

export type PullPolicy = 'Always' | 'IfNotPresent' | 'Never';

/** The registries that Perdure may pull from. */
export interface Registries {
  mayPullFrom(reference: ImageReference): boolean;
  /** Pulls or updates an image. Throws RuntimeError ErrImagePull. */
  pull(reference: ImageReference, request: PullRequest | undefined): Promise<StoredImage>;
}

const uppermostFirst = (layers: readonly string[]): string[] => [...new Set(layers.toReversed())];

/** Upstream's limit on the images listed in Node status (`nodeStatusMaxImages`). */
const MOST_SHOWN = 50;

/**
 * Resolves images. Tries, in order: the user's catalog entries, the image store, an allowed registry, and a host binary
 * that substitutes for the image.
 */
export class ImageSource {
  readonly #catalog: ImageCatalog;
  readonly #store: ImageStore | null;
  readonly #registries: Registries | null;
  readonly #owners = new Map<string, readonly FolderOwner[]>();

  constructor(catalog: ImageCatalog, store: ImageStore | null, registries: Registries | null) {
    this.#catalog = catalog;
    this.#store = store;
    this.#registries = registries;
  }

  /** Finds or pulls the image named `text`. Throws a RuntimeError with the kubelet's reason, such as ErrImagePull. */
  async resolve(text: string, policy: PullPolicy, request?: PullRequest): Promise<ResolvedImage> {
    const reference = parseReference(text);
    const known = this.#catalog.find(reference);
    if (known !== null && known.entry.standIn === undefined) return known.image;
    const stored = this.#store?.find(reference) ?? null;
    const mayPull = policy !== 'Never' && this.#registries?.mayPullFrom(reference) === true;
    if (stored !== null && !(mayPull && policy === 'Always')) return this.#resolved(stored, reference, true);
    if (mayPull) return this.#resolved(await this.#registries!.pull(reference, request), reference, false);
    if (known !== null) return { ...known.image, standIn: await describeStandIn(text, known.entry.standIn!) };
    if (policy === 'Never') throw new RuntimeError('ErrImageNeverPull', `image "${text}" is not present`);
    throw this.#unpinned(reference) ?? this.#catalog.missing(reference, this.#findInOtherRegistry(reference));
  }

  /** Finds the same name and tag under another registry. For example, podman saves `orders:1` as `localhost/orders:1`. */
  #findInOtherRegistry({ normalised }: ImageReference): string | undefined {
    const tail = normalised.slice(normalised.lastIndexOf('/'));
    return this.#store?.list().find(({ name }) => name.endsWith(tail))?.name;
  }

  /** Returns an error if the store has this name, but not with the digest that the reference pins. */
  #unpinned({ normalised }: ImageReference): RuntimeError | null {
    const [name = '', digest] = normalised.split('@');
    const same = digest === undefined ? undefined : this.#store?.list().find((image) => image.name === name);
    if (same === undefined) return null;
    return new RuntimeError(
      'ErrImagePull',
      `image "${name}" is in the local store, but not with the requested digest. If it is the right image, add that name: perdure image load FILE --name ${normalised}`,
    );
  }

  #resolved(image: StoredImage, reference: ImageReference, present: boolean): ResolvedImage {
    const { User = '' } = image.config;
    const [name = ''] = (User ?? '').split(':');
    let user = 0;
    try {
      user = userOfImage(User ?? '', this.reader(image.layers)).uid;
    } catch {
      // Ignore an unknown image user for now. The error is reported when the container starts.
    }
    return {
      image: reference.normalised,
      imageId: image.digest === undefined ? image.id : `${reference.registry}/${reference.repository}@${image.digest}`,
      sizeBytes: image.sizeBytes,
      present,
      user,
      ...(name === '' || /^\d+$/.test(name) ? {} : { userName: name }),
      stored: { layers: image.layers, config: image.config },
    };
  }

  /**
   * Returns the directories of the layers, top layer first. An image can list a layer twice, but overlayfs rejects a
   * repeated directory, so only the topmost occurrence is kept.
   */
  paths(layers: readonly string[]): string[] {
    const store = this.#store;
    return store === null ? [] : uppermostFirst(layers).map((layer) => store.layerFiles(layer));
  }

  /**
   * Like `paths`, but for rootless containers with subordinate IDs. A rootless store cannot set file owners when it
   * unpacks a layer. So if a layer has files of users other than root, an extra directory is stacked above the layer,
   * with correctly owned copies of those files.
   */
  async pathsWithOwners(layers: readonly string[], others: OtherUsers): Promise<string[]> {
    const paths: string[] = [];
    for (const layer of uppermostFirst(layers)) {
      const owned = await this.#store?.owned(layer, others);
      paths.push(...(owned ? [owned] : []), ...this.paths([layer]));
    }
    return paths;
  }

  /**
   * Returns a function that maps a layer file's host path to the UID and GID that the image gives the file. A rootless
   * store needs this, because its files on disk do not have their real owners.
   */
  ownerOf(layers: readonly string[]): (path: string) => readonly [number, number] {
    const known = layers.map((layer) => ({
      folder: `${this.paths([layer])[0]}/`,
      owners: this.#store?.ownersIn(layer),
    }));
    return (path) => {
      const layer = known.find(({ folder }) => path.startsWith(folder));
      return layer?.owners?.get(asArchived(path.slice(layer.folder.length))) ?? ROOT;
    };
  }

  /**
   * Returns the directories that an overlay of these layers would show with the wrong owner or mode. For example, if a
   * layer's archive has `tmp/file` but no entry for `tmp`, unpacking creates `tmp` with a default owner and mode. In
   * the overlay, these defaults hide the real owner and mode of `tmp` in a lower layer. The result is cached.
   */
  owners(layers: readonly string[]): readonly FolderOwner[] {
    const key = layers.join();
    let found = this.#owners.get(key);
    const store = this.#store;
    if (found === undefined && store !== null) {
      const folders = uppermostFirst(layers).map((layer) => ({
        path: store.layerFiles(layer),
        implied: new Set(store.impliedIn(layer)),
        owners: store.ownersIn(layer),
      }));
      found = ownersOfImplied(folders);
      this.#owners.set(key, found);
    }
    return found ?? [];
  }

  /** Returns a function that reads text files from an image. */
  reader(layers: readonly string[]): (path: string) => string | null {
    const paths = this.paths(layers);
    return (path) => (paths.length === 0 ? null : readInLayers(paths, path));
  }

  /** The images for Node status: the largest ones, each with its names. */
  list(): NodeImage[] {
    const byId = new Map<string, { names: Set<string>; sizeBytes: number }>();
    for (const { id, name, digest, sizeBytes } of this.#store?.list() ?? []) {
      const one = byId.get(id) ?? { names: new Set<string>(), sizeBytes };
      if (digest !== undefined) one.names.add(`${name.replace(/@.*$/, '').replace(/:[^/:]+$/, '')}@${digest}`);
      one.names.add(name);
      byId.set(id, one);
    }
    return [...byId.values()]
      .sort((a, b) => b.sizeBytes - a.sizeBytes)
      .slice(0, MOST_SHOWN)
      .map(({ names, sizeBytes }) => ({ names: [...names].slice(0, 5), sizeBytes }));
  }

  /** Removes every image that no container uses. Returns the number of bytes freed. */
  async reclaim(): Promise<number> {
    return (await this.#store?.remove(this.#store.unused().map(({ name }) => name))) ?? 0;
  }
}
