import { lstatSync } from 'node:fs';
import { join } from 'node:path';

type Owner = readonly [uid: number, gid: number];

/** The owners of a layer's files, by Latin-1 path (one character per byte). Unlisted files belong to root. */
export type Owners = ReadonlyMap<string, Owner>;

export const ROOT: Owner = [0, 0];

/** Converts a Latin-1 archive path to a UTF-8 string for Node.js. */
export const asText = (path: string): string => Buffer.from(path, 'latin1').toString('utf8');

/** The inverse of `asText`. */
export const asArchived = (path: string): string => Buffer.from(path).toString('latin1');

/**
 * Yields the path and owner of each non-root-owned file in a layer. A file's parent directories are yielded before the
 * file, even if root owns them.
 */
export function* filesOfOthers(layer: string, owners: Owners): Generator<{ path: string; owner: Owner }> {
  const visited = new Map<string, boolean>();
  const visit = function* (path: string): Generator<{ path: string; owner: Owner }, boolean> {
    const known = visited.get(path);
    if (known !== undefined) return known;
    const slash = path.lastIndexOf('/');
    // Skip the file unless each parent is a real directory. A parent may be a symlink, or may have been replaced by a
    // later archive entry.
    const isFolder = (slash < 0 || (yield* visit(path.slice(0, slash)))) && kindOf(join(layer, asText(path)));
    visited.set(path, isFolder === 'folder');
    if (isFolder !== false) yield { path: asText(path), owner: owners.get(path) ?? ROOT };
    return isFolder === 'folder';
  };
  for (const path of owners.keys()) yield* visit(path);
}

function kindOf(path: string): 'folder' | 'file' | false {
  try {
    const info = lstatSync(path);
    // Skip character devices. In a layer they are whiteouts, which mark deleted files.
    if (info.isCharacterDevice()) return false;
    return info.isDirectory() ? 'folder' : 'file';
  } catch {
    return false;
  }
}
