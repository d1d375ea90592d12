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
 * The UID that a container runs as maps to the host user that runs Perdure. All other UIDs map to subordinate IDs
 * (subuid(5)). So if a root init container runs `chown -R 1001 /data`, the files go to a subordinate ID. A later
 * container that runs as 1001 would not own them, so this function transfers them to Perdure's user.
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
      // Change the files' owner from `uid + 1` to 0, and their group from `gid + 1` to 0. In the user namespace where
      // this runs, 0 is Perdure's user and n + 1 is container ID n (`linesOfAll` in other-users.ts).
      await onFilesOfOthers(['pass', hostPath, uid + 1, 0, gid + 1, 0]);
}
