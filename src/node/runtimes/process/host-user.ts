import { readText } from './processes.ts';

/** A range of consecutive IDs. */
export interface IdRange {
  readonly first: number;
  readonly count: number;
}

/** The IDs that exist in a user namespace, from its uid_map or gid_map (user_namespaces(7)). */
export function mappedIds(map: string): IdRange[] {
  return [...map.matchAll(/^\s*(\d+)\s+\d+\s+(\d+)\s*$/gm)].map(([, first, count]) => ({
    first: Number(first),
    count: Number(count),
  }));
}

const ALL_IDS = 2 ** 32 - 1;

/**
 * Whether this process runs as the host's root user. Returns false for root of a user namespace (`unshare -r`, LXC,
 * rootless Docker). The kernel restricts mounts there as it does for an ordinary user, so Perdure has to set up
 * containers in rootless mode.
 */
export function isHostRoot(): boolean {
  if (process.getuid?.() !== 0) return false;
  const map = readText('/proc/self/uid_map');
  return map === null || mappedIds(map)[0]?.count === ALL_IDS;
}
