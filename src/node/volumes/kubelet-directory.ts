// Tools such as Velero's node agent look for pod volumes under /var/lib/kubelet. Perdure maps that path to the node's
// data directory.
import { posix } from 'node:path';
import type { KubeObject } from '../../schema/object.ts';
import type { FileSystem } from '../files.ts';

const KUBELET_DIRECTORY = '/var/lib/kubelet';

/** Maps a `hostPath` to its real path on the host. */
export function onHost(hostPath: string, nodeDirectory: string): string {
  const path = posix.normalize(hostPath);
  const isInside = path === KUBELET_DIRECTORY || path.startsWith(`${KUBELET_DIRECTORY}/`);
  return isInside ? nodeDirectory + path.slice(KUBELET_DIRECTORY.length) : hostPath;
}

/**
 * Returns the path at which the kubelet would put a volume, relative to the pod's `volumes` directory. Returns null for
 * volume types that tools such as Velero do not look for.
 */
export function kubeletPath(
  volume: { readonly name: string; readonly emptyDir?: object },
  persistent?: KubeObject,
): string | null {
  if (persistent?.spec.csi) return `kubernetes.io~csi/${persistent.metadata.name}/mount`;
  if (persistent?.spec.local) return `kubernetes.io~local-volume/${persistent.metadata.name}`;
  return volume.emptyDir === undefined ? null : `kubernetes.io~empty-dir/${volume.name}`;
}

/**
 * Creates a symlink at `path` to a volume. An existing link is replaced, because its target is stale if the data
 * directory has moved.
 */
export async function linkVolume(files: FileSystem, target: string, path: string): Promise<void> {
  await files.makeDirectory(posix.dirname(path));
  await files.remove(path);
  await files.link(target, path);
}
