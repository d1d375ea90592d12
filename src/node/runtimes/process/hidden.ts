import { lstatSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isUnder } from './host-mounts.ts';

/** The top-level directories that host binaries need. A container mounts its own /proc, /sys and /dev. */
const SYSTEM = /^(s?bin|lib\w*|usr|etc|opt|var|nix|gnu|snap|proc|sys|dev|boot|lost\+found)$/;
/** Directories of the system that hold the data of the host's services and users. */
const DATA = ['/var/tmp', '/var/lib', '/var/log', '/var/backups', '/var/mail', '/var/spool', '/var/www', '/var/snap'];
/** Keys of other clusters. */
const CLUSTERS = ['/etc/kubernetes', '/etc/rancher'];

const entriesOf = (directory: string) => {
  try {
    return readdirSync(directory, { withFileTypes: true });
  } catch {
    return [];
  }
};

/**
 * Lists the host directories to hide from a container that runs a host binary: all but those of the system. The list
 * always covers Perdure's data directory.
 */
export function hiddenFrom(dataDirectory: string): string[] {
  const others = entriesOf('/').filter((entry) => entry.isDirectory() && !SYSTEM.test(entry.name));
  const hidden = [...new Set(['/tmp', '/run', ...others.map(({ name }) => `/${name}`), ...DATA, ...CLUSTERS])];
  const data = resolve(dataDirectory);
  return isUnder(data, hidden) ? hidden : [...hidden, data];
}

/** The files and directories below `directory` that the host's ordinary users may not read, such as keys. */
export function privateIn(directory: string): { readonly path: string; readonly isDirectory: boolean }[] {
  return entriesOf(directory).flatMap((entry) => {
    if (entry.isSymbolicLink()) return [];
    const path = join(directory, entry.name);
    const isPublic = ((lstatSync(path, { throwIfNoEntry: false })?.mode ?? 0o004) & 0o004) !== 0;
    if (!isPublic) return { path, isDirectory: entry.isDirectory() };
    return entry.isDirectory() ? privateIn(path) : [];
  });
}
