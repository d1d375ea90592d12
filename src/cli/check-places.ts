import { existsSync, realpathSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { isInside, withSlashes } from '../host/paths.ts';
import type { Place } from '../operations/check/index.ts';
import { KUSTOMIZATIONS } from './manifests.ts';

/**
 * Returns a file's path for a code scanning alert. Code scanning does not follow symbolic links, so they are resolved
 * here. The path is relative if the file is below the working directory, and absolute otherwise.
 */
function repositoryPath(file: string): string {
  const absolute = existsSync(file) ? realpathSync(file) : resolve(file);
  return withSlashes(isInside(absolute, process.cwd()) ? relative(process.cwd(), absolute) : absolute);
}

/**
 * Returns the repository file and line that a SARIF code scanning alert points to. An object that came from a pipe or a
 * cluster has no file, so its alert points to the file `fallback`.
 */
export function repositoryPlace(place: Place | undefined, fallback: string | undefined): Place | undefined {
  const stats = place && statSync(place.file, { throwIfNoEntry: false });
  if (place && stats?.isFile()) return { ...place, file: repositoryPath(place.file) };
  // The object may have been built from a directory by kustomize. Its line number then refers to kustomize's output,
  // which is not on disk. Point to the first line of the directory's kustomization file instead.
  const kustomization =
    place && stats?.isDirectory() ? KUSTOMIZATIONS.map((name) => join(place.file, name)).find(existsSync) : undefined;
  const file = kustomization ?? fallback;
  return file === undefined ? undefined : { file: repositoryPath(file), line: 1 };
}
