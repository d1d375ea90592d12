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
 * Each container has its own UID mapping. The UID that it runs as maps to Perdure's user on the host, and all other
 * UIDs map to subordinate IDs (subuid(5)). For example:
 * 1. An init container runs `chown -R 1001 /data` as root. On the host, the files now belong to a subordinate ID.
 * 2. The main container runs as 1001. On the host, that is Perdure's user, so the files must be transferred to it.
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
      // The arguments are the old and new owner, then the old and new group. The command runs in a user namespace where
      // Perdure's user is 0, and container IDs are shifted up by one (`linesOfAll` in other-users.ts).
      await onFilesOfOthers(['pass', hostPath, uid + 1, 0, gid + 1, 0]);
}
