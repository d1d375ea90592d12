// Helpers for file paths on the host, in the host's own path syntax. For paths inside containers and archives, use
// `posix` from node:path instead.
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
