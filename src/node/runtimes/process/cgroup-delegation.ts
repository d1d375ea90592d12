import { accessSync, constants } from 'node:fs';
import { join } from 'node:path';
import { readText } from './processes.ts';

export const CGROUP_MOUNT = '/sys/fs/cgroup';

/**
 * Finds a process's v2 cgroup in the text of /proc/PID/cgroup. Returns the directories from the root cgroup down to
 * that cgroup.
 */
export function cgroupAncestry(membership: string): string[] {
  const names = (/^0::(.*)$/m.exec(membership)?.[1] ?? '').split('/').filter((name) => name !== '');
  // If the cgroup is outside this process's cgroup namespace, it has no directory under the cgroup mount.
  if (names.includes('..')) return [CGROUP_MOUNT];
  return [CGROUP_MOUNT, ...names.map((_, index) => join(CGROUP_MOUNT, ...names.slice(0, index + 1)))];
}

function isWritable(group: string): boolean {
  try {
    for (const name of ['.', 'cgroup.procs', 'cgroup.subtree_control']) accessSync(join(group, name), constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns the cgroup (v2) under which this process can create cgroups for its children, or null if there is none. That
 * is the highest writable cgroup that contains this process: the root cgroup for root, or `user@UID.service` for a
 * systemd user service.
 *
 * A writable cgroup elsewhere in the tree is of no use. Moving a child there would need write access to the common
 * ancestor of both cgroups (cgroups(7), "Cgroup delegation containment rules"). This is why a login session cannot use
 * `user@UID.service`.
 */
export const delegatedCgroup = (): string | null =>
  cgroupAncestry(readText('/proc/self/cgroup') ?? '').find(isWritable) ?? null;
