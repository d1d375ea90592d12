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
 * Returns the highest writable cgroup (v2) that contains this process, or null. Below that cgroup, this process can
 * create cgroups for its child processes. For the root user, the result is the root cgroup. Under a user's systemd
 * instance, it is `user@UID.service`.
 *
 * A login session runs outside `user@UID.service`, and so cannot use it. Moving a process between two cgroups needs
 * write access to their common ancestor (cgroups(7), "Cgroup delegation containment rules").
 */
export const delegatedCgroup = (): string | null =>
  cgroupAncestry(readText('/proc/self/cgroup') ?? '').find(isWritable) ?? null;
