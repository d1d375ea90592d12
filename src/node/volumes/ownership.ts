import type { FileSystem } from '../files.ts';

const GROUP_AND_SETGID = 0o2070;

/**
 * Applies the pod's fsGroup to a volume (field docs of PodSecurityContext.fsGroup). The group becomes the files' group
 * and gets read and write access. New files inherit the group. The policy `OnRootMismatch` skips a volume whose root
 * directory is already set up this way.
 */
export async function applyFsGroup(files: FileSystem, root: string, gid: number, policy: string): Promise<void> {
  const info = await files.info(root);
  if (info === null) return;
  const right = info.gid === gid && (info.mode & GROUP_AND_SETGID) === GROUP_AND_SETGID;
  if (policy === 'OnRootMismatch' && right) return;
  await files.giveToGroup(root, gid);
}
