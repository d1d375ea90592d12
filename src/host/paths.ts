// Paths of this host. Paths in containers and archives always use node:path's `posix`.
import path, { type PlatformPath } from 'node:path';

/** Whether `inner` is `directory` or below it. Links are not resolved. */
export function isInside(inner: string, directory: string, flavour: PlatformPath = path): boolean {
  const relative = flavour.relative(directory, inner);
  return relative !== '..' && !relative.startsWith(`..${flavour.sep}`) && !flavour.isAbsolute(relative);
}

/** Converts a path to use `/` as the separator, as URIs and Git do. */
export const withSlashes = (text: string, { sep }: PlatformPath = path): string => text.replaceAll(sep, '/');

/** Whether a command names a file, and is therefore not looked up in PATH. */
export const hasSeparator = (command: string, flavour: PlatformPath = path): boolean =>
  withSlashes(command, flavour).includes('/');
