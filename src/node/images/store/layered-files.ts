import { closeSync, constants, fstatSync, lstatSync, openSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';

const MOST_LINKS = 40;
const LARGEST = 4 << 20;

/** A file in an image, with its path on the host. */
interface Layered {
  readonly path: string;
  readonly info: Stats;
}

const isHidden = (info: Stats): boolean => info.isCharacterDevice() && info.rdev === 0;

/**
 * Resolves a path in an image, given the image's layers top first. Symlinks resolve as in a container, and never lead
 * to a host file. If `itself` is true, a final symlink is not followed.
 *
 * Unlike overlayfs, this function ignores opaque whiteouts, the markers that hide all of a directory's content in lower
 * layers. Such markers are rare, and the function is used only to look up an image's users and volumes.
 */
export function findInLayers(layers: readonly string[], path: string, itself = false): Layered | null {
  const rest = path.split('/').filter((name) => name !== '');
  let done: string[] = [];
  for (let links = 0; rest.length > 0; ) {
    const name = rest.shift()!;
    if (name === '.') continue;
    if (name === '..') {
      done.pop();
      continue;
    }
    const found = lookUp(layers, [...done, name]);
    if (found === null) return null;
    if (found.info.isSymbolicLink() && !(itself && rest.length === 0)) {
      if (++links > MOST_LINKS) return null;
      const target = readlinkSync(found.path);
      if (target.startsWith('/')) done = [];
      rest.unshift(...target.split('/').filter((one) => one !== ''));
    } else done.push(name);
  }
  return done.length === 0 ? { path: layers[0]!, info: lstatSync(layers[0]!) } : lookUp(layers, done);
}

/**
 * Returns the file from the highest layer that has it. `names` are the path's components. Symlinks are not followed.
 */
function lookUp(layers: readonly string[], names: readonly string[]): Layered | null {
  for (const layer of layers) {
    let path = layer;
    for (const [at, name] of names.entries()) {
      path = join(path, name);
      const info = lstatSync(path, { throwIfNoEntry: false });
      if (info === undefined) break;
      if (isHidden(info)) return null;
      if (at === names.length - 1) return { path, info };
      // A non-directory in an upper layer hides the rest of the path.
      if (!info.isDirectory()) return null;
    }
  }
  return null;
}

/** Reads a text file from an image. Returns null if it is missing, not a regular file or too large. */
export function readInLayers(layers: readonly string[], path: string): string | null {
  const found = findInLayers(layers, path);
  if (found === null || !found.info.isFile() || found.info.size > LARGEST) return null;
  const file = openSync(found.path, constants.O_RDONLY | constants.O_NOFOLLOW);
  try {
    return fstatSync(file).isFile() ? readFileSync(file, 'utf8') : null;
  } finally {
    closeSync(file);
  }
}
