import { sha256Hex } from '../../base/hash.ts';
import type { KubeObject } from '../../schema/object.ts';

/** The CSI driver for Perdure's zonal and cluster-wide volumes, which must be attached to a node before use. */
export const DRIVER = 'csi.perdure.dev';
/** A Node annotation that tells the attach/detach controller to attach and detach the node's volumes. */
export const MANAGED_ATTACH = 'volumes.kubernetes.io/controller-managed-attach-detach';

/**
 * Returns the name under which a PersistentVolume appears in a Node's `status.volumesAttached` and
 * `status.volumesInUse`. Returns null unless the volume uses Perdure's CSI driver: Perdure runs no other driver, so it
 * attaches no other volumes.
 */
export function deviceNameOf(volume: KubeObject): string | null {
  const csi = volume.spec?.csi;
  return csi?.driver === DRIVER ? `kubernetes.io/csi/${DRIVER}^${csi.volumeHandle}` : null;
}

/** The VolumeAttachment name for a volume handle and node, derived as for any CSI driver (pkg/controller/volume/attachdetach). */
export function attachmentName(handle: string, node: string): string {
  return `csi-${sha256Hex(`${handle}${DRIVER}${node}`)}`;
}

/** Whether the volume can be attached to several nodes at once: it has a multi-node access mode, or no access modes. */
export function isShareable(volume: KubeObject): boolean {
  const modes: readonly string[] = volume.spec?.accessModes ?? [];
  return modes.length === 0 || modes.includes('ReadWriteMany') || modes.includes('ReadOnlyMany');
}
