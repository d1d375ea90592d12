// Finds the parts of a database that are stored apart from the rest of its data directory: what is mounted inside that
// directory, and a log that has its own directory.

import { posix } from 'node:path';
import type { DataParts } from '../base/data-policy.ts';
import { isSamePath, isWithin, type Mount, outlivesPod, storedAt } from '../base/facts/lasting.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import { configuredIn } from '../databases/directories.ts';

const NAME_OF_SETTINGS = /conf|cnf|cert|crt|tls|ssl|secret|key|pem|acl|ya?ml|json|properties|script/i;

/** A data directory, and the container and pod template in which it is used. */
interface MountedDirectory {
  readonly directory: string;
  readonly container: Container;
  readonly set: StatefulSet;
}

/** Returns where a container path is stored: the persistent volume, followed by the path within that volume. */
export function placeOf(path: string, container: Container, set: StatefulSet): string | undefined {
  const stored = storedAt(path, container);
  return stored && outlivesPod(stored.volume, set) ? posix.join(stored.volume, stored.path) : undefined;
}

/** Whether a mount supplies settings, such as a pg_hba.conf from a ConfigMap. */
function suppliesSettings({ name, mountPath }: Mount, { directory, set }: MountedDirectory): boolean {
  const volume = set.spec.template.spec.volumes?.find((each) => each.name === name);
  const source = volume?.configMap ?? volume?.secret ?? volume?.projected;
  return source !== undefined && NAME_OF_SETTINGS.test(posix.relative(directory, mountPath));
}

/** The paths, relative to the data directory, at which a mount hides what the directory's own volume has. */
function coveredPaths(data: MountedDirectory): readonly string[] {
  const { directory, container, set } = data;
  const own = placeOf(directory, container, set) ?? '';
  return (container.volumeMounts ?? [])
    .filter(({ mountPath }) => isWithin(mountPath, directory) && !isSamePath(mountPath, directory))
    .filter((mount) => !suppliesSettings(mount, data))
    .map(({ mountPath }) => posix.relative(directory, mountPath))
    .filter((path) => placeOf(posix.join(directory, path), container, set) !== posix.join(own, path));
}

export function partsOf(data: MountedDirectory): DataParts {
  const { directory, container, set } = data;
  const logs = configuredIn(container, set, 'log').filter((path) => !isWithin(path, directory));
  const entryOf = (path: string): [string, string] => [
    path,
    placeOf(posix.resolve(directory, path), container, set) ?? '',
  ];
  return Object.fromEntries([...coveredPaths(data), ...logs].map(entryOf));
}

/** The first part of the data that a server would no longer find. `had` are the parts with which it has served. */
export function hiddenPart(had: DataParts, next: MountedDirectory): string | undefined {
  const { directory, container, set } = next;
  const logs = configuredIn(container, set, 'log');
  const isFound = (path: string, place: string): boolean => {
    const candidates = [posix.resolve(directory, path), ...(posix.isAbsolute(path) ? logs : [])];
    return candidates.some((each) => placeOf(each, container, set) === place);
  };
  const moved = Object.entries(had).find(([path, place]) => place !== '' && !isFound(path, place));
  const hidden = moved?.[0] ?? coveredPaths(next).find((path) => !Object.hasOwn(had, path));
  return hidden && posix.resolve(directory, hidden);
}
