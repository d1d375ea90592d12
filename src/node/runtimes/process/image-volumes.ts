import { chmodSync, copyFileSync, lchownSync, mkdirSync, readdirSync, readlinkSync, symlinkSync } from 'node:fs';
import { join, normalize } from 'node:path';
import type { FolderOwner } from '../../images/store/implied-folders.ts';
import { findInLayers } from '../../images/store/layered-files.ts';
import type { MountSpec } from '../runtime.ts';

/** The files of an image. */
interface Source {
  /** The layer directories, top first. */
  readonly layers: readonly string[];
  /** The directories whose owner or mode differs from the top layer's. */
  readonly owners: readonly FolderOwner[];
  /** Whether this process is root and can chown files. */
  readonly root: boolean;
  /**
   * Looks up a file's UID and GID in the image, given its path on the host. Used in rootless mode, where files cannot
   * be chowned from the host. The owners are applied later, inside the container.
   */
  readonly ownerOf: ((path: string) => readonly [number, number]) | null;
}

/** The volume mounts, and the owners to give their files inside the container. */
interface ImageVolumes {
  readonly mounts: readonly MountSpec[];
  readonly owners: readonly FolderOwner[];
}

/** Recursively copies a path of an image, as its containers see it. */
function copy(source: Source, path: string, to: string, owners: FolderOwner[]): void {
  const { layers } = source;
  const found = findInLayers(layers, path, true);
  const info = source.owners.find((folder) => normalize(`/${folder.path}/`) === normalize(`/${path}/`)) ?? found?.info;
  const own = (): void => {
    if (source.root && info !== undefined) lchownSync(to, info.uid, info.gid);
    if (source.ownerOf === null || found === null || found.info.isSymbolicLink()) return;
    const [uid, gid] = source.ownerOf(found.path);
    if (uid !== 0 || gid !== 0) owners.push({ path, mode: found.info.mode & 0o7777, uid, gid });
  };
  if (found === null || found.info.isDirectory()) {
    mkdirSync(to, { recursive: true });
    own();
    chmodSync(to, (info?.mode ?? 0o755) & 0o7777);
    const names = new Set(
      layers.flatMap((layer) => {
        const one = findInLayers([layer], path);
        return one?.info.isDirectory() === true ? readdirSync(one.path) : [];
      }),
    );
    for (const name of names)
      if (findInLayers(layers, join(path, name), true) !== null) copy(source, join(path, name), join(to, name), owners);
  } else if (found.info.isFile()) {
    copyFileSync(found.path, to);
    own();
    chmodSync(to, found.info.mode & 0o7777);
  } else if (found.info.isSymbolicLink()) {
    symlinkSync(readlinkSync(found.path), to);
    own();
  }
}

/**
 * Creates the volumes that an image declares (VOLUME) and the pod does not mount. Each is a directory on disk, filled
 * with the image's content at that path and removed with the container.
 */
export function imageVolumes(
  wanted: readonly string[],
  source: Source,
  given: readonly MountSpec[],
  directory: string,
): ImageVolumes {
  const owners: FolderOwner[] = [];
  const places = new Set(given.map(({ containerPath }) => normalize(`${containerPath}/`)));
  const mounts = wanted
    .map((path) => normalize(`/${path}/`))
    .filter((path) => path !== '/' && !places.has(path))
    .map((path, index) => {
      const hostPath = join(directory, 'volumes', String(index));
      mkdirSync(join(directory, 'volumes'), { recursive: true });
      copy(source, path, hostPath, owners);
      return { hostPath, containerPath: path.slice(0, -1), readOnly: false };
    });
  return { mounts, owners };
}
