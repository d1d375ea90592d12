import { lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { privateIn } from './hidden.ts';
import { type HostMount, isUnder, mountsToShow } from './host-mounts.ts';
import type { Step } from './steps.ts';
import type { WritableLayer } from './writable-layers.ts';

/** These directories are never taken from the host, because a container mounts its own. */
const OWN = ['/proc', '/sys', '/dev'];
/** The host's /boot is left out. Containers do not need it, and its file system often does not support links. */
const BOOT = '/boot';

/** A container root built from overlays on the host's file systems. */
interface HostRoot {
  readonly steps: readonly Step[];
  /** The name of each overlay, by its mount path. */
  readonly layers: ReadonlyMap<string, string>;
}

const isDirectory = (path: string): boolean => {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
};

/**
 * Builds a container's root file system from the host's files, when Perdure runs as root. The host's `/` and each file
 * system mounted below it get one overlay each. Device files in these overlays work only in a `privileged` container.
 */
export function hostRoot(
  mounts: readonly HostMount[],
  hidden: readonly string[],
  privileged: boolean,
  writable: WritableLayer,
): HostRoot {
  const { options } = writable;
  const devices = privileged ? '' : 'd';
  const layers = new Map([['/', '0']]);
  const steps: Step[] = [['overlay', '0', '/', options, 0, devices, ['/']]];
  for (const { path, files } of mountsToShow(mounts, [...OWN, BOOT, ...hidden])) {
    if (!files) continue;
    if (!isDirectory(path)) {
      steps.push(['bind', path, '', path, 'ro']);
      continue;
    }
    const name = String(layers.size);
    layers.set(path, name);
    steps.push(['overlay', name, path, options, 1, devices, [path]]);
  }
  for (const { path, isDirectory } of privileged ? [] : privateIn('/etc'))
    if (!isUnder(path, hidden)) steps.push(isDirectory ? writable.emptyAt(path, 0o755, 'sdk') : ['remove', path]);
  return { steps, layers };
}

/** Builds a container's root file system from an image's layers (top first) and the container's writable layer. */
export function rootOfImage(layers: readonly string[], privileged: boolean, writable: WritableLayer): Step[] {
  // An image may have no files at all.
  if (layers.length === 0) return [writable.emptyAt('/', 0o755, 'k')];
  return [['overlay', '0', '/', writable.options, 0, privileged ? '' : 'd', layers]];
}

/**
 * Builds a rootless container's root file system from the host's files. In a user namespace, the kernel refuses an
 * overlay on a directory with mounts below it, because the overlay would expose the files that those mounts hide. Such
 * directories are recreated, and their entries are added one by one.
 */
export function rootOfUser(mounts: readonly HostMount[], hidden: readonly string[], writable: WritableLayer): HostRoot {
  const layers = new Map<string, string>();
  const steps: Step[] = [writable.emptyAt('/', 0o755, 'k')];
  const skipped = new Set([
    ...[...OWN, BOOT, '/lost+found', ...hidden],
    ...mounts.filter(({ files }) => !files).map(({ path }) => path),
  ]);
  const show = (path: string): void => {
    if (skipped.has(path)) return;
    const info = lstatSync(path, { throwIfNoEntry: false });
    if (info === undefined) return;
    if (info.isSymbolicLink()) {
      steps.push(['link', readlinkSync(path), path]);
    } else if (!info.isDirectory()) {
      if (info.isFile()) steps.push(['bind', path, '', path, 'ro']);
    } else if (mounts.some((mount) => mount.path.startsWith(`${path}/`))) {
      steps.push(['mkdir', path, '755']);
      for (const name of namesIn(path)) show(join(path, name));
    } else {
      const name = String(layers.size);
      layers.set(path, name);
      steps.push(['overlay', name, path, writable.options, 1, 'd', [path]]);
    }
  };
  for (const name of namesIn('/')) if (isDirectory(join('/', name))) show(join('/', name));
  return { steps, layers };
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

const MOST_LINKS = 40;

/** Resolves a container path using the symlinks of the host, whose files the container sees. */
function withoutLinks(path: string): string {
  let done = '';
  const rest = path.split('/');
  for (let links = 0; rest.length > 0; ) {
    const name = rest.shift()!;
    if (name === '' || name === '.') continue;
    if (name === '..') {
      done = done.slice(0, done.lastIndexOf('/'));
      continue;
    }
    const next = `${done}/${name}`;
    let target: string;
    try {
      target = readlinkSync(next);
    } catch {
      done = next;
      continue;
    }
    if (++links > MOST_LINKS) return path;
    if (target.startsWith('/')) done = '';
    rest.unshift(...target.split('/'));
  }
  return done === '' ? '/' : done;
}

/**
 * Returns the steps that create mount points and files directly in the overlays' upper layers. A rootless container
 * cannot create them through the mounted overlay, because it may not write to the host's root-owned directories.
 */
export function upperSteps(
  { layers }: HostRoot,
  targets: readonly { readonly path: string; readonly directory: boolean }[],
): Step[] {
  return targets.flatMap(({ path, directory }): Step[] => {
    const real = withoutLinks(path);
    const layer = [...layers.keys()].find((candidate) => real.startsWith(`${candidate}/`));
    if (layer === undefined) return [];
    return [['upper', `${layers.get(layer)}/${relative(layer, real)}`, directory ? 'd' : 'f']];
  });
}
