import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { MountSpec } from '../runtime.ts';
import { type OtherUsers, outside } from './other-users.ts';
import { onFilesOfOthers } from './others-files.ts';
import type { Identity } from './privileges.ts';

/** Whether a directory or one of its direct entries is owned by this host UID. */
function hasFilesOf(folder: string, uid: number): boolean {
  const isOwnedByUser = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.uid === uid;
  try {
    return isOwnedByUser(folder) || readdirSync(folder).some((name) => isOwnedByUser(join(folder, name)));
  } catch {
    // The directory is unreadable and not owned by that UID.
    return false;
  }
}

/**
 * Gives a rootless container ownership of its files in volumes.
 *
 * Suppose that an init container, as root, has run `chown -R 1001 /data`. On the host, the files then belong to a
 * subordinate ID (subuid(5)). A container that runs as 1001 is mapped to Perdure's user instead, and would not own
 * them. This function transfers such files to Perdure's user.
 */
export async function takeVolumes(
  mounts: readonly MountSpec[],
  { uid, gid }: Identity,
  others: OtherUsers,
): Promise<void> {
  const hostUid = outside(uid, others.users);
  if (hostUid === null) return;
  for (const { hostPath, layers, readOnly } of mounts)
    if (layers === undefined && !readOnly && hasFilesOf(hostPath, hostUid))
      // The `pass` step changes the files' owner and group. It runs in a user namespace in which container ID n appears
      // as n + 1 and Perdure's user as 0 (`linesOfAll` in other-users.ts).
      await onFilesOfOthers(['pass', hostPath, uid + 1, 0, gid + 1, 0]);
}
