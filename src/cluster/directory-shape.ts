import { lstatSync, readdirSync, realpathSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { parsedObject } from '../base/json.ts';
import { isInside } from '../host/paths.ts';
import { removeTreeSync } from '../node/runtimes/process/others-files.ts';
import { readIfThere } from './durable-file.ts';
import { mountPoints } from './mounts.ts';

/**
 * Describes a directory entry that Perdure creates. `file` is a single file. `tree` is a directory that belongs
 * entirely to Perdure. `Names` is a directory in which only the listed names belong to Perdure.
 */
type Shape = 'file' | 'tree' | Names;
type Names = readonly (readonly [name: RegExp, shape: Shape])[];

export const MARK = 'perdure.json';
const STORE: Shape = [[/^(data|lock)\.mdb$/, 'file']];
const VOLUMES: Shape = [[/^(pvc|snapshot)-[0-9a-f-]{36}(\.partial)?(\.img|\.grows)?$/, 'tree']];
const NODE: Shape = [[/^(containers|layers|logs|pods|positions|sandboxes|volumes)$/, 'tree']];
const DIRECTORY: Names = [
  [/^(credentials|network|state)\.json(\.tmp)?$/, 'file'],
  [/^((kubeconfig|faults)(\.tmp)?|lock|perdure\.log)$/, 'file'],
  [/^store$/, STORE],
  [/^volumes$/, VOLUMES],
  [/^images$/, 'tree'],
  [/^nodes$/, [[/^[a-z0-9][a-z0-9.-]*$/, NODE]]],
  // Entries are deleted in the order of this list. The marker file comes last, so that the directory is still
  // recognized as Perdure's until everything else is gone.
  [/^perdure\.json(\.tmp)?$/, 'file'],
];

/** Entries that the file system itself creates. */
const FILE_SYSTEM_ENTRIES = ['lost+found'];

/** Lists a directory, or returns null if it does not exist. */
export function entriesOf(path: string): string[] | null {
  try {
    return readdirSync(path).filter((name) => !FILE_SYSTEM_ENTRIES.includes(name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/** Returns the entries that Perdure did not create. */
export const foreignIn = (names: readonly string[]): string[] =>
  names.filter((name) => !DIRECTORY.some(([ours]) => ours.test(name)));

/**
 * Whether a directory was created by the first release, which wrote no marker file. File names are not enough, since
 * many projects have a `credentials.json`, so the contents are checked. The directory may also hold user files.
 */
export function isFirstRelease(path: string, names: readonly string[]): boolean {
  const read = (name: string): string | null => (names.includes(name) ? readIfThere(join(path, name)) : null);
  const credentials = parsedObject(read('credentials.json'));
  const state = parsedObject(read('state.json'));
  const signs = [
    credentials !== null && 'authority' in credentials && 'administratorToken' in credentials,
    state !== null && 'startTicks' in state && 'dataDir' in state,
    read('kubeconfig')?.includes('name: perdure-admin') === true,
    entriesOf(join(path, 'store'))?.includes('data.mdb') === true,
  ].filter(Boolean).length;
  // After an interrupted start or a power loss, the files checked above may be missing. So also look for Perdure's lock
  // file and log.
  const begun =
    /^\d+ \d+/.test(read('lock') ?? '') || /^(\S+Z (info|warn|error) |perdure: |$)/.test(read('perdure.log') ?? '-');
  return signs > 1 || (foreignIn(names).length === 0 && (signs > 0 || begun));
}

/**
 * Deletes the files that Perdure created, and returns the entries that remain, such as user files and mount points. A
 * directory that ends up empty is removed too, unless it is a symlink, a mount point or the home directory.
 */
export function clearDirectory(path: string): string[] {
  const root = realpathSync(path);
  const mounts = mountPoints();
  const left: string[] = [];
  const clear = (at: string, shape: Names): void => {
    const order = (name: string): number => shape.findIndex(([ours]) => ours.test(name));
    const names = readdirSync(join(root, at)).sort((a, b) => order(a) - order(b));
    for (const name of names) {
      const inner = join(at, name);
      const full = join(root, inner);
      const below = shape[order(name)]?.[1];
      const info = lstatSync(full);
      if (below === 'file' && !info.isDirectory()) rmSync(full);
      else if (below === 'tree' && !mounts.some((mount) => isInside(mount, full))) removeTreeSync(full);
      // `statSync` follows symlinks, because the user may have linked this directory to another disk. Keep such a link,
      // and delete only Perdure's files behind it.
      else if (typeof below === 'object' && statSync(full).isDirectory()) {
        clear(inner, below);
        if (info.isSymbolicLink() || !removed(full)) left.push(inner);
      } else if (!FILE_SYSTEM_ENTRIES.includes(name)) left.push(inner);
    }
  };
  clear('', DIRECTORY);
  if (!lstatSync(path).isSymbolicLink() && root !== homedir()) removed(root);
  return left.filter((name) => !left.some((other) => other !== name && isInside(other, name)));
}

/** Removes a directory. Returns false if it is not empty or is a mount point. */
function removed(path: string): boolean {
  try {
    rmdirSync(path);
    return true;
  } catch (error) {
    if (!['ENOTEMPTY', 'EEXIST', 'EBUSY', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? ''))
      throw error;
    return false;
  }
}
